import { gossipRound, sendRecordToSubject, sendDatagram } from './send.ts'
import { healPartitions, pingOnce, startProbe, superviseProbe } from './run-probe.ts'
import { contactSeeds } from './join.ts'
import { announceSelf, finishLeaveIfDone } from './own-record.ts'
import { toView } from './member-record.ts'
import { isRunning, type MemberState } from './member-state.ts'
import { scheduleSyncAfterBulkJoin, sendScheduledDigest } from './synchronise.ts'
import { becomeDead } from './transitions.ts'
import { delayProbe, probeDueMs } from './probe.ts'

/** Runs the work that is due. Timeouts expire only here. */
export function tick(state: MemberState, loopLagMs: number): void {
  const { nowMs, schedule } = state
  const lagMs = Math.max(loopLagMs, nowMs - Math.min(state.owedTickMs, state.nextWakeMs))
  state.owedTickMs = Infinity
  state.loopLagMs = Math.max(0, lagMs)
  guardAgainstStall(state, lagMs)
  sendNacks(state)
  if (isRunning(state)) {
    if (schedule.joinAtMs <= nowMs) contactSeeds(state)
    superviseProbe(state)
    expireSuspicions(state)
    verifyCandidates(state)
    if (schedule.probeAtMs <= nowMs) startProbe(state)
    if (schedule.digestAtMs <= nowMs) sendScheduledDigest(state)
    if (schedule.healAtMs <= nowMs) healPartitions(state)
    announceReturns(state)
  }
  if (schedule.forwardAtMs <= nowMs) {
    schedule.forwardAtMs = Infinity
    // At most one early round per gossip interval, so that bursts are batched into few datagrams.
    schedule.nextForwardMs = nowMs + state.config.gossipIntervalMs
    gossipRound(state, true)
  }
  if (schedule.gossipAtMs <= nowMs) {
    alignGossip(state)
    gossipRound(state, false)
  }
  if (schedule.reapAtMs <= nowMs) reap(state)
}

function expireSuspicions(state: MemberState): void {
  const { nowMs, suspicions, table } = state
  if (nowMs < state.mutedUntilMs) return
  for (const [id, suspicion] of suspicions.due(nowMs)) {
    const record = table.get(id)
    if (record?.status !== 'suspect') {
      suspicions.stop(id)
    } else if (suspicion.lastSeenAtMs !== undefined && !suspicion.hasUsedGrace) {
      // The suspect has sent a message since, so it is alive and has missed the accusation.
      suspicion.hasUsedGrace = true
      suspicion.restart(nowMs)
      suspicions.touch()
      sendRecordToSubject(state, id, record.address)
    } else becomeDead(state, record, record, record.accusers)
  }
}

function sendNacks(state: MemberState): void {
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
    // A former member stays dead at the claimed version. An unknown one is dropped.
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

/** Runs after every input. Schedules early rounds and comparisons, and completes a graceful leave. */
export function settle(state: MemberState): void {
  const { config, nowMs, queue, random, schedule } = state
  if (config.earlyForwardMs > 0 && schedule.forwardAtMs === Infinity && queue.hasUnsent)
    schedule.forwardAtMs = Math.max(nowMs, schedule.nextForwardMs) + random.fraction() * config.earlyForwardMs
  scheduleSyncAfterBulkJoin(state)
  finishLeaveIfDone(state)
}

/** Returns the time of the next tick. It is never in the past, so that lateness measures only the runtime's lag. */
export function nextWakeMs(state: MemberState): number {
  const { helping, nowMs, schedule } = state
  if (state.self.phase === 'left') return Infinity
  let wakeMs = Math.min(schedule.forwardAtMs, schedule.reapAtMs, helping.nextMs)
  if (hasGossip(state)) wakeMs = Math.min(wakeMs, schedule.gossipAtMs)
  if (isRunning(state)) wakeMs = Math.min(wakeMs, runningWakeMs(state))
  else if (schedule.departAtMs > nowMs) wakeMs = Math.min(wakeMs, schedule.departAtMs)
  return Math.max(nowMs, wakeMs)
}

/**
 * Runs before every input. An idle member does not wake for its gossip rounds, so this skips the ones that it missed.
 * A round with something to send stays due until the next tick.
 */
export function skipIdleRounds(state: MemberState): void {
  if (!hasGossip(state)) alignGossip(state)
}

function hasGossip({ log, queue }: MemberState): boolean {
  return queue.size > 0 || log.hasWaiting
}

/** Moves the next gossip round into the future, and keeps its phase. */
function alignGossip({ config, nowMs, schedule }: MemberState): void {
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

/** Tick lag that is ignored, as a fraction of the direct timeout. */
const TOLERATED_LAG = 0.5
/** Lag from which a pause is a stall instead of a hiccup, as a fraction of the period. */
const STALL_LAG = 0.5
/** After a hiccup, accusations are suppressed for this multiple of its length. */
const STALL_MUTE_FACTOR = 2

/**
 * Handles a local pause, during which responses may have been missed. Timeouts exclude the pause, and accusations are
 * suppressed for a while (see restatedev/restate#5156 for the alternative).
 *
 * A machine with shared CPUs is 100 ms late many times a minute. If each delay suppressed a whole period, the member
 * would never detect a failure. A hiccup therefore only delays in proportion to its length. A stall also cancels the
 * open probe, worsens local health and suppresses accusations for a full period.
 */
function guardAgainstStall(state: MemberState, lagMs: number): void {
  const { config, nowMs, roundTrip } = state
  if (lagMs <= TOLERATED_LAG * roundTrip.directTimeoutMs) return
  state.suspicions.shiftAll(lagMs, nowMs)
  if (lagMs < STALL_LAG * config.probeIntervalMs) {
    muteAccusations(state, STALL_MUTE_FACTOR * lagMs)
    if (state.probe !== undefined) delayProbe(state.probe, lagMs, state.mutedUntilMs)
    return
  }
  state.probe = undefined
  state.helping.clear()
  state.awareness.adjust(Math.ceil(lagMs / config.probeIntervalMs))
  muteAccusations(state, config.probeIntervalMs)
  state.schedule.probeAtMs = Math.max(state.schedule.probeAtMs, nowMs)
  state.events.push({ type: 'SELF_STALLED', lagMs })
}

function muteAccusations(state: MemberState, forMs: number): void {
  state.mutedUntilMs = Math.max(state.mutedUntilMs, state.nowMs + forMs)
}

/**
 * Recovers from a suspend of unknown length. The whole view is stale, and others may have declared this member dead.
 */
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

/** Interval between scans of the table. */
const REAP_INTERVAL_MS = 60_000
/** How long an accusation of an unknown member is retained. */
const CANDIDATE_MS = 60_000

/** Removes expired tombstones of every kind, and candidates that were never verified. */
function reap(state: MemberState): void {
  const { config, nowMs, schedule, table } = state
  schedule.reapAtMs = nowMs + Math.min(REAP_INTERVAL_MS, config.tombstoneMs)
  for (const record of table.changes()) {
    if (record.status === 'alive' || record.status === 'suspect') continue
    // A former member that is now a candidate keeps the full tombstone time, even after a long pause.
    const isUnverified = record.status === 'candidate' && !record.joined
    const keptMs = isUnverified ? CANDIDATE_MS : config.tombstoneMs
    if (nowMs - record.sinceMs < keptMs) continue
    table.delete(record.id)
    state.queue.drop(record.id)
    state.candidates.remove(record.id)
    state.damper.forget(record.id)
    if (record.joined) state.events.push({ type: 'MEMBER_REAPED', id: record.id })
  }
}
