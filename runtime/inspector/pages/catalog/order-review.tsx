import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import type { DeploymentView } from '../../../core/contract/deployment-views.ts'
import type { DiffView } from '../../../core/contract/views.ts'
import type { JobView } from '../../../core/contract/views.ts'
import { yamlText } from '../../../lib/text/yaml-text.ts'
import { useList } from '../../app/list.ts'
import { navigate } from '../../app/route.ts'
import { getJson, Problem, problemOf, send } from '../../data/api.ts'
import { createStore } from '../../data/store.ts'
import { Action, Copyable, useBlocker } from '../../parts/action.tsx'
import { EntryChanges } from '../../parts/diff.tsx'
import { deploymentHref, namesText } from '../../parts/format-text.ts'
import { EnginePlan } from '../deployments/engine-plan.tsx'
import { DeployEffect } from './deploy-effect.tsx'
import type { Order } from './order.ts'
import { QuotasAt } from './quotas.tsx'
import { WithWarnings } from '../../parts/findings.tsx'
import { Warnings } from '../../parts/panel.tsx'

/**
 * The job of the last deployment submitted from this page. Only the response has its warnings, and the next page shows
 * them.
 */
export const lastOrdered = createStore<JobView | undefined>(undefined)

interface OrderReviewProps {
  readonly order: Order
  readonly command: string | undefined
  readonly before: DeploymentView | undefined
  readonly isReadable: boolean
  readonly refuse: (problem: Problem | undefined) => void
  readonly onSubmitted: () => void
  /** Central's errors for the deployment. */
  readonly children: ComponentChildren
}

/** Shows a deployment's plan, the deploy button, and the equivalent CLI command and manifest. */
export function OrderReview({
  order,
  command,
  before,
  isReadable,
  refuse,
  onSubmitted,
  children,
}: OrderReviewProps) {
  const { path } = order.metadata
  const { uses } = order.spec
  const [isShown] = useState(() => createStore(false))
  // In the list of deployments at or below a path, an exact match comes first.
  const first = useList<DeploymentView>(`/deployments?below=${encodeURIComponent(path || '/')}`, {}, 1)
  const existing = first.data?.items.find(one => one.path === path)
  const [agreed, setAgreed] = useState(before)
  const isOther = existing !== undefined && existing.updatedAt !== agreed?.updatedAt
  const incomplete = path === '' ? 'the path is empty' : isReadable ? undefined : 'a field is invalid'
  const taken =
    before === undefined ? `${path} already exists` : 'the deployment changed while you were editing'
  const preview = usePreview(order, refuse)
  const noPlan = useBlocker(incomplete)
  const submitOrder = async (): Promise<void> => {
    try {
      await assertNoConcurrentChange(path, agreed)
      lastOrdered.set(await send<JobView>('POST', '/apply?keepEdits=false', { body: order }))
      onSubmitted()
      navigate(deploymentHref(path))
      window.scrollTo(0, 0)
    } catch (thrown) {
      refuse(problemOf(thrown))
    }
  }
  return (
    <section aria-label="Review and deploy">
      {isOther && <ConflictNotice existing={existing} agree={before && (() => setAgreed(existing))} />}
      {before === undefined && <QuotasAt {...{ path, uses }} />}
      {children}
      <div class="actions">
        <button
          type="button"
          aria-disabled={noPlan !== undefined || preview.isLoading}
          title={noPlan}
          onClick={() =>
            noPlan === undefined
              ? preview.requestPlan()
              : refuse(new Problem(0, { title: `Cannot create a plan: ${noPlan}.` }))
          }
        >
          Preview plan
        </button>
        <Action
          verb="deploy"
          object={`${uses} at ${path}`}
          disabledReason={incomplete ?? (isOther ? taken : undefined)}
          command={command}
          isShown={isShown}
          effect={<DeployEffect {...{ order, before, isShown }} />}
          act={submitOrder}
        />
      </div>
      <div role="status">
        {preview.isLoading && <p class="quiet">Planning…</p>}
        {preview.diff !== undefined && <Preview diff={preview.diff} isChange={before !== undefined} />}
      </div>
      {command !== undefined && (
        <>
          <h3>CLI command</h3>
          <Copyable text={command} />
        </>
      )}
      {isReadable && <AsYaml order={order} />}
    </section>
  )
}

