import { useState } from 'preact/hooks'
import type { Diagnostic } from '../../../../actors/domain/engine-plan.ts'
import type {
  DeploymentView,
  EnginePlanView,
  OfferView,
  DeliveryView,
} from '../../../core/contract/deployment-views.ts'
import type { JobView } from '../../../core/contract/views.ts'
import { DEPLOYMENT_TONES, type DeploymentAction } from '../../../core/contract/deployment-states.ts'
import { isLikelySecret } from '../../../core/manifest/detect-secrets.ts'
import { useRoute, navigate } from '../../app/route.ts'
import { useResource } from '../../data/resource.ts'
import { useStore } from '../../data/store.ts'
import { Value } from '../../parts/redacted.tsx'
import { Heading, Loaded, Panel, Warnings } from '../../parts/panel.tsx'
import { Reason, Status } from '../../parts/status.tsx'
import { Table } from '../../parts/table.tsx'
import { Time } from '../../parts/time.tsx'
import {
  addressHref,
  capitalize,
  deploymentHref,
  offerHref,
  pathHref,
  groupHref,
} from '../../parts/format-text.ts'
import { OrderForm } from '../catalog/order-form.tsx'
import { lastOrdered } from '../catalog/order-review.tsx'
import { JobLog } from '../jobs/job-log.tsx'
import { DeploymentStatus, isInProgress, nextStepText } from './deployment-status.tsx'
import { OfferVersion } from './deployments-page.tsx'
import { EnginePlan, RequestedSettings, Resources, UnknownChanges, ApprovalEffect } from './engine-plan.tsx'
import { dependenciesHref, hasReference, References, ValueWithReferences } from './references.tsx'
import { NodeLink, LinkList } from '../../parts/links.tsx'
import { send } from '../../data/api.ts'
import { Action, LiveOnly } from '../../parts/action.tsx'
import { receiversOf, requestedChanges } from '../../../core/contract/deployment-settings.ts'
import { usePermissionBlocker } from '../../data/session.ts'

interface DeploymentProps {
  readonly of: DeploymentView
}

const ACTIONS = {
  abort: {
    tail: 'rollout/abort',
    effect:
      'The operation is cancelled, and a running apply stops. Resources that it already created remain.',
  },
  retry: {
    tail: 'rollout/retry',
    effect:
      'The runner plans and applies the current manifest again, which also repairs drift. A plan that destroys or replaces resources waits for approval.',
  },
  undo: {
    tail: 'rollback',
    effect:
      'The runner deploys the previous configuration again. A plan that destroys or replaces resources waits for approval.',
  },
} as const satisfies Record<Exclude<DeploymentAction, 'promote'>, unknown>

interface DeploymentActionsProps {
  readonly deployment: DeploymentView
  /** The displayed plan. */
  readonly plan: EnginePlanView | undefined
}

export function DeploymentPage({ path }: { readonly path: string }) {
  const deployment = useResource<DeploymentView>(deploymentHref(path), { changesContinuously: isInProgress })
  const isChanging = useRoute().query.has('change')
  const { data, problem } = deployment
  if (data !== undefined && problem?.status === 404)
    return (
      <>
        <Heading title={path} kind="deployment" />
        <p role="status">
          This deployment was deleted. <a href={`/jobs/${data.job}`}>Its last job</a> has the log.
        </p>
      </>
    )
  return (
    <>
      <Heading
        title={path}
        kind="deployment"
        aside={<a href={addressHref(`stack${path}`)}>State and history</a>}
      >
        {data !== undefined && <DeploymentStatus of={data} />}
      </Heading>
      <Loaded of={deployment}>
        {found =>
          found.shared ? (
            <SharedDeployment of={found} />
          ) : isChanging ? (
            <Change of={found} />
          ) : (
            <Details of={found} />
          )
        }
      </Loaded>
    </>
  )
}

function SharedDeployment({ of: { path, uses, outputs, shared } }: DeploymentProps) {
  const sealed = Object.fromEntries((shared?.sealed ?? []).map(name => [name, 'sealed']))
  return (
    <Panel title="Outputs" aside={<a href={dependenciesHref(path)}>View change impact</a>}>
      <p>
        This {uses} deployment is shared with one of your teams. Your deployments can reference its outputs.
      </p>
      <Values caption="Outputs" values={{ ...outputs, ...sealed }} empty="No outputs." />
    </Panel>
  )
}

function Change({ of }: DeploymentProps) {
  const [before] = useState(of)
  const offer = useResource<OfferView>(offerHref(before.uses))
  return (
    <Panel title="Edit deployment" aside={<a href={deploymentHref(of.path)}>Cancel</a>}>
      {of.usedBy.length > 0 && (
        <p class="note warn">
          Other deployments use this deployment’s outputs.{' '}
          <a href={dependenciesHref(of.path)} target="_blank" rel="noreferrer">
            View change impact
          </a>
        </p>
      )}
      <Loaded of={offer}>{found => <OrderForm offer={found} before={before} />}</Loaded>
    </Panel>
  )
}

