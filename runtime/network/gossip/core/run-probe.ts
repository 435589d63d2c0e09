import { compareMemberVersions, isLive, type MemberRecord } from './member-record.ts'
import type { MemberState } from './member-state.ts'
import type { MemberId } from './messages.ts'
import { pickMembers, sendDatagram, sendWithUpdates } from './send.ts'
import { isExhausted, type Probe } from './probe.ts'
import { becomeSuspect, confirmSuspect } from './transitions.ts'

/** Starts this period's probe, unless the previous one is still open. */
export function startProbe(state: MemberState): void {
  const { awareness, config, nowMs, roundTrip, schedule, self } = state
  const periodMs = config.probeIntervalMs * awareness.factor
  schedule.probeAtMs = nowMs + periodMs
  if (state.probe !== undefined) return
  const target = nextTarget(state)
  if (target === undefined) return
  const { id: targetId, epoch: targetEpoch, incarnation: targetIncarnation, address } = target
  const failAtMs = nowMs + config.probeTail * periodMs
  const directMs = roundTrip.directTimeoutMs * awareness.factor
  state.probe = {
    seq: state.nextSeq++,
    targetId,
    targetEpoch,
    targetIncarnation,
    address,
    startedAtMs: nowMs,
    escalateAtMs: Math.min(failAtMs, nowMs + directMs),
    failAtMs,
    heldUntilMs: -Infinity,
    phase: 'direct',
    helpersAsked: 0,
    nacks: 0,
    streamFailed: false,
  }
  sendWithUpdates(state, address, targetId, {
    kind: 'ping',
    seq: state.probe.seq,
    localHealth: awareness.score,
    updates: [],
    ...(self.heartbeat === undefined ? {} : { heartbeat: self.heartbeat }),
  })
}

/** After a direct timeout, starts indirect probes and a stream probe in parallel. */
export function escalateProbe(state: MemberState, probe: Probe): void {
  if (probe.phase === 'escalated') return
  probe.phase = 'escalated'
  const { config, nowMs, roundTrip, awareness } = state
  // Give the helpers enough time, even if the escalation is late.
  const helpMs = 2 * roundTrip.directTimeoutMs * awareness.factor
  probe.failAtMs = Math.max(probe.failAtMs, nowMs + Math.min(helpMs, config.probeIntervalMs / 2))
  const helpers = pickMembers(
    state,
    config.helpers,
    ({ id, status }) => status === 'alive' && id !== probe.targetId,
  )
  probe.helpersAsked = helpers.length
  for (const helper of helpers) {
    sendWithUpdates(state, helper.address, helper.id, {
      kind: 'ping-request',
      seq: probe.seq,
      targetId: probe.targetId,
      updates: [],
    })
  }
  state.outputs.push({
    kind: 'stream-probe',
    to: probe.address,
    seq: probe.seq,
    targetId: probe.targetId,
    timeoutMs: probe.failAtMs - nowMs,
  })
}

export function succeedProbe(
  state: MemberState,
  probe: Probe,
  reached: 'directly' | 'through-helper' | 'by-stream',
): void {
  state.probe = undefined
  const roundTripMs = state.nowMs - probe.startedAtMs
  if (reached === 'directly') state.roundTrip.sample(roundTripMs)
  // Success only by stream means that datagrams are being lost, so local health does not improve.
  if (reached !== 'by-stream') state.awareness.adjust(-1)
  const id = probe.targetId
  state.events.push({
    type: 'PROBE_ENDED',
    id,
    reached,
    ...(reached === 'directly' ? { roundTripMs } : {}),
  })
}

/** Fails a probe that got no response on any path. Missing nacks indicate that the fault may be local. */
function failProbe(state: MemberState, probe: Probe): void {
  state.probe = undefined
  state.awareness.adjust(probe.helpersAsked > 0 ? Math.max(0, probe.helpersAsked - probe.nacks) : 1)
  state.events.push({ type: 'PROBE_ENDED', id: probe.targetId })
  if (state.nowMs < state.mutedUntilMs) return
  const record = state.table.get(probe.targetId)
  if (record === undefined || !isLive(record)) return
  const probed = { epoch: probe.targetEpoch, incarnation: probe.targetIncarnation }
  // The target has advanced its version since the probe started.
  if (compareMemberVersions(record, probed) !== 0) return
  if (record.status === 'alive') becomeSuspect(state, record, probed, [state.self.id])
  else confirmSuspect(state, record, [state.self.id])
}

/** Escalates or fails the open probe when its deadline has passed. */
export function superviseProbe(state: MemberState): void {
  const { probe, nowMs } = state
  if (probe === undefined) return
  if (probe.phase === 'direct') {
    if (probe.escalateAtMs <= nowMs) escalateProbe(state, probe)
  } else if (probe.heldUntilMs <= nowMs && (isExhausted(probe) || probe.failAtMs <= nowMs)) {
    failProbe(state, probe)
  }
}

/** Pings a candidate or a dead member outside the probe cycle. */
export function pingOnce(state: MemberState, record: MemberRecord): void {
  sendWithUpdates(state, record.address, record.id, {
    kind: 'ping',
    seq: state.nextSeq++,
    localHealth: state.awareness.score,
    updates: [],
  })
}

/** Pings an address, whichever member has it. */
function pingAddress(state: MemberState, to: string): void {
  const { score: localHealth } = state.awareness
  sendDatagram(state, to, { kind: 'ping', seq: state.nextSeq++, localHealth, updates: [] })
}

function nextTarget(state: MemberState): MemberRecord | undefined {
  const wanted = takeSuspectToConfirm(state)
  if (wanted !== undefined) return wanted
  const { table, order, self } = state
  // Allow two passes, because the rest of this one may contain only this member and dead ones.
  for (let tried = 0; tried < 2 * table.slots + 1; tried++) {
    const record = table.at(order.next(table.slots))
    if (record !== undefined && record.id !== self.id && isLive(record)) return record
  }
  return undefined
}

/** Returns the suspect that this member was chosen to confirm, if it is still a suspect. */
function takeSuspectToConfirm(state: MemberState): MemberRecord | undefined {
  const id: MemberId | undefined = state.probeNext
  state.probeNext = undefined
  const record = id === undefined ? undefined : state.table.get(id)
  return record?.status === 'suspect' ? record : undefined
}

/** Expected number of members in the cluster that attempt healing per interval. */
const HEALERS = 3

/**
 * Heals partitions by occasionally pinging a dead member, or a seed address that no live member has. A member that
 * responds learns of the accusation and refutes it, and the views are then compared.
 */
export function healPartitions(state: MemberState): void {
  const { config, nowMs, random, schedule, seeds, self, table } = state
  schedule.healAtMs = nowMs + config.healIntervalMs
  if (random.fraction() >= HEALERS / table.live) return
  const dead = []
  const livingAddresses = new Set([self.address])
  for (const record of table.records()) {
    if (record.status === 'dead' && record.address !== '') dead.push(record)
    else if (isLive(record)) livingAddresses.add(record.address)
  }
  const lost = [...dead, ...seeds.filter(seed => !livingAddresses.has(seed))]
  const choice = lost[Math.floor(random.fraction() * lost.length)]
  if (choice === undefined) return
  if (typeof choice === 'string') pingAddress(state, choice)
  else pingOnce(state, choice)
}
