import type { JobContext } from '../../../../actors/job/context.ts'
import { planText } from '../../../../actors/deployment/statechart.ts'
import { healthyStatus } from '../../../../actors/deployment/instructions.ts'
import {
  awaitsMerge,
  type DeploymentContext,
  type DeploymentSpec,
} from '../../../../actors/deployment/context.ts'
import { engineOf, type OfferSpec } from '../../../../actors/deployment/offer.ts'
import { addressNamed, configSetAddress } from '../../../../actors/domain/address.ts'
import { CLUSTER, jobAddress, deploymentStateAddress } from '../../../../actors/domain/addresses.ts'
import { digestOf } from '../../../../actors/domain/canonical/digest.ts'
import { changesText, isDestructive } from '../../../../actors/domain/engine-plan.ts'
import {
  type DeploymentOutcome,
  type DeploymentSettings,
  type DeploymentView,
  type EnginePlanView,
  forgettingText,
  type OfferView,
} from '../../../core/contract/deployment-views.ts'
import type { DeploymentReads } from '../../../core/contract/reads.ts'
import type { StepView } from '../../../core/contract/views.ts'
import type { DeploymentAction, DeploymentState } from '../../../core/contract/deployment-states.ts'
import {
  type DependencyWait,
  dependencyWaitOf,
  dependencyWaitText,
  shouldFollowOutputs,
  isOutdated,
  neededPaths,
  dependentsOf,
} from '../dependencies.ts'
import type { PositionedState } from '../../../core/leader/leader.ts'
import {
  driftCheckFailure,
  lastDriftCheckAtMs,
  driftCheckIntervalMs,
  nextDriftCheckAtMs,
} from '../drift-schedule.ts'
import { groupNamed, declaredDocument } from '../../../core/leader/state-queries.ts'
import { requiredApprovalsAt, approvalsGiven, hasUnknownApplyResult } from '../commands.ts'
import { fallbackFor } from '../orders.ts'
import {
  type ActorRecord,
  contextAt,
  contextOf,
  isDone,
  isInState,
} from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { Entries } from '../../../core/manifest/manifest-document.ts'
import { isoTime } from '../../../lib/text/iso-time.ts'
import type { DecodedBlobs } from '../../../server/central/reads/decoded-blobs.ts'
import { listDeployments } from './deployment-list.ts'
import { notFound } from '../../../server/central/reads/lookup.ts'
import { runnerWait } from './runner-wait.ts'
import { pageOf } from '../../../server/central/reads/page-of.ts'
import { outdatedReason } from './upgrade-text.ts'
import { type Cause, causeField } from '../../../core/contract/cause.ts'
import { engineCause, parseCause } from '../../../core/leader/parse-cause.ts'
import { isOnlyCommitted } from '../../../../actors/domain/delivery.ts'
import { holdOf } from './deployment-hold.ts'
import { failedJobOf } from './failed-job.ts'
import { settingChanges } from '../../../core/contract/deployment-settings.ts'
import { layeringGroups } from '../output-paths.ts'

const CONFLICT_HINT = 'To continue, revert the change in Git or approve overwriting it after you run'
const NO_CHANGES = { add: 0, change: 0, replace: 0, destroy: 0 }

const UNWATCHED = 'Central cannot see whether the commit was applied to a cluster.'

