import type { UserContext } from '../../../../actors/user/statechart.ts'
import { userAddress } from '../../../../actors/domain/addresses.ts'
import { SINCE } from '../../../../actors/domain/fold-version.ts'
import { type Instruction, spawn, send } from '../../../../actors/domain/instruction.ts'
import { currentRecord, resolveUser } from '../../governance/user.ts'
import { type ActorRecord, contextOf, isInState } from '../../kernel/actor-record.ts'
import type { Audit, CommandHandler } from '../../kernel/input.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { refuse } from './refusals.ts'

/** Maximum number of known users. Inactive users are evicted to make room, and expire after a while. */
const PEOPLE_MAX = 20_000

/** `renews` means that only the issue time is new. */
export type RecordUserBody = UserContext & { readonly renews?: boolean }

/**
 * Records a user whose token passed signature, issuer, audience and time validation. Ignores a token older than the
 * last one, because two valid tokens would otherwise grant and revoke permissions alternately.
 */
export const recordUserCommand: CommandHandler<RecordUserBody> = (view, input, _, { foldVersion }) => {
  const { name: called, renews, ...claims } = input.body
  const { subject, fits, issuedAtMs } = claims
  const { name, record } = resolveUser(view, { name: called, ...(subject === undefined ? {} : { subject }) })
  const known = record && contextOf(record)
  const hadName = known?.name ?? name
  // Two concurrent requests may both report the same update.
  const isKnown =
    known?.fits.join('\n') === fits.join('\n') &&
    renews !== true &&
    hadName === name &&
    (subject === undefined || known.subject === subject)
  const isLockedAndRenamed = record !== undefined && isInState(record, 'locked') && hadName !== name
  if (known !== undefined && (isKnown || isLockedAndRenamed || known.issuedAtMs > issuedAtMs))
    return { reply: null, instructions: [] }
  const address = userAddress(name)
  const before = hadName === name ? {} : { before: hadName }
  const audit: Audit = { action: 'person.meet', resource: address, detail: { fits: [...fits], ...before } }
  const renamed = hadName === name ? [] : [send(userAddress(hadName), { type: 'RENAMED', now: name })]
  if (view.get(address) !== undefined)
    return { audit, reply: null, instructions: [...renamed, send(address, { type: 'MET', ...claims })] }
  const room = makeRoomForUser(view, foldVersion)
  if (room === undefined) return refuseUserLimit(audit)
  return { audit, reply: null, instructions: [...room, ...renamed, spawn(address, { name, ...claims })] }
}

/**
 * Locks a user out, including all of their API keys and browser sessions. Also works for a name that has never signed
 * in.
 */
export const revokeUserCommand: CommandHandler<{ readonly name: string }> = (
  view,
  input,
  _,
  { foldVersion },
) => {
  const { name } = input.body
  const record = currentRecord(view, name)
  const address = record?.address ?? userAddress(name)
  const audit: Audit = { action: 'person.revoke', resource: address, detail: {} }
  const lock = send(address, { type: 'LOCK', by: input.by })
  if (record !== undefined) return { audit, reply: null, instructions: [lock] }
  const room = makeRoomForUser(view, foldVersion)
  if (room === undefined) return refuseUserLimit(audit)
  const placeholder = spawn(address, { name, fits: [], issuedAtMs: 0 })
  return { audit, reply: null, instructions: [...room, placeholder, lock] }
}

export const allowUserCommand: CommandHandler<{ readonly name: string }> = (view, input) => {
  const { name } = input.body
  const address = currentRecord(view, name)?.address ?? userAddress(name)
  const audit: Audit = { action: 'person.allow', resource: address, detail: {} }
  return { audit, instructions: [send(address, { type: 'ALLOW', expectsReply: true })] }
}

/** Returns the instructions that make room for one more user, or undefined if no user is idle. */
function makeRoomForUser(view: StateView, foldVersion: number): readonly Instruction[] | undefined {
  if (view.count('person') - view.ended('person').length < PEOPLE_MAX) return []
  if (foldVersion < SINCE.idleUsersEvicted) return undefined
  const isIdle = (one: ActorRecord<'person'>): boolean =>
    !isInState(one, 'locked') && (isInState(one, 'renamed') || contextOf(one).fits.length === 0)
  const [oldest] = view
    .list('person')
    .filter(isIdle)
    .sort((a, b) => a.changedSeq - b.changedSeq)
  return oldest && [{ do: 'stop', address: oldest.address }]
}

function refuseUserLimit(audit: Audit) {
  const message = `the limit of ${PEOPLE_MAX} users is reached: inactive users are removed after 90 days`
  return refuse('KONOR_ENGINE_QUEUE_FULL', message, { bound: 'PEOPLE_MAX', max: PEOPLE_MAX }, audit)
}
