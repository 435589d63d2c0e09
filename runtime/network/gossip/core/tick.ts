import { gossipRound, remind, sendDatagram } from './send.ts'
import { heal, pingOnce, startProbe, superviseProbe } from './run-probe.ts'
import { askSeeds } from './join.ts'
import { announceSelf, departIfDone } from './own-record.ts'
import { toView } from './member-record.ts'
import { isRunning, type MemberState } from './member-state.ts'
import { noticeCrowd, sendScheduledDigest } from './synchronise.ts'
import { becomeDead } from './transitions.ts'
import { delayProbe, probeDueMs } from './probe.ts'

/** Does what is due. The only place where silence becomes a fact. */
export function tick(state: MemberState, loopLagMs: number): void {
  const { nowMs, schedule } = state
  const lagMs = Math.max(loopLagMs, nowMs - Math.min(state.owedTickMs, state.nextWakeMs))
  state.owedTickMs = Infinity
  state.loopLagMs = Math.max(0, lagMs)
  if (state.queue.size === 0 && !state.log.hasWaiting) alignGossip(state)
  guardAgainstStall(state, lagMs)
  sayNacks(state)
  if (isRunning(state)) {
    if (schedule.joinAtMs <= nowMs) askSeeds(state)
    superviseProbe(state)
    judgeSuspects(state)
    verifyCandidates(state)
    if (schedule.probeAtMs <= nowMs) startProbe(state)
    if (schedule.digestAtMs <= nowMs) sendScheduledDigest(state)
    if (schedule.healAtMs <= nowMs) heal(state)
    announceReturns(state)
  }
  if (schedule.forwardAtMs <= nowMs) {
    schedule.forwardAtMs = Infinity
    // One in the time of a round: where news is dense it goes together, in few datagrams.
    schedule.nextForwardMs = nowMs + state.config.gossipIntervalMs
    gossipRound(state, true)
  }
  if (schedule.gossipAtMs <= nowMs) {
    alignGossip(state)
    gossipRound(state, false)
  }
  if (schedule.reapAtMs <= nowMs) reap(state)
}

function judgeSuspects(state: MemberState): void {
  const { nowMs, suspicions, table } = state
  if (nowMs < state.mutedUntilMs) return
  for (const [id, suspicion] of suspicions.due(nowMs)) {
    const record = table.get(id)
    if (record?.status !== 'suspect') {
      suspicions.stop(id)
    } else if (suspicion.heardAtMs !== undefined && !suspicion.graced) {
      // It spoke to us since, so it lives; that it did not object says that it did not hear us.
      suspicion.graced = true
      suspicion.restart(nowMs)
      suspicions.touch()
      remind(state, id, record.address)
    } else becomeDead(state, record, record, record.accusers)
  }
}

function sayNacks(state: MemberState): void {
  for (const { requester, requesterSeq } of state.helping.due(state.nowMs))
    sendDatagram(state, requester, { kind: 'nack', seq: requesterSeq })
}

function verifyCandidates(state: MemberState): void {
  const { candidates, nowMs, table } = state
  if (candidates.nextMs > nowMs) return
  const { ping, lost } = candidates.due(nowMs)
  for (const id of ping) {
    const record = table.get(id)
    if (record?.status === 'candidate') pingOnce(state, record)
    else candidates.remove(id)
  }
  for (const id of lost) {
    const record = table.get(id)
    if (record?.status !== 'candidate') continue
    // One that had been a member stays buried, at the life that was claimed for it; a stranger is forgotten.
    if (record.joined) table.set({ ...record, status: 'dead', sinceMs: nowMs })
    else table.delete(id)
  }
}

function announceReturns(state: MemberState): void {
  for (const id of state.damper.due(state.nowMs)) {
    const record = state.table.get(id)
    if (record?.status === 'alive') state.events.push({ type: 'MEMBER_ALIVE', member: toView(record) })
  }
}

/** After every input: what it left to do early, or that the farewell is over. */
export function settle(state: MemberState): void {
  const { config, nowMs, queue, random, schedule } = state
  if (config.earlyForwardMs > 0 && schedule.forwardAtMs === Infinity && queue.hasUnsent)
    schedule.forwardAtMs = Math.max(nowMs, schedule.nextForwardMs) + random.fraction() * config.earlyForwardMs
  noticeCrowd(state)
  departIfDone(state)
}

/** When the member wants its next tick; never in the past, so that lateness says something of the host alone. */
export function nextWakeMs(state: MemberState): number {
  const { helping, log, nowMs, queue, schedule } = state
  if (state.self.phase === 'left') return Infinity
  let wakeMs = Math.min(schedule.forwardAtMs, schedule.reapAtMs, helping.nextMs)
  if (queue.size > 0 || log.hasWaiting) {
    alignGossip(state)
    wakeMs = Math.min(wakeMs, schedule.gossipAtMs)
  }
  if (isRunning(state)) wakeMs = Math.min(wakeMs, runningWakeMs(state))
  else wakeMs = Math.min(wakeMs, schedule.departAtMs)
  return Math.max(nowMs, wakeMs)
}

