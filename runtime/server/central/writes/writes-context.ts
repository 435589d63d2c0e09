import type { Caller } from '../../../core/contract/caller.ts'
import type { Control } from '../../../core/contract/control.ts'
import type { DiffView, JobView } from '../../../core/contract/views.ts'
import { idempotencyOf, inputOf, uncheckedInput } from '../../../core/leader/input-of.ts'
import type { RecordedInput, SealingLeader } from '../../../core/leader/leader.ts'
import { type Idempotency, receiptOf } from '../../../core/leader/commands/idempotency.ts'
import { contextOf } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { ReadManifests } from '../../../core/manifest/parse-manifests.ts'
import type { CommandName, CommandBody } from '../../../core/leader/commands/commands.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { Random } from '../../../lib/ports/random.ts'
import type { TokenMint } from './token-mint.ts'
import type {
  Preparation,
  Prepare,
  Prepared,
  JobRequest,
  PreparedOrder,
} from '../../../core/leader/preparation.ts'
import type { ControlWrites } from '../../../core/contract/writes.ts'
import type { ManifestDocument } from '../../../core/manifest/manifest-document.ts'
import { CROCKFORD, timeOfId } from '../../../../actors/domain/sortable-id.ts'
import { authorizeCommand } from '../../../core/leader/commands/authorize.ts'
import { isMitigation } from '../../../core/leader/mitigation.ts'
import { groupAddress } from '../../../../actors/domain/addresses.ts'
import { readerOf } from '../../../core/governance/reader.ts'
import { keysText } from '../../../core/leader/committed-values.ts'
import type { Input } from '../../../core/kernel/input.ts'
import { asSliced, type Sliced, type SliceLimit } from '../../../core/kernel/slices.ts'
import type { DeferredWarnings } from './returning-values.ts'
import {
  refuseEndOfLaterMitigations,
  type WriteStart,
} from '../../../core/leader/prepare/later-mitigations.ts'
import { refuseTerraformOverMitigations } from '../../../core/leader/prepare/terraform-writes.ts'
import { indexText, parseIndex } from '../reads/record-index.ts'
import { undoWarnings } from './undo-warnings.ts'

/** The part of a module that takes part in writes. */
export interface WriteHooks {
  writes?(context: WritesContext): Partial<ControlWrites>
  /** Adds to the diff of a preview. A read-only caller has no `admin` scope. */
  extendDiff?(
    context: WritesContext,
    caller: Caller,
    diff: DiffView,
    apply: PreviewedApply,
  ): Promise<DiffView>
  /** Retries a job that the module ran. Returns undefined for any other job. */
  retryJob?(context: WritesContext, id: string, caller: Caller): Promise<JobView> | undefined
}

export interface PreviewedApply {
  readonly documents: readonly ManifestDocument[]
  readonly orders: readonly PreparedOrder[]
}

export interface WritesContext extends SliceLimit {
  readonly leader: SealingLeader
  readonly clock: Clock
  readonly random: Random
  readonly tokens: TokenMint
  /** Whether a node's agent is connected. Omitted if no agent can connect. */
  readonly isLinked?: (node: string) => boolean
  /** Parses large manifests. Defaults to parsing inline. */
  readonly readManifests?: ReadManifests
  /** Resolves when the change requests that earlier writes outdated are stale. */
  readonly reviewsSettled?: (() => Promise<void>) | undefined
  readonly modules: readonly WriteHooks[]
  /** Provides views of the resources that were just written. */
  readonly reads: Pick<Control, 'job' | 'node' | 'request'>
}

/** Maximum number of groups that get a warning. The job lists the keys of all groups. */
const WARNINGS_MAX = 5

/** Creates a job request. The ID is generated once, so preparing the input again yields the same job. */
export function jobRequest(
  { clock, random }: WritesContext,
  caller: Caller,
  action: string,
  options: JobRequest['options'] = {},
): JobRequest {
  return { id: newId(clock, random), caller, action, options }
}

/** A write without a REST request begins now. Call this before any work that lets other writes pass. */
export function withArrival(
  { leader }: WritesContext,
  caller: Caller,
): Caller & Required<Pick<Caller, 'arrival'>> {
  return { ...caller, arrival: caller.arrival ?? { index: indexText(leader.position) } }
}

export function startOf(context: WritesContext, caller: Caller): WriteStart {
  const { index, firstSentMs } = withArrival(context, caller).arrival
  return { seq: parseIndex(index).seq, atMs: firstSentMs }
}