export function createDeploymentReads(positioned: PositionedState, blobs: DecodedBlobs): DeploymentReads {
  const stackAt = (path: string): ActorRecord<'stack'> => {
    const record = positioned.view.get(deploymentStateAddress(path))
    if (record === undefined) throw notFound('deployment', path)
    return record
  }
  const viewOf = async (record: ActorRecord<'stack'>): Promise<DeploymentView> => {
    const { path, outputs } = contextOf(record)
    const head = contextAt(positioned.view, configSetAddress(path))?.head
    const rest = deploymentView(positioned.view, record)
    const entries = head === undefined || head.deleted ? {} : ((await blobs.get(head.digest)) as Entries)
    const given = Object.entries(entries).filter(([key]) => outputs.keys.includes(key))
    const overridden = await overriddenOutputs(positioned.view, blobs, contextOf(record))
    return { ...rest, outputs: Object.fromEntries(given), ...(overridden.length > 0 && { overridden }) }
  }
  return {
    catalog(page, search = '', keep = () => true) {
      const words = search.toLowerCase().split(/\s+/)
      const items = catalogOf(positioned.view, keep).filter(({ name, about }) =>
        words.every(word => `${name} ${about}`.toLowerCase().includes(word)),
      )
      return pageOf({ items, keyOf: ({ name }) => name, view: one => one }, page)
    },
    offer(name, keep = () => true) {
      const [found] = catalogOf(positioned.view, one => one === name && keep(one))
      if (found === undefined) throw notFound('offer', name, "list your teams' offers with konor get catalog")
      return found
    },
    deployment: async path => viewOf(stackAt(path)),
    async deployments(page, filter = {}, keep = () => true) {
      const { view } = positioned
      const shown = view.list('stack').filter(record => keep(contextOf(record).path))
      const all = shown.map(record => {
        const { state } = conditionOf(view, record)
        return {
          record,
          state,
          isHeld: filter.shared !== true && holdOf(view, state, contextOf(record)) !== undefined,
        }
      })
      const { items, ...rest } = listDeployments(view, all, filter, page)
      return { items: await Promise.all(items.map(viewOf)), ...rest }
    },
    async deploymentPlan(path) {
      const { plan } = contextOf(stackAt(path))
      if (plan === null) throw notFound('plan', `of ${path}`, 'no plan has been created yet')
      const { counts, changes, text, notes } = (await blobs.get(plan.digest)) as unknown as EnginePlanView
      return { path, digest: plan.digest, counts, changes, text, ...(notes && { notes }) }
    },
    async jobLog(id) {
      const record = positioned.view.get(jobAddress(id))
      if (record === undefined) throw notFound('job', id, 'older jobs appear only in the audit log')
      const parts = (contextOf(record).logs ?? []).map(async ({ digest, ...part }) => ({
        ...part,
        lines: (await blobs.get(digest))['lines'] as readonly string[],
      }))
      return { job: id, isEnded: isDone(record), parts: await Promise.all(parts) }
    },
  }
}

/** Returns a job's deployment operations as outcomes and steps. */
export function ordersOfJob(view: StateView, { stacks = [], stackOutcomes = [], logs = [] }: JobContext) {
  return stacks.map((path): { readonly outcome: DeploymentOutcome; readonly step: StepView } => {
    const ended = stackOutcomes.find(one => one.path === path)
    const record = ended === undefined ? view.get(deploymentStateAddress(path)) : undefined
    const condition = record && conditionOf(view, record)
    const reason = ended?.reason ?? (condition?.waitsFor && `waiting for ${condition.waitsFor}`)
    const cause =
      ended?.outcome === 'failed'
        ? engineCause(ended.reason ?? '')
        : (parseCause(ended?.reason) ?? condition?.cause)
    const rollout = ended?.rollout ?? undefined
    const state = ended?.outcome ?? (condition?.needsPerson === true ? 'paused' : 'running')
    const attempts = logs.filter(part => part.path === path && part.step === 'plan').length
    return {
      outcome: {
        path,
        outcome: ended?.outcome ?? 'pending',
        ...(reason && { reason, ...causeField(cause) }),
        ...(rollout && { rollout }),
      },
      step: {
        id: `deploy-${path}`,
        kind: 'deploy',
        target: addressNamed('deployment', path),
        state,
        attempts,
      },
    }
  })
}