function Details({ of }: DeploymentProps) {
  const { path, state, planDigest, diagnostics = [], unknown, job } = of
  const fetchedPlan = useResource<EnginePlanView>(planDigest && `/engine-plans${path}`)
  // The two responses arrive separately. Show and promote a plan only with the state that it belongs to.
  const plan = fetchedPlan.data?.digest === planDigest ? fetchedPlan.data : undefined
  const ordered = useStore(lastOrdered)
  const tone = isInProgress(of) ? 'busy' : DEPLOYMENT_TONES[state] === 'bad' ? 'bad' : 'warn'
  return (
    <>
      <Facts of={of} />
      <div role="status">
        {nextStepText(of) !== '' && (
          <p class={`note ${tone}`}>
            <Reason text={nextStepText(of)} />
          </p>
        )}
      </div>
      {ordered?.id === job && <Warnings of={ordered.warnings} />}
      <DeploymentActions deployment={of} plan={plan} />
      {diagnostics.length > 0 && <Diagnostics diagnostics={diagnostics} />}
      {unknown !== undefined && (
        <Panel title="Changes with an unknown result">
          <Resources changes={unknown} />
        </Panel>
      )}
      {planDigest !== undefined && of.actions.includes('abort') && (
        <Panel title="Plan" aside={<code>{planDigest.slice(0, 12)}</code>}>
          <Loaded of={{ ...fetchedPlan, data: plan }}>{found => <EnginePlan plan={found} />}</Loaded>
        </Panel>
      )}
      {of.delivery !== undefined && <Delivery of={of.delivery} />}
      <div class="columns">
        <Outputs of={of} />
        <Panel title="Inputs">
          <Values
            caption="Inputs"
            values={(of.runningSettings ?? of).with}
            empty="No inputs are set. The offer’s defaults apply."
          />
          <RequestedSettings changes={requestedChanges(of)} />
        </Panel>
      </div>
      <References of={of} />
      {plan !== undefined && !of.actions.includes('abort') && (
        <Panel
          title={state === 'drifted' ? 'Plan to repair the drift' : 'Last plan'}
          aside={<code>{plan.digest?.slice(0, 12)}</code>}
        >
          <EnginePlan plan={plan} />
        </Panel>
      )}
      <JobLog job={job} path={path} aside={<a href={`/jobs/${job}`}>View job</a>} />
    </>
  )
}

function Facts({ of }: DeploymentProps) {
  const { by, updatedAt, engine, on, seenAt, driftCheckedAt, nextDriftCheckAt, driftCheckError } = of
  return (
    <>
      <p>
        <OfferVersion of={of} />, deployed by {by} at <Time at={updatedAt} />.
      </p>
      {of.behind !== undefined && (
        <p>
          Upgrade status: <Reason text={of.behind.reason} />
        </p>
      )}
      <p>
        Engine: {engine}
        {on !== null && (
          <>
            {' '}
            on <NodeLink name={on} />
          </>
        )}
        . Last in sync: <Time at={seenAt} />.
        {driftCheckedAt !== seenAt && (
          <>
            {' '}
            Last drift check: <Time at={driftCheckedAt} />.
          </>
        )}
        {nextDriftCheckAt !== undefined && (
          <>
            {' '}
            {driftCheckError === undefined ? 'Next drift check' : 'Drift check due'}:{' '}
            <Time at={nextDriftCheckAt} />.
          </>
        )}
      </p>
      {driftCheckError !== undefined && (
        <p class="note warn">
          <Reason text={capitalize(driftCheckError)} />
        </p>
      )}
    </>
  )
}

function Diagnostics({ diagnostics }: { readonly diagnostics: readonly Diagnostic[] }) {
  return (
    <Panel title="Errors">
      <ul class="plain">
        {diagnostics.map(({ summary, detail, address, file, line }, at) => (
          <li key={at}>
            <p class="reason">
              <strong>{summary}</strong>{' '}
              {file !== undefined && <code>{line === undefined ? file : `${file}:${line}`}</code>}{' '}
              {address !== undefined && <code class="quiet">{address}</code>}
            </p>
            {detail !== undefined && detail !== '' && <pre class="engine-text wrapped">{detail}</pre>}
          </li>
        ))}
      </ul>
    </Panel>
  )
}