/** Submits an input that accepts a job, and returns the job's current view. */
export async function submitJob(
  context: WritesContext,
  submission: JobRequest,
  prepare: Prepare,
): Promise<JobView> {
  const { leader, reads, reviewsSettled } = context
  const start = startOf(context, submission.caller)
  const denied = deniedJob(submission)
  let deferred: DeferredWarnings | undefined
  function* prepareWithWarnings(preparation: Preparation): Sliced<Prepared> {
    const prepared = yield* asSliced(prepare(preparation))
    refuseEndOfLaterMitigations(preparation, submission, start, prepared)
    refuseTerraformOverMitigations(preparation, submission.caller, prepared)
    deferred = undoWarnings(preparation.view, submission.caller.principal, prepared)
    return prepared
  }
  const { body } = await leader.submit(
    preparation => denied ?? prepareIfRepeated(preparation, submission) ?? prepareWithWarnings(preparation),
    isMitigation(submission),
  )
  const { job } = body as { readonly job: string }
  const view = reads.job(job)
  const warnings = [
    ...untestedWarnings(leader.view, view, submission.caller),
    ...((await deferred?.(leader)) ?? []),
  ]
  await reviewsSettled?.()
  return warnings.length === 0 ? view : { ...view, warnings }
}

/** Like `submitJob`, but writes nothing. Returns the result of `prepare` if the input would be accepted. */
export async function dryRunJob<Made extends Prepared>(
  { leader }: WritesContext,
  submission: JobRequest,
  prepare: (preparation: Preparation) => Made,
): Promise<Made> {
  const denied = deniedJob(submission)
  // This call throws the denial.
  if (denied !== undefined) await leader.dryRun(() => denied)
  return leader.dryRun(prepare)
}

/**
 * The fold rejects a read-only caller without reading the body. Skipping preparation avoids storing an orphaned blob.
 */
function deniedJob({ caller, action }: JobRequest): Prepared | undefined {
  return caller.scopes.includes('admin')
    ? undefined
    : { input: uncheckedInput(caller, 'declare', { action }) }
}

/**
 * Skips preparation for a known idempotency key. The first attempt already advanced the version that the request
 * names, so preparing it again would fail. The fold returns the stored result.
 */
function prepareIfRepeated(
  preparation: Preparation,
  { id, caller, action }: JobRequest,
): Prepared | undefined {
  if (!isRepeated(preparation, caller)) return undefined
  const idempotency = storedIdempotencyOf(preparation.view, caller)
  const body = { job: { id }, sets: [], groups: [], policies: [], retry: [], idempotency, action }
  return { input: uncheckedInput(caller, 'declare', body) }
}

/** Returns the request's idempotency key and digest. Uses the legacy digest if an earlier release stored that one. */
export function storedIdempotencyOf(view: StateView, caller: Caller): Idempotency | null {
  const idempotency = idempotencyOf(caller)
  if (idempotency === null || caller.formerDigest === undefined) return idempotency
  const known = receiptOf(view, caller.principal, idempotency.key)
  if (known === undefined) return idempotency
  const isFormer = contextOf(known).digest === caller.formerDigest
  return isFormer ? { ...idempotency, digest: caller.formerDigest } : idempotency
}

export function isRepeated({ view }: Pick<Preparation, 'view'>, caller: Caller): boolean {
  const idempotency = idempotencyOf(caller)
  return idempotency !== null && receiptOf(view, caller.principal, idempotency.key) !== undefined
}

/** Submits an input that does not depend on the state. */
export function submitPlain<Name extends CommandName>(
  context: Pick<WritesContext, 'leader'>,
  caller: Caller,
  route: Name,
  body: NoInfer<CommandBody<Name>>,
): Promise<RecordedInput> {
  return submitInput(context, inputOf(caller, route, body))
}

export function submitInput({ leader }: Pick<WritesContext, 'leader'>, input: Input): Promise<RecordedInput> {
  const command = leader.registry.commands.get(input.route)
  const isControl = command?.scope === 'admin' && command.isControl === true
  return leader.submit(() => ({ input }), isControl)
}

/**
 * Returns a lower-case ULID, which sorts by time: 48 bits of wall clock time and 80 random bits in Crockford's base
 * 32.
 */
export function newId(clock: Clock, random: Random): string {
  let id = timeOfId(clock.wallMs())
  for (const byte of random.bytes(16)) id += CROCKFORD[byte % 32] ?? '0'
  return id
}

/**
 * Whether the fold would authorize this command. An idempotent write skips its record only if this holds, so that an
 * unauthorized caller is denied even when nothing would change.
 */
export function isAuthorized<Name extends CommandName>(
  { leader }: WritesContext,
  caller: Caller,
  route: Name,
  body: NoInfer<Partial<CommandBody<Name>>>,
): boolean {
  return (
    caller.scopes.includes('admin') &&
    authorizeCommand(leader, uncheckedInput(caller, route, body)) === undefined
  )
}

/** Names the keys that a group will receive although no upstream process can run them. */
function untestedWarnings(view: StateView, { groups }: JobView, { principal }: Caller): readonly string[] {
  return groups
    .flatMap(({ group, untested }) => (untested ? [{ group, untested }] : []))
    .slice(0, WARNINGS_MAX)
    .filter(({ group }) => readerOf(view, principal).mayReadText(groupAddress(group)))
    .map(({ group, untested }) => `untested in ${group}: no upstream process can run ${keysText(untested)}`)
}