export function conditionOf(
  view: StateView,
  record: ActorRecord<'stack'>,
): {
  readonly state: DeploymentState
  readonly waitsFor?: string
  readonly cause?: Cause
  readonly needsPerson: boolean
} {
  const stack = contextOf(record)
  const { path, order, task, trouble } = stack
  if (hasUnknownApplyResult(record))
    return { state: 'unknown', waitsFor: unknownText(stack), needsPerson: true }
  if (isInState(record, 'paused'))
    return { state: 'paused', waitsFor: gateText(view, stack), needsPerson: true }
  if (task !== null) {
    const state = order?.to === 'destroy' ? 'deleting' : 'changing'
    const hold = task.isAssigned || order === null ? undefined : dependencyWaitOf(view, path, order)
    if (hold !== undefined)
      return { state, waitsFor: dependencyWaitText(hold), needsPerson: needsManualAction(view, hold) }
    const frozen = task.do === 'apply' && !task.isAssigned ? contextAt(view, CLUSTER)?.frozen : null
    if (frozen)
      return {
        state,
        waitsFor: `konor thaw: ${frozen.by} froze the cluster`,
        cause: { code: 'frozen' },
        needsPerson: true,
      }
    const { text, needsPerson } = runnerWait(view, stack)
    return { state, waitsFor: text + argoWaitText(stack), needsPerson }
  }
  if (shouldFollowOutputs(view, stack)) {
    const hold = dependencyWaitOf(view, path, stack.declared)
    const waitsFor = `${hold ? dependencyWaitText(hold) : turnText(view, stack)}: a referenced output changed, so the deployment needs a new plan`
    return { state: 'changing', waitsFor, needsPerson: hold !== undefined && needsManualAction(view, hold) }
  }
  if (trouble === null) return { state: healthyStatus(stack), needsPerson: false }
  const repairHint = `To repair the drift${isOutdated(view, stack) ? ' and apply a changed output' : ''}, run`
  const again = 'To plan again, run'
  const next = { drifted: repairHint, conflict: CONFLICT_HINT, failed: again, stopped: again }[trouble.is]
  const cause = engineCause(trouble.reason)
  // A retry has no flags, so it would fail in the same way.
  const retry = cause?.code === 'needs-flag' ? '' : `. ${next} konor rollout retry ${path}`
  const waitsFor = `manual action: ${retry === '' ? trouble.reason : trouble.reason.replace(/\.$/, '')}${retry}`
  return {
    state: trouble.is === 'stopped' ? 'paused' : trouble.is,
    waitsFor,
    ...causeField(cause),
    needsPerson: true,
  }
}

/** A drift check is not a task, so no other message would name an unreachable runner. */
function turnText(view: StateView, { declared, runner }: DeploymentContext): string {
  const hasDriftChecks = driftCheckIntervalMs(view, declared.spec.uses) !== undefined
  return `its turn${hasDriftChecks && runner !== null ? ` and a drift check on ${runner.node}` : ''}`
}

/** Whether the chain of dependencies leads to a deployment that no runner is about to work on. */
function needsManualAction(view: StateView, first: DependencyWait): boolean {
  const othersIn = (hold: DependencyWait) =>
    hold.is === 'used' ? hold.users.map(({ path }) => path) : [hold.path]
  const awaited = new Set(othersIn(first))
  for (const path of awaited) {
    const { task = null, order = null } = contextAt(view, deploymentStateAddress(path)) ?? {}
    if (task === null || order === null || task.isLost || awaitsMerge({ task })) return true
    const hold = task.isAssigned ? undefined : dependencyWaitOf(view, path, order)
    for (const other of hold ? othersIn(hold) : []) awaited.add(other)
  }
  return false
}

/**
 * Returns the `order` that an undo restores: the applied one if it differs from the declared one, otherwise the
 * previous one.
 */
export function undoOrderOf({ declared, applied, previous }: DeploymentContext) {
  return applied !== null && applied.digest !== declared.digest ? applied : previous
}

/** Returns the outputs that a later ConfigSet of a group overrides. */
async function overriddenOutputs(
  view: StateView,
  blobs: DecodedBlobs,
  { path, declared, outputs }: DeploymentContext,
) {
  const found: { group: string; by: string; keys: readonly string[] }[] = []
  for (const group of declared.spec.for ?? []) {
    const sets = groupNamed(view, group)?.sets ?? []
    for (const by of sets.includes(path) ? sets.slice(sets.indexOf(path) + 1) : []) {
      const head = contextAt(view, configSetAddress(by))?.head
      const entries = head === undefined || head.deleted ? {} : await blobs.get(head.digest)
      const keys = outputs.keys.filter(key => Object.hasOwn(entries, key))
      if (keys.length > 0) found.push({ group, by, keys })
    }
  }
  return found
}

function catalogOf(view: StateView, keep: (name: string) => boolean): readonly OfferView[] {
  return view.list('offer').flatMap(record => {
    const { name, head, spec: given } = contextOf(record)
    const spec = given as unknown as OfferSpec
    if (head.deleted || !keep(name)) return []
    const { about = '', owner, for: teams = ['everyone'], form = {} } = spec
    const engines = [...new Set(spec.engines.map(one => engineOf(one).engine))]
    const fallback = fallbackFor(view, name, head.version)
    const newest = {
      version: head.version,
      ...(fallback !== undefined && { fallback }),
      updatedAt: isoTime(head.atMs),
    }
    return [{ name, about, ...(owner !== undefined && { owner }), for: teams, form, engines, ...newest }]
  })
}

