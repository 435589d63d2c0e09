import { systemInput, declarationOf } from '../../../core/leader/input-of.ts'
import {
  awaitsMerge,
  type PublishedOutputs,
  type DeploymentOperation,
  type DeploymentContext,
  type DeploymentEvent,
  sponsorsOf,
  totalChanges,
} from '../../../../actors/deployment/context.ts'
import { isAborted } from '../../../../actors/deployment/instructions.ts'
import { outlastsOutage } from '../../../../actors/deployment/outage.ts'
import { configSetAddress } from '../../../../actors/domain/address.ts'
import { deploymentStateAddress } from '../../../../actors/domain/addresses.ts'
import { decodeCanonical } from '../../../../actors/domain/canonical/decode-cbor.ts'
import { digestOf, digestOfBytes } from '../../../../actors/domain/canonical/digest.ts'
import { encodeCanonical } from '../../../../actors/domain/canonical/encode-canonical.ts'
import { countChanges, diagnosticText } from '../../../../actors/domain/engine-plan.ts'
import { isKonorError, KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { EnginePreview } from '../../../core/contract/deployment-views.ts'
import { declaredSet } from '../../../core/leader/prepare/versions/documents-to-changes.ts'
import type { SealingLeader } from '../../../core/leader/leader.ts'
import { groupNamed, groupsLayering } from '../../../core/leader/state-queries.ts'
import type { OfferContent } from '../orders.ts'
import { prepareDeleteSet } from '../../../core/leader/prepare/prepare-delete.ts'
import { prepareApply } from '../../../core/leader/prepare/prepare-apply.ts'
import { resolveOrder } from '../resolve-order.ts'
import { OUTPUTS_ACTION, WITHDRAW_ACTION } from '../../../core/leader/commands/declare-body.ts'
import type { StackFacts } from '../commands.ts'
import { denialsOf, denialText, planForRules } from '../../rules/rules.ts'
import { samePlaintext } from '../../../core/governance/seal-entries.ts'
import type { Blob } from '../../../journal/journal.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { Input } from '../../../core/kernel/input.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import {
  DIAGNOSTICS_MAX,
  failedByOutage,
  type PlanResult,
  type Progress,
  type TaskResult,
} from '../../../network/links/runner-protocol.ts'
import { checkEntries } from '../../../core/manifest/check-entries.ts'
import type { Entries, GroupDocument, ManifestDocument } from '../../../core/manifest/manifest-document.ts'
import type { RulePlanInput } from '../../../core/manifest/rule-expression.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { Random } from '../../../lib/ports/random.ts'
import { newId } from '../../../server/central/writes/writes-context.ts'
import { CHANGES_KEPT_MAX, missingOutputs, planRecord, pushPlan, reviewedPlan } from './plan-record.ts'
import { withUndeliveredOutputs } from './output-notes.ts'
import { lacksUrgentSponsor, withOutputPace } from '../urgent-outputs.ts'
import { sealedCopy } from '../order-flags.ts'
import type { Preparation, Prepared, JobRequest } from '../../../core/leader/preparation.ts'
import { pathsFor } from '../../../../actors/domain/layering.ts'
import { groupDocument } from '../../../core/leader/prepare/undo/restored-specs.ts'

/** The length of the digest prefix that the state stores for each output. */
const DIGEST_PREFIX_LENGTH = 16
const ORIGIN = { file: 'outputs', line: 1 }

/** One `stack` event, with the data that must become durable with it. */
type Fact = { readonly event: DeploymentEvent; readonly blobs?: readonly Blob[] } & Pick<
  StackFacts,
  'declare'
>

export function factsInput(facts: StackFacts): Input {
  return systemInput('stack-facts', facts)
}

/** Writes a runner's report as one record: its log, engine state and result, and the outputs as a ConfigSet version. */
export async function recordProgress(
  {
    leader,
    clock,
    random,
  }: { readonly leader: SealingLeader; readonly clock: Clock; readonly random: Random },
  node: string,
  { path, task, log, state, isStateTooLarge, kept, result }: Progress,
): Promise<void> {
  const requestOf = (): JobRequest => ({
    id: newId(clock, random),
    caller: { principal: 'system', scopes: ['admin'] },
    action: OUTPUTS_ACTION,
    options: {},
  })
  const request = requestOf()
  await leader.submit((preparation): Prepared => {
    const stack = contextAt(preparation.view, deploymentStateAddress(path))
    if (stack?.task?.id !== task || stack.runner?.node !== node)
      return { input: factsInput({ path, task, events: [] }) }
    const lines = blobOf(encodeCanonical({ lines: log }))
    const facts: readonly Fact[] = [
      ...(state === undefined ? [] : [stateCopyFact(state)]),
      ...(isStateTooLarge === true ? [{ event: { type: 'UNMIRRORED' } } as const] : []),
      ...(kept === undefined ? [] : keptFileFacts(stack, kept)),
      ...(result === undefined ? [] : [factOf(preparation, request, stack, result)]),
    ]
    const declare = facts.at(-1)?.declare
    const events = facts.map(({ event }) => event)
    const input = factsInput({ path, task, events, log: lines.digest, ...(declare && { declare }) })
    const message = declare?.job.message
    return {
      input: { ...input, ...(message !== undefined && { message }) },
      blobs: [lines, ...facts.flatMap(({ blobs = [] }) => blobs)],
    }
  })
  if (!isLeftEmpty(leader.view, path)) return
  const removal = requestOf()
  // If the path was written in the meantime, the version check keeps it.
  const version = contextAt(leader.view, configSetAddress(path))?.head.version
  await leader.submit(preparation => prepareDeleteSet(preparation, removal, path, version, false))
}

/** Resolves an operation's output references, or fails the operation with the reason. */
export function recordResolution(leader: SealingLeader, path: string, task: string): Promise<unknown> {
  return leader.submit(preparation => {
    const order = contextAt(preparation.view, deploymentStateAddress(path))?.order ?? null
    const events = order === null ? [] : [resolutionOf(preparation, path, order)]
    return { input: factsInput({ path, task, events }) }
  })
}

export function resolutionOf(
  preparation: Preparation,
  path: string,
  order: DeploymentOperation,
  offer?: OfferContent,
): Extract<DeploymentEvent, { readonly type: 'RESOLVED' | 'FAILED' }> {
  try {
    return { type: 'RESOLVED', ...resolveOrder(preparation, path, order, offer) }
  } catch (thrown) {
    if (!isKonorError(thrown) || thrown.spec.retryable) throw thrown
    return { type: 'FAILED', diagnostics: [{ summary: thrown.message }] }
  }
}

/**
 * Converts a runner's result into a preview. A preview of the applied operation also detects drift, which is recorded.
 */
export async function recordPreview(
  leader: SealingLeader,
  {
    path,
    order,
    id,
    stack,
  }: { path: string; order: DeploymentOperation; id: string; stack: DeploymentContext | undefined },
  result: TaskResult,
): Promise<EnginePreview & Pick<PlanResult, 'unmasked'>> {
  if (result.is === 'failed') return { path, unplanned: result.diagnostics.map(diagnosticText).join('; ') }
  if (result.is !== 'planned') return { path, unplanned: 'the runner did not return a plan' }
  const isDrifted = totalChanges(result.counts) > 0
  const isNew = isDrifted || stack?.trouble?.is === 'drifted' || Boolean(stack?.unlooked)
  if (isNew && stack?.task === null && order.flags === undefined && order.inputs === stack.applied?.inputs)
    await leader.submit(({ view }) => {
      const { plan, blob } = planRecord(view, stack, id, result)
      // An apply since the copy was taken has changed the engine state.
      const isFresh = contextAt(view, deploymentStateAddress(path))?.tasks === stack.tasks
      const events = isFresh ? [{ type: 'LOOKED', plan: isDrifted ? plan : null, for: 'diff' } as const] : []
      return { input: factsInput({ path, task: null, events }), blobs: [blob] }
    })
  const { counts, changes, text, notes, unmasked } = reviewedPlan(leader.view, { path, order, stack }, result)
  return { path, counts, changes, text, ...(notes && { notes }), ...(unmasked && { unmasked }) }
}

/**
 * Returns a failure event if an apply is denied just before it is sent to its runner. Rules and roles may have changed
 * while the plan waited for a promotion, a thaw or a runner.
 */
export function deniedApply(preparation: Preparation, path: string): DeploymentEvent | undefined {
  const { view, blob } = preparation
  const stack = contextAt(view, deploymentStateAddress(path))
  if (stack?.task?.do !== 'apply' || stack.task.isAssigned || stack.plan === null) return undefined
  if (lacksUrgentSponsor(view, stack)) {
    const summary =
      'no user who ordered or approved this plan may still make urgent changes in all groups of its outputs'
    return { type: 'FAILED', diagnostics: [{ summary }] }
  }
  const { digest } = stack.plan
  return deniedPlan(preparation, stack, () => decodeCanonical(blob(digest)) as unknown as RulePlanInput)
}

function deniedPlan(
  preparation: Preparation,
  { path, order }: DeploymentContext,
  plan: () => RulePlanInput,
): DeploymentEvent | undefined {
  // A rule that forbids destroying a deployment also forbids forgetting it.
  const loss = [{ address: path, action: 'destroy' }] as const
  const judged = order?.isForgetting
    ? () => ({ counts: countChanges(loss), changes: loss })
    : () => planForRules(preparation, path, plan())
  const denials = order === null ? [] : denialsOf(preparation, { path, order }, judged)
  const diagnostics = denials.slice(0, DIAGNOSTICS_MAX).map(denial => ({ summary: denialText(denial) }))
  return denials.length === 0 ? undefined : { type: 'FAILED', diagnostics }
}

function stateCopyFact(text: string): Fact {
  const { copy, blob } = sealedCopy(text)
  return { event: { type: 'MIRRORED', state: copy }, blobs: [blob] }
}

function keptFileFacts({ kept }: DeploymentContext, text: string): readonly Fact[] {
  if (text === '') return kept ? [{ event: { type: 'KEPT', kept: null } }] : []
  const { copy, blob } = sealedCopy(text)
  return copy.digest === kept?.digest ? [] : [{ event: { type: 'KEPT', kept: copy }, blobs: [blob] }]
}

function factOf(
  preparation: Preparation,
  request: JobRequest,
  stack: DeploymentContext,
  result: TaskResult,
): Fact {
  const isPlan = stack.task?.do === 'plan'
  const isApply = stack.task?.do === 'apply'
  if (result.is === 'proposed' && isApply) return { event: { type: 'PROPOSED' } }
  if (result.is === 'merged' && awaitsMerge(stack)) return { event: { type: 'MERGED' } }
  if (result.is === 'done' && isApply) return completionFact(preparation, request, stack, result.outputs)
  if (result.is === 'failed') {
    if (failedByOutage(result) && outlastsOutage(stack) && !isAborted(stack) && (isPlan || isApply))
      return { event: { type: 'POSTPONED', diagnostics: result.diagnostics } }
    const diagnostics = withUndeliveredOutputs(preparation.view, stack, result.diagnostics)
    return { event: { type: 'FAILED', diagnostics } }
  }
  if (result.is === 'cut-off' && !isPlan)
    return { event: { type: 'CUT_OFF', unknown: result.unknown.slice(0, CHANGES_KEPT_MAX) } }
  if (result.is === 'planned' && isPlan && stack.order !== null) {
    const { path, order } = stack
    const made = order.to === 'push' ? pushPlan(preparation, stack, result) : result
    const reviewed = reviewedPlan(preparation.view, { path, order, stack }, made)
    const denied = deniedPlan(preparation, stack, () => reviewed)
    if (denied !== undefined) return { event: denied }
    const { plan, blob } = planRecord(preparation.view, stack, stack.task.id, reviewed)
    return { event: { type: 'PLANNED', plan }, blobs: [blob] }
  }
  return {
    event: {
      type: 'FAILED',
      diagnostics: [{ summary: 'the runner returned a result for a different step' }],
    },
  }
}

/** The new outputs replace the previous ones. Entries that users added at the path remain. */
function completionFact(
  preparation: Preparation,
  request: JobRequest,
  stack: DeploymentContext,
  bytes: Uint8Array,
): Fact {
  const { path, order, plan, outputs: before } = stack
  try {
    const outputs = entriesIn(bytes)
    const missing = order === null ? [] : missingOutputs(preparation.view, stack, order, Object.keys(outputs))
    if (missing.some(key => !stack.plan?.withdraws?.includes(key)))
      return { event: { type: 'OUTPUTS_MISSING', keys: missing } }
    const head = declaredSet(preparation, path)
    const kept = Object.entries(head.entries).filter(([key]) => !before.keys.includes(key))
    const isSame = samePlaintext(preparation.seals, path)
    const taken = kept.find(
      ([key, value]) => Object.hasOwn(outputs, key) && !isSame(key, value, outputs[key] ?? null),
    )
    if (taken !== undefined)
      throw new KonorError(
        'KONOR_ENGINE_IN_USE',
        `${path} already has the key ${taken[0]}: remove the key, or set a prefix on the deployment`,
      )
    const entries = { ...Object.fromEntries(kept), ...outputs }
    const isDestroy = order?.to === 'destroy'
    const { layered, groups } = groupsWithChangedLayers(
      preparation.view,
      stack,
      isDestroy ? [] : (order?.spec.for ?? []),
    )
    const set: ManifestDocument = { kind: 'ConfigSet', path, labels: head.labels, entries, origin: ORIGIN }
    const changed = before.keys.filter(key => !isSame(key, head.entries[key] ?? null, outputs[key] ?? null))
    const paced = withOutputPace(preparation.view, request, stack, changed)
    const sponsors = changed.length > 0 && plan !== null ? sponsorsOf(plan) : before.sponsors
    const { input, blobs = [] } = prepareApply(
      preparation,
      isDestroy ? { ...paced, action: WITHDRAW_ACTION } : paced,
      [...(isDestroy && head.deleted ? [] : [set]), ...groups],
    )
    const isNew = declarationOf(input).sets.length + groups.length > 0
    const given: PublishedOutputs = {
      keys: Object.keys(outputs).sort(),
      marks: Object.fromEntries(
        Object.entries(outputs).map(([key, value]) => [key, digestOf(value).slice(0, DIGEST_PREFIX_LENGTH)]),
      ),
      layered,
      job: isNew ? request.id : before.job,
      ...(sponsors && { sponsors }),
      ...(plan?.outputs?.inputs && { inputs: plan.outputs.inputs }),
    }
    return {
      event: { type: 'DONE', outputs: given, refused: null },
      ...(isNew && { declare: declarationOf(input), blobs }),
    }
  } catch (thrown) {
    if (!isKonorError(thrown) || thrown.spec.retryable) throw thrown
    return { event: { type: 'DONE', outputs: before, refused: thrown.message } }
  }
}

function entriesIn(bytes: Uint8Array): Entries {
  const outputs = decodeCanonical(bytes)
  const isMap = typeof outputs === 'object' && outputs !== null && !Array.isArray(outputs)
  const [problem] = isMap ? checkEntries(outputs as Entries) : [{ pointer: '/', message: 'expected a map' }]
  if (problem === undefined) return outputs as Entries
  throw new KonorError('KONOR_ENGINE_INVALID', `${problem.pointer} ${problem.message}`)
}

/**
 * Returns the groups that gain or lose the path. The path becomes a group's first layer, so it overrides no value that
 * a process already reads. A group that listed the path explicitly retains it.
 */
function groupsWithChangedLayers(
  view: StateView,
  { path, outputs }: DeploymentContext,
  wanted: readonly string[],
) {
  const groups: GroupDocument[] = []
  const layered: string[] = []
  for (const name of new Set([...wanted, ...outputs.layered])) {
    const group = groupNamed(view, name)
    if (group === undefined) continue
    const { layering } = group
    // A path that the group lists as an override must not reach its other nodes.
    if (layering?.overrides?.some(({ set }) => set === path) === true) continue
    const [has, wants] = [group.sets.includes(path), wanted.includes(name)]
    if (wants && (!has || outputs.layered.includes(name))) layered.push(name)
    const sets = wants ? [path, ...group.sets] : group.sets.filter(one => one !== path)
    if (has === wants || pathsFor({ sets, layering }).length === 0) continue
    groups.push({ ...groupDocument(group, { sets, layering }), origin: ORIGIN })
  }
  return { groups, layered }
}

/** Returns true if a deleted deployment has left an empty ConfigSet that no group lists. */
function isLeftEmpty(view: StateView, path: string): boolean {
  const head = contextAt(view, configSetAddress(path))?.head
  const isEmpty = head !== undefined && !head.deleted && head.keys === 0
  return (
    isEmpty &&
    view.get(deploymentStateAddress(path)) === undefined &&
    !groupsLayering(view, path).some(({ sets }) => sets.includes(path))
  )
}

function blobOf(bytes: Uint8Array): Blob {
  return { digest: digestOfBytes(bytes), bytes }
}
