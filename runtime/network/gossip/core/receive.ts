import { applyUpdate } from './apply-update.ts'
import { compareMemberVersions, endsEpoch, isImplausiblyAhead, isLive } from './member-record.ts'
import { isRunning, type MemberState } from './member-state.ts'
import { answerJoin, applyWelcome } from './join.ts'
import type { AckMessage, Message, PingMessage, PingRequestMessage, Sender, Update } from './messages.ts'
import { escalateProbe, succeedProbe } from './run-probe.ts'
import { sendRecordToSubject, sendDatagram, sendWithUpdates } from './send.ts'
import { answerDigest, applySync, trackViewMismatch, sendDigest } from './synchronise.ts'
import { becomeAlive, becomeSuspect, reportConflict } from './transitions.ts'

/** Handles one message. Deadlines are checked only on ticks, never here. */
export function receive(state: MemberState, from: Sender, message: Message): void {
  if (from.id === state.self.id) return observeSender(state, from, true)
  if (message.kind !== 'join') observeSender(state, from, message.kind === 'ping')
  switch (message.kind) {
    case 'ping':
      return receivePing(state, from, message)
    case 'ack':
      return receiveAck(state, from, message)
    case 'ping-request':
      return receivePingRequest(state, from, message)
    case 'nack':
      if (state.probe?.seq === message.seq) state.probe.nacks++
      return
    case 'gossip':
      return applyPiggybacked(state, from, message.updates)
    case 'digest':
      return answerDigest(state, from, message)
    case 'sync':
      return applySync(state, from, message)
    case 'join':
      return answerJoin(state, from, message)
    case 'welcome':
      return applyWelcome(state, from, message)
    case 'event': {
      const { author, lamport, name, payload } = message
      if (state.log.admit(message))
        state.events.push({ type: 'EVENT_RECEIVED', author, lamport, name, payload })
      return
    }
    case 'error':
      return
  }
}

function receivePing(state: MemberState, from: Sender, message: PingMessage): void {
  applyPiggybacked(state, from, message.updates)
  recordHeartbeat(state, from, message)
  const { heartbeat } = state.self
  sendWithUpdates(state, from.address, from.id, {
    kind: 'ack',
    seq: message.seq,
    viewHash: state.table.viewHash,
    loopLagMs: Math.round(state.loopLagMs),
    updates: [],
    ...(heartbeat === undefined ? {} : { heartbeat }),
  })
}

function receiveAck(state: MemberState, from: Sender, message: AckMessage): void {
  applyPiggybacked(state, from, message.updates)
  trackViewMismatch(state, from, message)
  const { probe } = state
  if (probe?.seq === message.seq) {
    receiveProbeAck(state, from, message)
    return
  }
  recordHeartbeat(state, from, message)
  const helped = state.helping.take(message.seq)
  if (helped === undefined || helped.targetId !== from.id) return
  sendDatagram(state, helped.requester, {
    kind: 'ack',
    seq: helped.requesterSeq,
    subject: { id: from.id, epoch: from.epoch, incarnation: from.incarnation },
    viewHash: state.table.viewHash,
    loopLagMs: message.loopLagMs,
    updates: [],
  })
}

function receiveProbeAck(state: MemberState, from: Sender, message: AckMessage): void {
  const { probe } = state
  if (probe === undefined) return
  const answeredId = message.subject?.id ?? from.id
  if (answeredId !== probe.targetId) {
    if (message.subject !== undefined) return
    // Another member has the target's address, so waiting for a direct ack is pointless.
    reportConflict(state, probe.targetId, 'address-reused', probe.address)
    escalateProbe(state, probe)
    return
  }
  if (message.subject === undefined) recordHeartbeat(state, from, message, state.nowMs - probe.startedAtMs)
  const direct = message.subject === undefined
  succeedProbe(state, probe, direct ? 'directly' : 'through-helper')
}

