import { applyUpdate } from './apply-update.ts'
import { announceSelf, ownUpdate } from './own-record.ts'
import { isLive } from './member-record.ts'
import type { MemberState } from './member-state.ts'
import type { JoinMessage, MemberAddress, Sender, WelcomeMessage } from './messages.ts'
import { sendRecordToSubject, sendDatagram } from './send.ts'
import { importRecords, shareableRecords } from './synchronise.ts'

/** Maximum seeds contacted. More than a few add nothing. */
export const SEEDS_MAX = 16
/** Minimum periods between two welcomes for the same member. */
const WELCOME_QUIET_PERIODS = 0.5

/** Contacts the seeds now, and once per period until one responds. */
export function startJoining(state: MemberState, seeds: readonly MemberAddress[]): void {
  state.seeds = [...new Set(seeds)].filter(seed => seed !== state.self.address).slice(0, SEEDS_MAX)
  announceSelf(state)
  contactSeeds(state)
}

export function contactSeeds(state: MemberState): void {
  const { config, nowMs, schedule, seeds } = state
  schedule.joinAtMs = seeds.length === 0 ? Infinity : nowMs + config.probeIntervalMs
  const message: JoinMessage = { kind: 'join', record: ownUpdate(state, 'alive') }
  for (const seed of seeds) sendDatagram(state, seed, message)
}

/** Sends the live members to a new or returning member, on a stream to the address in its own record. */
export function answerJoin(state: MemberState, from: Sender, { record }: JoinMessage): void {
  if (record.id !== from.id || record.state !== 'alive') return
  applyUpdate(state, record, 'subject')
  const joined = state.table.get(from.id)
  // It was declared dead before it joined, so it must first refute that with a higher incarnation.
  if (joined?.status === 'dead') return sendRecordToSubject(state, from.id, from.address)
  if (joined === undefined || !isLive(joined)) return
  const quietMs = WELCOME_QUIET_PERIODS * state.config.probeIntervalMs
  if (!state.notices.mayRepeat(`welcome/${from.id}`, state.nowMs, quietMs)) return
  const records = shareableRecords(state, isLive)
  state.outputs.push({ kind: 'stream', to: joined.address, message: { kind: 'welcome', records } })
}

export function applyWelcome(state: MemberState, from: Sender, { records }: WelcomeMessage): void {
  if (state.schedule.joinAtMs !== Infinity) {
    state.schedule.joinAtMs = Infinity
    state.events.push({ type: 'SELF_WELCOMED', by: from.id })
  }
  importRecords(state, records)
}
