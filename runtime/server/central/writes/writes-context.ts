import type { Caller } from '../../../core/contract/caller.ts'
import type { Control } from '../../../core/contract/control.ts'
import type { JobView } from '../../../core/contract/views.ts'
import { idempotencyOf, inputOf } from '../../../core/leader/input-of.ts'
import type { Preparation, Prepared, Recorded, SealingLeader } from '../../../core/leader/leader.ts'
import type { JobRequest } from '../../../core/leader/prepare-apply.ts'
import { type Idempotency, receiptOf } from '../../../core/leader/commands/idempotency.ts'
import { contextOf } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { ReadManifests } from '../../../core/manifest/parse-manifests.ts'
import type { CommandName } from '../../../core/leader/commands/commands.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { Random } from '../../../lib/ports/random.ts'
import type { TokenMint } from './token-mint.ts'
import type { LeadingModule } from '../module.ts'

export interface WritesContext {
  readonly leader: SealingLeader
  readonly clock: Clock
  readonly random: Random
  readonly tokens: TokenMint
  /** Whether the agent of a node has a link now; left out where no agent can link. */
  readonly isLinked?: (node: string) => boolean
  /** How large manifests are read; left out: here and now. */
  readonly readManifests?: ReadManifests
  readonly modules: readonly LeadingModule[]
  /** Views of what was just written come from the read half. */
  readonly reads: Pick<Control, 'job' | 'node' | 'request'>
}

/** A fresh job of a caller. Its id is made once: an input that is prepared again is the same job. */
export function jobRequest(
  { clock, random }: WritesContext,
  caller: Caller,
  action: string,
  options: JobRequest['options'] = {},
): JobRequest {
  return { id: newId(clock, random), caller, action, options }
}

/** Submits an input that accepts a job, and answers the job as it then stands. */
export async function submitJob(
  { leader, reads }: WritesContext,
  asked: JobRequest,
  prepare: (preparation: Preparation) => Prepared,
): Promise<JobView> {
  const denied = deniedJob(asked)
  const { body } = await leader.submit(
    preparation => denied ?? repeated(preparation, asked) ?? prepare(preparation),
    asked.action === 'rollout.rollback',
  )
  return reads.job((body as { readonly job: string }).job)
}

/** As `submitJob`, but nothing is written. Answers what `prepare` made, when nothing would refuse it. */
export async function dryRunJob<Made extends Prepared>(
  { leader }: WritesContext,
  asked: JobRequest,
  prepare: (preparation: Preparation) => Made,
): Promise<Made> {
  const denied = deniedJob(asked)
  // It is refused here.
  if (denied !== undefined) await leader.dryRun(() => denied)
  return leader.dryRun(prepare)
}

/**
 * The fold refuses a caller that may write nothing before it looks at the body, so none is made: no blob stays behind.
 */
function deniedJob({ caller, action }: JobRequest): Prepared | undefined {
  return caller.scopes.includes('admin') ? undefined : { input: inputOf(caller, 'declare', { action }) }
}

/**
 * A request whose idempotency key is remembered is not prepared again: it has moved the very version that it named, so
 * it would be refused for having been done. The fold answers it from what it remembers.
 */
function repeated(preparation: Preparation, { id, caller, action }: JobRequest): Prepared | undefined {
  if (!isRepeated(preparation, caller)) return undefined
  const idempotency = rememberedAs(preparation.view, caller)
  const body = { job: { id }, sets: [], groups: [], policies: [], retry: [], idempotency, action }
  return { input: inputOf(caller, 'declare', body) }
}

/** The claim of a request to be done once, with its digest as an earlier version remembered it, where it did. */
export function rememberedAs(view: StateView, caller: Caller): Idempotency | null {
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

/** Submits an input that needs nothing of the state to be made. */
export function submitPlain<Name extends string = CommandName>(
  { leader }: Pick<WritesContext, 'leader'>,
  caller: Caller,
  route: NoInfer<Name>,
  body: object,
): Promise<Recorded> {
  const command = leader.registry.commands.get(route)
  const isControl = command?.scope === 'admin' && command.isControl === true
  return leader.submit(() => ({ input: inputOf<Name>(caller, route, body) }), isControl)
}

const CROCKFORD = '0123456789abcdefghjkmnpqrstvwxyz'

/**
 * A fresh id: 48 bits of wall time and 80 random ones in Crockford's base 32 (a ULID in lower case). Sorts by
 * time.
 */
export function newId(clock: Clock, random: Random): string {
  let time = Math.max(0, Math.floor(clock.wallMs()))
  let id = ''
  for (let index = 0; index < 10; index++) {
    id = (CROCKFORD[time % 32] ?? '0') + id
    time = Math.floor(time / 32)
  }
  for (const byte of random.bytes(16)) id += CROCKFORD[byte % 32] ?? '0'
  return id
}
