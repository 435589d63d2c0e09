import type { ComponentChild } from 'preact'
import { versionText } from '../../lib/text/version-text.ts'
import { useEffect, useRef, useState } from 'preact/hooks'
import type { DeploymentView, EnginePlanView } from '../../core/contract/deployment-views.ts'
import { basisText, hasHarmedRequests } from '../../core/contract/evidence-basis.ts'
import { hasLostNodes } from '../../core/contract/cause.ts'
import type { DiffView } from '../../core/contract/views.ts'
import type { GroupView } from '../../core/contract/views.ts'
import { getJson, Problem, problemOf, send, type Write } from '../data/api.ts'
import { useResource } from '../data/resource.ts'
import { usePermissionBlocker } from '../data/session.ts'
import { createStore } from '../data/store.ts'
import { Action } from './action.tsx'
import { EntryChanges } from './diff.tsx'
import { ProblemNotice } from './panel.tsx'
import { deploymentHref, plural, groupHref } from './format-text.ts'
import { UnknownChanges, ApprovalEffect } from '../pages/deployments/engine-plan.tsx'
import { type GroupAction, statusOf } from '../../core/contract/group-status.ts'
import { remainingBakeText } from '../../core/contract/bake-phases.ts'

export type ControlAction = Exclude<GroupAction, 'undo'>

interface ControlButtonProps {
  readonly verb: ControlAction
  /** A group's name or a deployment's path. */
  readonly of: string
  readonly isHidden?: boolean
}

/** The dialog's content, and the revision or plan that the confirmation is bound to. */
interface ConfirmationTarget {
  readonly effect: ComponentChild
  readonly write: Write
}

/**
 * The button for `konor rollout VERB NAME`, usable on any page. It fetches the group or deployment only when pressed,
 * so a list can have many. Central rejects the action if the revision, wave or plan has changed since. For a
 * group, show it only if a status lists the action, which covers the user's permissions.
 */
export function ControlButton({ verb, of, isHidden = false }: ControlButtonProps) {
  const seen = useRef<ConfirmationTarget | undefined>(undefined)
  const path = of.startsWith('/') ? deploymentHref(of) : groupHref(of)
  const [isShown] = useState(() => createStore(false))
  const onLoaded = (found: ConfirmationTarget | undefined): void => {
    seen.current = found
    isShown.set(found !== undefined)
  }
  const act = () => send('POST', `${path}/rollout/${verb}`, seen.current?.write)
  return (
    <span class="steer" data-verb={verb}>
      <Action
        {...{ act, isShown, isHidden }}
        {...wordingOf(verb, of)}
        isDestructive={verb === 'abort'}
        disabledReason={usePermissionBlocker(
          of.startsWith('/') ? `${verb === 'promote' ? 'plan' : 'deployment'}${of}` : undefined,
        )}
        command={`konor rollout ${verb} ${of}`}
        effect={<Effect {...{ verb, of, path, onLoaded }} />}
      />
    </span>
  )
}

function wordingOf(verb: ControlAction, of: string) {
  if (verb === 'keep')
    return { verb, object: `the running version of ${of}`, label: 'Keep the running version' }
  if (verb === 'skip-wait') return { verb: 'skip', object: `the wait of ${of}`, label: 'Skip the wait' }
  return { verb, object: of }
}

/** Shows Resume or Promote if a group's rollout waits for a user. */
export function ContinueRollout({ group }: { readonly group: GroupView }) {
  const { needsPerson, actions = [] } = statusOf(group, 'rollout') ?? {}
  const verb = actions.find(action => action === 'resume' || action === 'promote')
  return needsPerson && verb ? <ControlButton verb={verb} of={group.name} /> : null
}

/** Shows Promote if a deployment waits for a user. */
export function ContinueDeployment({ of }: { readonly of: DeploymentView | undefined }) {
  return of?.actions.includes('promote') === true ? <ControlButton verb="promote" of={of.path} /> : null
}

interface EffectProps extends ControlButtonProps {
  readonly path: string
  readonly onLoaded: (seen: ConfirmationTarget | undefined) => void
}

function Effect({ verb, of, path, onLoaded }: EffectProps) {
  const [found, setFound] = useState<ConfirmationTarget | Problem>()
  useEffect(() => {
    const closed = new AbortController()
    const read = of.startsWith('/') ? readDeployment : readGroup
    read(verb, path, closed.signal).then(
      seen => {
        onLoaded(seen)
        setFound(seen)
      },
      (thrown: unknown) => setFound(problemOf(thrown)),
    )
    return () => {
      closed.abort()
      onLoaded(undefined)
    }
  }, [])
  if (found === undefined) return <p class="quiet">Loading…</p>
  return found instanceof Problem ? <ProblemNotice problem={found} /> : <>{found.effect}</>
}

/** Maximum number of keys that the dialog lists. */
const DIALOG_KEYS_MAX = 20