/** Pings the target at the locally known address, so that a requester cannot direct traffic to arbitrary hosts. */
function receivePingRequest(state: MemberState, from: Sender, message: PingRequestMessage): void {
  applyPiggybacked(state, from, message.updates)
  const target = state.table.get(message.targetId)
  if (!isRunning(state) || target === undefined || !isLive(target)) return
  const { nowMs, roundTrip, config } = state
  const seq = state.nextSeq++
  const accepted = state.helping.add(seq, {
    requester: from.address,
    requesterSeq: message.seq,
    targetId: target.id,
    nackAtMs: nowMs + roundTrip.directTimeoutMs,
    expiresAtMs: nowMs + roundTrip.directTimeoutMs + config.probeIntervalMs,
    nacked: false,
  })
  if (!accepted) return
  sendWithUpdates(state, target.address, target.id, {
    kind: 'ping',
    seq,
    localHealth: state.awareness.score,
    updates: [],
  })
}

function applyPiggybacked(state: MemberState, from: Sender, updates: readonly Update[]): void {
  for (const update of updates) {
    const own = update.id === from.id && (update.state === 'alive' || update.state === 'left')
    applyUpdate(state, update, own ? 'subject' : 'gossip')
  }
}

function recordHeartbeat(
  state: MemberState,
  { id }: Sender,
  message: PingMessage | AckMessage,
  roundTripMs?: number,
): void {
  const { heartbeat } = message
  if (heartbeat === undefined) return
  state.events.push({
    type: 'HEARTBEAT_RECEIVED',
    id,
    heartbeat,
    ...(roundTripMs === undefined ? {} : { roundTripMs }),
    ...(message.kind === 'ack' ? { loopLagMs: message.loopLagMs } : {}),
  })
}

/**
 * Treats a message as first-hand proof that its sender is alive at the stated version. It does not clear a suspicion
 * of that version, because other members share it. The sender is notified instead, and refutes it for all of them.
 * @param answered whether a response follows that already carries the accusation.
 */
function observeSender(state: MemberState, from: Sender, answered: boolean): void {
  if (from.id === state.self.id) {
    if (from.address !== state.self.address || from.epoch !== state.self.epoch)
      reportConflict(state, from.id, 'own-id-in-use', from.address)
    return
  }
  const stored = state.table.get(from.id)
  if (stored !== undefined && endsEpoch(stored, from)) return
  const later = stored === undefined ? 1 : compareMemberVersions(from, stored)
  if (stored !== undefined && (later < 0 || (later === 0 && stored.status === 'dead'))) {
    // The sender does not know that it was superseded or declared dead.
    if (!answered) sendRecordToSubject(state, from.id, from.address)
    return
  }
  if (stored !== undefined && later === 0 && stored.status !== 'candidate') {
    if (from.address !== stored.address) reportConflict(state, from.id, 'address-differs', from.address)
    if (stored.status !== 'suspect') return
    const suspicion = state.suspicions.get(from.id)
    if (suspicion !== undefined) suspicion.lastSeenAtMs = state.nowMs
    if (!answered) sendRecordToSubject(state, from.id, from.address)
    return
  }
  if (stored?.joined === true && state.seal !== undefined && isImplausiblyAhead(from, stored))
    return requestSignedRecord(state, from)
  const { id, epoch, incarnation } = from
  const keepsAddress = stored !== undefined && stored.epoch === epoch && stored.address !== ''
  const address = keepsAddress ? stored.address : from.address
  const metaHash = stored?.metaHash
  becomeAlive(state, { id, epoch, incarnation, address, ...(metaHash === undefined ? {} : { metaHash }) })
  const joined = state.table.get(id)
  if (stored?.status === 'candidate' && later === 0 && stored.accusers.length > 0 && joined !== undefined) {
    becomeSuspect(state, joined, from, stored.accusers)
    if (!answered) sendRecordToSubject(state, id, from.address)
  }
}

/**
 * Any holder of the group key could forge a packet that claims a later epoch. The sender's signed record should be in
 * flight, and a view comparison recovers it if it was lost.
 */
function requestSignedRecord(state: MemberState, { id, address }: Sender): void {
  if (state.notices.mayRepeat(`prove/${id}`, state.nowMs, state.config.probeIntervalMs))
    sendDigest(state, address)
}