/** Rounds keep their phase while there is nothing to tell, without waking anyone. */
export function alignGossip({ config, nowMs, schedule }: MemberState): void {
  if (schedule.gossipAtMs > nowMs) return
  const missed = Math.floor((nowMs - schedule.gossipAtMs) / config.gossipIntervalMs) + 1
  schedule.gossipAtMs += missed * config.gossipIntervalMs
}

function runningWakeMs({
  candidates,
  damper,
  mutedUntilMs,
  probe,
  schedule,
  suspicions,
}: MemberState): number {
  return Math.min(
    schedule.probeAtMs,
    schedule.digestAtMs,
    schedule.healAtMs,
    schedule.joinAtMs,
    probeDueMs(probe),
    Math.max(suspicions.nextMs, mutedUntilMs),
    candidates.nextMs,
    damper.nextMs,
  )
}

/** Fraction of the direct timeout by which a tick may be late before it says something of us. */
const TOLERATED_LAG = 0.5
/** Fraction of the period from which on standing still is more than a hiccup. */
const STALL_LAG = 0.5
/** After a hiccup nobody is accused for so many times its length. */
const HICCUP_MUTE = 2

/**
 * We stood still: a member that seems silent may have answered. Nothing that waits counts the time, and for a while
 * nobody is accused (restatedev/restate#5156 is what happens otherwise).
 *
 * How much follows from it is a matter of its length. A host that shares its processors is a tenth of a second late
 * many times a minute: if each time cost it a whole period, it would never accuse anybody, and the dead would be found
 * by others or not at all. So a hiccup only delays, by its own measure; a stall also voids the open probe, says
 * something of our health, and silences us for a full period.
 */
function guardAgainstStall(state: MemberState, lagMs: number): void {
  const { config, nowMs, roundTrip } = state
  if (lagMs <= TOLERATED_LAG * roundTrip.directTimeoutMs) return
  state.suspicions.shiftAll(lagMs, nowMs)
  if (lagMs < STALL_LAG * config.probeIntervalMs) {
    mute(state, HICCUP_MUTE * lagMs)
    if (state.probe !== undefined) delayProbe(state.probe, lagMs, state.mutedUntilMs)
    return
  }
  state.probe = undefined
  state.helping.clear()
  state.awareness.adjust(Math.ceil(lagMs / config.probeIntervalMs))
  mute(state, config.probeIntervalMs)
  state.schedule.probeAtMs = Math.max(state.schedule.probeAtMs, nowMs)
  state.events.push({ type: 'SELF_STALLED', lagMs })
}

function mute(state: MemberState, forMs: number): void {
  state.mutedUntilMs = Math.max(state.mutedUntilMs, state.nowMs + forMs)
}

/** The machine slept, nobody knows how long: nothing that we believe is fresh, and others may have buried us. */
export function wakeFromSuspend(state: MemberState): void {
  const { config, nowMs, schedule, self } = state
  state.probe = undefined
  state.helping.clear()
  state.suspicions.restartAll(nowMs)
  state.awareness.worst()
  state.mutedUntilMs = nowMs + config.probeIntervalMs
  schedule.probeAtMs = nowMs + config.probeIntervalMs
  schedule.digestAtMs = nowMs
  if (self.phase !== 'running') return
  self.incarnation++
  announceSelf(state)
}

/** How often the table is looked through. */
const REAP_INTERVAL_MS = 60_000
/** An accusation of a member that was never introduced is kept for this long. */
const CANDIDATE_MS = 60_000

/** Forgets tombstones whose time is over, of every kind, and strangers that never proved that they exist. */
function reap(state: MemberState): void {
  const { config, nowMs, schedule, table } = state
  schedule.reapAtMs = nowMs + Math.min(REAP_INTERVAL_MS, config.tombstoneMs)
  for (const record of table.changes()) {
    if (record.status === 'alive' || record.status === 'suspect') continue
    // A former member keeps its tombstone behind the life that is claimed for it, however long we stood still.
    const isStranger = record.status === 'candidate' && !record.joined
    const keptMs = isStranger ? CANDIDATE_MS : config.tombstoneMs
    if (nowMs - record.sinceMs < keptMs) continue
    table.delete(record.id)
    state.queue.drop(record.id)
    state.candidates.remove(record.id)
    state.damper.forget(record.id)
    if (record.joined) state.events.push({ type: 'MEMBER_REAPED', id: record.id })
  }
}
