import {
  groupAddress,
  jobAddress,
  policyRunAddress,
  rolloutAddress,
} from '../../../../actors/vocabulary/addresses.ts'
import type { CborValue } from '../../../../actors/vocabulary/canonical/cbor-value.ts'
import { SINCE } from '../../../../actors/vocabulary/fold-version.ts'
import { type Stamp, tell } from '../../../../actors/vocabulary/instruction.ts'
import type { GroupContext } from '../../../../actors/group/context.ts'
import type { JobInput } from '../../../../actors/job/context.ts'
import { type ActorRecord, contextAt, contextOf, isDone, isIn, valueOf } from '../../kernel/actor-record.ts'
import type { Audit, Route, Routed } from '../../kernel/input.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { acceptJob, tooMany } from './declare.ts'
import { rollbackTarget } from './group-rights.ts'
import { remember, settledBefore } from './idempotency.ts'
import { notFound, refuse } from './refusals.ts'

/**
 * pause, resume, promote and abort go to the policy that decides; what its state does not take it refuses by
 * name. An abort that the policy would not carry out goes past it: a person gets out of any machine.
 */
export const controlRoute: Route = (view, input, at, position) => {
  const { group, action, seen, wave } = input.body as {
    group: string
    action: string
    seen?: number
    wave?: number
  }
  const audit: Audit = { action: `rollout.${action}`, resource: groupAddress(group), detail: {} }
  // A promotion that is sent again must not promote the next wave.
  const settled = settledBefore(view, input, position)
  if (settled !== undefined) return settled
  const record = view.get(groupAddress(group))
  if (record === undefined || isDone(record)) return notFound('group', group, audit)
  const { candidate, committed, holder } = contextOf(record)
  const revision = candidate?.revision ?? committed?.revision
  const moved = movedSince(record, seen, audit)
  if (moved !== undefined) return moved
  if (!isIn(record, 'rolling') || revision === undefined) {
    const state = valueOf(record)
    const message = `group ${group} is ${typeof state === 'string' ? state : 'rolling'}: it has no rollout to ${action}`
    return refuse('KONOR_ENGINE_NOT_POSSIBLE', message, { group, state }, audit)
  }
  const otherWave =
    wave !== undefined && position.foldVersion >= SINCE.promotionNamesWave
      ? refuseOtherWave(view, { group, revision, wave }, audit)
      : undefined
  if (otherWave !== undefined) return otherWave
  const whenAccepted = remember(view, input, position, holder === null ? {} : { job: holder })
  const run = policyRunAddress(group, revision)
  if (
    action === 'abort' &&
    position.foldVersion >= SINCE.abortOverridesPolicy &&
    !givesUp(view.get(run), at)
  ) {
    const undo = tell(groupAddress(group), { type: 'UNDO', reason: 'aborted' })
    return { audit, reply: null, instructions: [undo], whenAccepted }
  }
  return {
    audit,
    instructions: [tell(run, { type: action.toUpperCase(), expectsReply: true })],
    whenAccepted,
  }
}

/** Two people who both promote the same wave must not release two waves. */
function refuseOtherWave(
  view: StateView,
  { group, revision, wave }: { readonly group: string; readonly revision: number; readonly wave: number },
  audit: Audit,
): Routed | undefined {
  const found = contextAt(view, rolloutAddress(group, revision))?.cohort?.wave ?? null
  if (found === wave) return undefined
  const where = found === null ? 'has not started a wave' : `is at wave ${found}`
  const message = `cannot promote wave ${wave}: the rollout of group ${group} ${where}`
  return refuse('KONOR_ENGINE_NOT_POSSIBLE', message, { group, expected: wave, found }, audit)
}

/** Whether an abort would end the policy, with taking the candidate back as the first thing that it asks for. */
function givesUp(run: ActorRecord | undefined, at: Stamp): boolean {
  if (run === undefined) return false
  try {
    const { snapshot, instructions } = run.machine.step(run.snapshot, { type: 'ABORT' }, at)
    return (
      snapshot.status === 'done' && instructions.find(one => one.do === 'tell')?.event.type === 'ROLL_BACK'
    )
  } catch {
    // Its machine goes round without an end there.
    return false
  }
}

/** Somebody decides about the revision that they saw: about another one they may decide otherwise. */
function movedSince(
  record: ActorRecord<'group'>,
  seen: number | undefined,
  audit: Audit,
): Routed | undefined {
  const { name, candidate, committed } = contextOf(record)
  const found = candidate?.revision ?? committed?.revision ?? 0
  if (seen === undefined || seen === found) return undefined
  const message = `group ${name} is now at revision ${found}, not ${seen}: review it and try again`
  return refuse('KONOR_ENGINE_VERSION_MOVED', message, { group: name, expected: seen, found }, audit)
}

/** A rollback is accepted and begun in one record; it waits for no lock, since it may undo what holds it. */
export const rollbackRoute: Route = (view, input, _, position) => {
  const { job, group, to, seen } = input.body as unknown as {
    job: JobInput
    group: string
    to: number | null
    seen?: number
  }
  const audit: Audit = {
    action: 'rollout.rollback',
    resource: groupAddress(group),
    detail: { job: job.id, to },
  }
  const settled = settledBefore(view, input, position)
  if (settled !== undefined) return settled
  const record = view.get(groupAddress(group))
  if (record === undefined || isDone(record)) return notFound('group', group, audit)
  const moved = movedSince(record, seen, audit)
  if (moved !== undefined) return moved
  const target = rollbackTarget(contextOf(record), to)
  const isRolling = isIn(record, 'rolling')
  if (to !== null && target === undefined) return notFound(`revision of ${group}`, String(to), audit)
  if (!isRolling && target === undefined) {
    const message = `group ${group} has no earlier revision to roll back to`
    return refuse('KONOR_ENGINE_NOT_POSSIBLE', message, { group }, audit)
  }
  // The way back is open however much is under way: only older records were refused for that.
  const full = position.foldVersion < SINCE.rollbackAlwaysFits ? tooMany(view, audit) : undefined
  if (full !== undefined) return full
  const restore = to === null || target === undefined ? null : contentOf(target)
  return {
    audit,
    reply: { job: job.id },
    instructions: [
      ...remember(view, input, position, { job: job.id }),
      ...acceptJob(view, { ...job, restore }),
    ],
  }
}

function contentOf({
  revision,
  digest,
  sizeBytes,
  sets,
  pins,
  adopted,
}: NonNullable<GroupContext['committed']>): CborValue {
  return { revision, digest, sizeBytes, sets, pins, ...(adopted && { adopted }) } as unknown as CborValue
}

export const cancelRoute: Route = (view, input, _, position) => {
  const { job, mode } = input.body as { job: string; mode: string }
  const audit: Audit = { action: 'job.cancel', resource: jobAddress(job), detail: { mode } }
  const settled = settledBefore(view, input, position)
  if (settled !== undefined) return settled
  if (view.get(jobAddress(job)) === undefined) return notFound('job', job, audit)
  return {
    audit,
    instructions: [tell(jobAddress(job), { type: 'CANCEL', mode, expectsReply: true })],
    whenAccepted: remember(view, input, position, { job }),
  }
}