function deploymentView(view: StateView, record: ActorRecord<'stack'>): Omit<DeploymentView, 'outputs'> {
  const stack = contextOf(record)
  const { path, declared, plan, trouble, doubts, outputs, seenAtMs } = stack
  const { spec, labels, offer, engine } = declared
  const { state, waitsFor, cause } = conditionOf(view, record)
  const failedJob = failedJobOf(view, stack)
  const behind = outdatedReason(view, record)
  const running = stack.applied && settingsOf(stack.applied.spec)
  const [layeredBy, dependents] = [layeringGroups(view, path, spec), dependentsOf(view, path)]
  const head = contextAt(view, addressNamed('deployment', path))?.head
  return {
    path,
    labels,
    uses: spec.uses,
    version: offer.version,
    latest: declaredDocument(view, 'offer', spec.uses)?.head.version ?? offer.version,
    ...(stack.applied !== null && { running: stack.applied.offer.version }),
    ...(behind && { behind }),
    ...(spec.version !== undefined && { pinned: true as const }),
    ...settingsOf(spec),
    ...(running && settingChanges(running, settingsOf(spec)).length > 0 && { runningSettings: running }),
    ...(layeredBy.length > 0 && { layeredBy }),
    ...(dependents.some(({ isDeleting }) => !isDeleting) && { inUse: true as const }),
    state,
    ...(waitsFor !== undefined && { waitsFor, ...causeField(cause) }),
    ...holdOf(view, state, stack),
    actions: actionsOf(record),
    engine,
    on: stack.runner?.node ?? null,
    plan: plan?.counts ?? NO_CHANGES,
    ...(plan !== null && { planDigest: plan.digest }),
    ...(plan?.notes && { notes: plan.notes }),
    ...((state === 'failed' || state === 'conflict') &&
      trouble !== null && { diagnostics: trouble.diagnostics }),
    ...(state === 'unknown' && { unknown: doubts.length > 0 ? doubts : (plan?.changes ?? []) }),
    ...deliveryField(stack),
    needs: neededPaths(stack),
    usedBy: dependents.map(user => user.path),
    job: stack.job,
    ...(failedJob !== undefined && { failedJob }),
    ...(outputs.job !== null && { rollout: outputs.job }),
    ...(seenAtMs !== null && { seenAt: isoTime(seenAtMs) }),
    ...driftCheckFields(view, stack),
    by: declared.by,
    updatedAt: isoTime(head?.atMs ?? 0),
  }
}

function settingsOf(spec: DeploymentSpec): DeploymentSettings {
  return {
    with: spec.with ?? {},
    for: spec.for ?? [],
    share: spec.share ?? [],
    ...(spec.prefix !== undefined && { prefix: spec.prefix }),
    ...(spec.upgrade && { upgrade: spec.upgrade }),
  }
}

function driftCheckFields(
  view: StateView,
  stack: DeploymentContext,
): Pick<DeploymentView, 'driftCheckedAt' | 'nextDriftCheckAt' | 'driftCheckError'> {
  const [lastMs, nextMs, failed] = [
    lastDriftCheckAtMs(stack),
    nextDriftCheckAtMs(view, stack),
    driftCheckFailure(view, stack),
  ]
  return {
    ...(lastMs > 0 && { driftCheckedAt: isoTime(lastMs) }),
    ...(nextMs !== undefined && { nextDriftCheckAt: isoTime(nextMs) }),
    ...(failed && {
      driftCheckError: `drift checks have been failing since ${isoTime(failed.sinceMs)}: ${failed.why}`,
    }),
  }
}

function actionsOf(record: ActorRecord<'stack'>): readonly DeploymentAction[] {
  const stack = contextOf(record)
  const possible: Readonly<Record<DeploymentAction, boolean>> = {
    promote: isInState(record, 'paused') || hasUnknownApplyResult(record),
    abort: stack.order !== null,
    retry: isInState(record, 'idle'),
    undo: undoOrderOf(stack) !== null,
  }
  return (Object.keys(possible) as DeploymentAction[]).filter(action => possible[action])
}