function Outputs({ of }: DeploymentProps) {
  const { path, outputs, rollout } = of
  const groups = receiversOf(of)
  const isAny = Object.keys(outputs).length > 0
  const job = useResource<JobView>(rollout && `/jobs/${rollout}`).data
  return (
    <Panel title="Outputs" aside={isAny && <a href={pathHref(path)}>View ConfigSet</a>}>
      <Values caption="Outputs" values={outputs} empty="No outputs." />
      <p>
        {groups.length === 0 ? 'No group that you can see receives the outputs' : 'The outputs roll out to '}
        <LinkList names={groups} hrefOf={groupHref} />.{' '}
        {rollout !== undefined && (
          <>
            <a href={`/jobs/${rollout}`}>View rollout</a> {job !== undefined && <Status is={job.state} />}{' '}
            <Reason text={job?.reason} />
          </>
        )}
      </p>
    </Panel>
  )
}

interface ValuesProps {
  readonly caption: string
  readonly values: Readonly<Record<string, unknown>>
  readonly empty: string
}

function Values({ caption, values, empty }: ValuesProps) {
  return (
    <Table
      {...{ caption, empty }}
      rows={Object.entries(values)}
      keyOf={([name]) => name}
      columns={[
        { title: 'Name', cell: ([name]) => <code>{name}</code> },
        {
          title: 'Value',
          cell: ([name, value]) =>
            hasReference(value) && !isLikelySecret(name, value) ? (
              <ValueWithReferences value={value} />
            ) : (
              <Value {...{ name, value }} />
            ),
        },
      ]}
    />
  )
}

/** Shows where a deployment's manifests are, and the status that Argo CD reported. */
function Delivery({ of }: { readonly of: DeliveryView }) {
  const { source, url, branch, folder, commit, argocd, unwatched } = of
  return (
    <Panel title="GitOps delivery">
      <p>
        Manifests go to <code>{folder}</code> on branch <code>{branch}</code> of <code>{url}</code> (source{' '}
        {source}).
      </p>
      <p>
        {commit === undefined ? 'Nothing is committed yet' : 'Commit: '}
        {commit !== undefined && <code>{commit}</code>}. {unwatched}
      </p>
      {argocd !== undefined && (
        <p>
          Argo CD reported the Application <code>{argocd.application}</code> as <strong>{argocd.sync}</strong>
          {argocd.revision !== undefined && (
            <>
              {' '}
              at <code>{argocd.revision.slice(0, 12)}</code>
            </>
          )}{' '}
          and <strong>{argocd.health}</strong>. Last seen: <Time at={argocd.seenAt} />.{' '}
          <Reason text={argocd.message} />
        </p>
      )}
    </Panel>
  )
}

/** One button for each action that central currently allows, named after the `konor rollout` commands. */
function DeploymentActions({ deployment, plan }: DeploymentActionsProps) {
  const { path, actions, unknown, inUse } = deployment
  const denied = usePermissionBlocker(`deployment${path}`)
  const url = deploymentHref(path)
  return (
    <div class="actions">
      {actions.map(verb =>
        verb === 'promote' ? (
          <Promote key={verb} {...{ deployment, plan }} />
        ) : (
          <Action
            key={verb}
            verb={verb === 'undo' ? 'roll back' : verb}
            object={path}
            isDestructive={verb === 'abort'}
            disabledReason={denied}
            command={`konor rollout ${verb} ${path}`}
            effect={
              <>
                {verb === 'retry' && unknown !== undefined && <UnknownChanges changes={unknown} />}
                <p>{ACTIONS[verb].effect}</p>
              </>
            }
            act={() => send('POST', `${url}/${ACTIONS[verb].tail}`)}
          />
        ),
      )}
      <LiveOnly>
        <button type="button" onClick={() => navigate(`${url}?change=1`)}>
          Edit
        </button>
      </LiveOnly>
      <Action
        verb="delete"
        object={path}
        isDestructive
        disabledReason={denied ?? (inUse && 'other deployments use its outputs')}
        command={`konor delete deployment ${path}`}
        effect="The runner creates a plan that destroys all resources of this deployment. The plan appears on this page and waits until a publisher promotes it."
        act={() => send('DELETE', url)}
      />
    </div>
  )
}

/** Sends the digest of the displayed plan. Central rejects the approval if the plan has changed since. */
function Promote({ deployment, plan }: DeploymentActionsProps) {
  const { path, unknown, planDigest } = deployment
  const denied = usePermissionBlocker(`plan${path}`)
  const isUnread = unknown === undefined && plan === undefined
  const isDestructive =
    unknown !== undefined || (plan !== undefined && plan.counts.replace + plan.counts.destroy > 0)
  return (
    <Action
      verb="promote"
      object={path}
      isDestructive={isDestructive}
      disabledReason={denied ?? (isUnread ? 'the plan is still loading' : undefined)}
      command={`konor rollout promote ${path}`}
      effect={
        unknown === undefined ? (
          plan && <ApprovalEffect {...{ deployment, plan }} />
        ) : (
          <>
            <UnknownChanges changes={unknown} />
            <p>The runner creates a new plan, which may repeat these changes.</p>
          </>
        )
      }
      act={() => send('POST', `${deploymentHref(path)}/rollout/promote`, { body: { plan: planDigest } })}
    />
  )
}