interface ConflictNoticeProps {
  readonly existing: DeploymentView
  /** Omitted for a new deployment, which never overwrites another. */
  readonly agree: (() => void) | undefined
}

function ConflictNotice({ existing, agree }: ConflictNoticeProps) {
  if (agree === undefined)
    return (
      <p class="note warn" role="status">
        {existing.by} has already deployed {existing.uses} at {existing.path}. Choose another path, or{' '}
        <a href={`${deploymentHref(existing.path)}?change=1`}>edit that deployment</a>.
      </p>
    )
  return (
    <div class="note warn" role="status">
      <p>
        While you were editing, {existing.by} changed the inputs to{' '}
        <code>{JSON.stringify(existing.with)}</code> (groups: {namesText(existing.for) || 'none'}). Your edit
        would overwrite that change.
      </p>
      <button type="button" onClick={agree}>
        Overwrite
      </button>
    </div>
  )
}

/** Re-checks for a concurrent change, because the page may be seconds old. */
async function assertNoConcurrentChange(path: string, agreed: DeploymentView | undefined): Promise<void> {
  const now = await getJson<DeploymentView>(deploymentHref(path)).catch((thrown: unknown) => {
    // The apply itself rejects an invalid path, with an error at that field.
    if (thrown instanceof Problem && (thrown.status === 404 || thrown.status === 400)) return undefined
    throw thrown
  })
  if (now !== undefined && now.updatedAt !== agreed?.updatedAt)
    throw new Problem(409, {
      title: `${now.by} deployed to ${path} while you were editing. Your change was not submitted.`,
    })
}

/** A plan is shown only for the exact manifest that it was created for. */
function usePreview(order: Order, refuse: OrderReviewProps['refuse']) {
  const of = JSON.stringify(order)
  const [requested, setRequested] = useState<{ readonly of: string; readonly diff?: DiffView }>()
  const isLoading = requested?.of === of && requested.diff === undefined
  const requestPlan = async (): Promise<void> => {
    if (isLoading) return
    const request = { of }
    setRequested(request)
    refuse(undefined)
    try {
      const diff = await send<DiffView>('POST', '/diff?keepEdits=false', { body: order })
      setRequested(now => (now === request ? { of, diff } : now))
    } catch (thrown) {
      setRequested(now => (now === request ? undefined : now))
      refuse(problemOf(thrown))
    }
  }
  return { requestPlan, isLoading, diff: requested?.of === of ? requested.diff : undefined }
}

function Preview({ diff, isChange }: { readonly diff: DiffView; readonly isChange: boolean }) {
  const [plan] = diff.deployments ?? []
  const denied = plan === undefined || 'unplanned' in plan ? [] : (plan.denied ?? [])
  const changes = (diff.documents ?? []).flatMap(one => one.changes)
  return (
    <section class="review">
      <h3>Plan</h3>
      {plan === undefined || 'unplanned' in plan ? (
        <p class="note warn">No plan is available: {plan?.unplanned ?? 'central did not run an engine'}.</p>
      ) : (
        <EnginePlan plan={plan} />
      )}
      <Warnings of={denied} />
      <WithWarnings of={diff}>
        {isChange && changes.length > 0 && (
          <>
            <h3>Manifest changes</h3>
            <EntryChanges changes={changes} />
          </>
        )}
      </WithWarnings>
    </section>
  )
}

function AsYaml({ order }: { readonly order: Order }) {
  return (
    <>
      <h3>
        Manifest for Git or <code>konor apply -f</code>
      </h3>
      <Copyable name="the YAML" text={yamlText(order)} />
    </>
  )
}