function unknownText({ path, doubts, plan, runner, order, next }: DeploymentContext): string {
  const what =
    doubts.length > 0
      ? `the apply on ${runner?.node} was interrupted, and the result of these changes is unknown: ${changesText(doubts)}`
      : `${runner?.node} became unreachable during an apply, which may still be running. The plan was to ${plan && planText(plan)}`
  const verb = order === null ? 'retry' : 'promote'
  const does = (next ?? order)?.isForgetting ? `. Note: ${forgettingText(path)}` : ' to plan again'
  return `manual inspection: ${what}. Remove any partly created resources, then run konor rollout ${verb} ${path}${does}`
}

function gateText(view: StateView, stack: DeploymentContext): string {
  const { path, plan } = stack
  if (plan === null) return 'approval by a publisher'
  const losses = plan.counts.replace + plan.counts.destroy
  const needed = requiredApprovalsAt(view, path)
  const given = approvalsGiven(view, stack, plan.approvals)
  const who =
    needed === 0
      ? 'approval by a publisher'
      : `approval ${given + 1} of ${needed}, by a publisher other than the requester`
  if (stack.order?.isForgetting)
    return `${who}: ${forgettingText(path)}. To approve, run konor rollout promote ${path}`
  const what = losses === 0 ? planText(plan) : changesText(plan.changes.filter(isDestructive), losses)
  const holds = (plan.notes ?? []).filter(note => note.needsApproval).slice(0, 3)
  const why = holds.map(({ text }) => `. ${text.replace(/\.$/, '')}`).join('')
  const nothing = stack.order?.to === 'push' ? 'replace the engine state' : 'change no resources'
  return `${who}: the plan would ${what || nothing}${orderChanges(stack)}${impactText(view, stack)}${why}. To approve, run konor rollout promote ${path}`
}

/** Describes what triggered a plan, and how many deployments a destructive change would affect. */
function impactText(view: StateView, { path, order, applied, plan }: DeploymentContext): string {
  const isFollowing = order?.digest === applied?.digest && order?.given !== applied?.given
  const users =
    plan !== null && plan.counts.replace + plan.counts.destroy > 0 ? dependentsOf(view, path).length : 0
  const used = `. ${users === 1 ? '1 deployment uses' : `${users} deployments use`} its outputs (see konor get dependencies ${path})`
  return `${isFollowing ? '. A referenced output changed' : ''}${users === 0 ? '' : used}`
}

/** Describes the requested settings that an engine plan does not show. */
function orderChanges({ order, applied }: DeploymentContext): string {
  if (order === null || applied === null || order.to === 'destroy') return ''
  const fields = (['with', 'for', 'share', 'prefix', 'upgrade'] as const).filter(
    field => digestOf(order.spec[field] ?? null) !== digestOf(applied.spec[field] ?? null),
  )
  const shown = fields.map(field => `${field} ${JSON.stringify(order.spec[field] ?? null).slice(0, 200)}`)
  if (order.offer.version !== applied.offer.version)
    shown.unshift(`version ${order.offer.version} of ${order.spec.uses} instead of ${applied.offer.version}`)
  return shown.length === 0 ? '' : `. Requested settings: ${shown.join(', ')}`
}

function deliveryField({
  delivery,
  touched,
  declared,
  task,
}: DeploymentContext): Pick<DeploymentView, 'delivery'> {
  const { deliver } = (touched ?? declared).options ?? {}
  if (delivery === undefined || deliver === undefined) return {}
  const { argocd, proposal, ...rest } = delivery
  const place = { ...rest, ...(proposal && awaitsMerge({ task }) && { unmergedBranch: proposal.branch }) }
  if (argocd === undefined) {
    const isUnwatched = isOnlyCommitted(deliver) && place.commit !== undefined
    return { delivery: { ...place, ...(isUnwatched && { unwatched: UNWATCHED }) } }
  }
  const { seenAtMs, ...status } = argocd
  return { delivery: { ...place, argocd: { ...status, seenAt: isoTime(seenAtMs) } } }
}

/** Returns the last Argo CD status, as a suffix for the message of a running apply. */
function argoWaitText({ delivery, task }: DeploymentContext): string {
  const message = task?.do === 'apply' && task.isAssigned ? delivery?.argocd?.message : undefined
  return message === undefined ? '' : `. Last Argo CD status: ${message}`
}