async function readGroup(
  verb: ControlAction,
  path: string,
  signal: AbortSignal,
): Promise<ConfirmationTarget> {
  const { name, candidate, committed, rollout, counts, held, policy, waiting } = await getJson<GroupView>(
    path,
    signal,
  )
  if (verb === 'skip-wait') {
    const text =
      waiting &&
      `The change is ${waiting.reason}. It rolls out to ${name} now. The audit log records the skip.`
    return { effect: <p>{text ?? 'The wait has already ended.'}</p>, write: {} }
  }
  const revision = candidate?.revision ?? committed?.revision
  if (verb === 'abort' && rollout === undefined && waiting !== undefined)
    return {
      effect: <p>No change that is waiting for {name} rolls out to it.</p>,
      write: { ifMatch: revision?.toString() },
    }
  const reached = plural(rollout?.wave?.nodes ?? counts.live, 'node')
  const versions = held
    .filter(one => one.job === undefined)
    .map(one => `${one.path} version ${one.head}`)
    .join(', ')
  const running = held.flatMap(({ path, pinned, plus }) =>
    pinned === null ? [] : `${path} ${versionText(pinned, plus)}`,
  )
  const sentence = {
    promote: `The rollout of revision ${revision} advances to its next step. It has reached up to ${reached}.`,
    pause: `No more nodes receive revision ${revision}. It has reached up to ${reached}, and it stays there.`,
    resume: resumeText(revision, rollout, reached),
    abort: abortText(revision, committed?.revision, reached),
    retry: `Central rolls out the rejected or rolled-back change again with policy ${policy}${versions && `: ${versions}`}.`,
    keep: `The running content becomes the new head: ${running.join(', ')}. Processes keep their current values. The rolled-back change stays in the history.`,
  }[verb]
  const refused = rollout?.counts['rejected'] ?? 0
  const effect = (
    <>
      {verb !== 'abort' && rollout?.evidence && hasHarmedRequests(rollout.evidence) && (
        <p class="note bad">{basisText(rollout.evidence.basis)}.</p>
      )}
      {refused > 0 && <p class="note bad">{plural(refused, 'node')} rejected this revision.</p>}
      <SkippedBake {...{ verb, rollout }} />
      <p>
        {candidate === undefined && verb !== 'retry' && verb !== 'keep'
          ? 'The rollout has already ended.'
          : sentence}
      </p>
      {candidate && committed && (
        <Changed group={name} from={committed.revision} to={candidate.revision} keysMax={DIALOG_KEYS_MAX} />
      )}
    </>
  )
  return { effect, write: { ifMatch: revision?.toString(), ...(verb === 'promote' && promotionOf(rollout)) } }
}

function SkippedBake({
  verb,
  rollout,
}: {
  readonly verb: ControlAction
  readonly rollout: GroupView['rollout']
}) {
  const bake = remainingBakeText(rollout)
  if (verb !== 'promote' || bake === undefined) return null
  return <p class="note warn">This skips {bake}, so the policy does not finish testing the change.</p>
}

/** Names the displayed wave, so that central does not promote another one. */
function promotionOf(rollout: GroupView['rollout']): Write {
  return rollout?.wave === undefined ? {} : { body: { wave: rollout.wave.index } }
}

function resumeText(revision: number | undefined, rollout: GroupView['rollout'], nodes: string): string {
  return hasLostNodes(rollout?.waitCause)
    ? `Other nodes take the places of the lost nodes, and receive revision ${revision}. If the change is the cause, they are lost too.`
    : `The rollout of revision ${revision} continues. It has reached up to ${nodes}.`
}

function abortText(revision: number | undefined, committed: number | undefined, nodes: string): string {
  const stops = `The rollout of revision ${revision} stops.`
  return committed === undefined
    ? `${stops} The group has no committed revision to roll back to.`
    : `${stops} The group rolls back to revision ${committed}, which affects up to ${nodes}.`
}

async function readDeployment(
  verb: ControlAction,
  path: string,
  signal: AbortSignal,
): Promise<ConfirmationTarget> {
  const deployment = await getJson<DeploymentView>(path, signal)
  const { unknown, planDigest } = deployment
  const write = verb === 'promote' ? { body: { plan: planDigest } } : {}
  if (verb === 'abort')
    return { write, effect: <p>The operation is cancelled. Resources that it already created remain.</p> }
  if (unknown !== undefined) return { write, effect: <UnknownChanges changes={unknown} /> }
  if (verb !== 'promote') {
    const replanText =
      'The runner creates a new plan and applies it. A plan that destroys or replaces resources waits for approval.'
    return { write, effect: <p>{replanText}</p> }
  }
  const plan = await getJson<EnginePlanView>(path.replace('/deployments/', '/engine-plans/'), signal)
  return {
    effect: <ApprovalEffect {...{ deployment, plan }} />,
    write: { body: { plan: plan.digest ?? planDigest } },
  }
}

interface ChangedProps {
  readonly group: string
  readonly from: number
  readonly to: number
  readonly keysMax: number
}

/** Shows a revision's changes in brief. Nodes with overrides have their own list, if their changes differ. */
export function Changed({ group, from, to, keysMax }: ChangedProps) {
  const path = `${groupHref(group)}/diff?from=${from}&to=${to}`
  const { data, problem } = useResource<DiffView>(path, { hasOwnPointInTime: true })
  if (problem !== undefined) return <p class="quiet">Cannot show the changes: {problem.message}</p>
  const common = JSON.stringify(data?.groups.find(({ variant }) => variant === undefined)?.changes)
  return (
    <>
      {data?.groups
        .filter(({ changes }) => changes.length > 0)
        .filter(({ variant, changes }) => variant === undefined || JSON.stringify(changes) !== common)
        .map(({ variant, changes }) => (
          <div key={variant}>
            {variant !== undefined && <p class="quiet">Nodes with {variant}:</p>}
            <EntryChanges changes={changes} keysMax={keysMax} summarizesFlags />
          </div>
        ))}
    </>
  )
}
