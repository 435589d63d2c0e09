import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import {
  ACCUSERS_MAX,
  type AckMessage,
  DIGEST_BUCKETS,
  EVENT_BYTES_MAX,
  EVENT_NAME_LENGTH_MAX,
  HEARTBEAT_BYTES_MAX,
  type MemberId,
  type Message,
  type MessageKind,
  RECORD_STATE_RANKS,
  type RecordState,
  SYNC_RECORDS_MAX,
  type Update,
} from '../core/messages.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { BodyReader } from './body-reader.ts'
import { memberIdOf, PROOF_BYTES, PUBLIC_KEY_BYTES } from './member-identity.ts'

/** Maximum updates per datagram. The shortest takes 21 bytes, so no valid datagram reaches this limit. */
const UPDATES_MAX = 64
const ERROR_CODE_LENGTH_MAX = 64

/** Returns the fields of a message after kind and sender, in wire order. */
export function fieldsOf(message: Message): readonly CborValue[] {
  switch (message.kind) {
    case 'ping': {
      const { heartbeat = null, localHealth, seq, updates } = message
      return [seq, localHealth, updatesToCbor(updates), heartbeat]
    }
    case 'ack': {
      const { subject } = message
      const about =
        subject === undefined ? null : [Buffer.from(subject.id, 'hex'), subject.epoch, subject.incarnation]
      const tail = [updatesToCbor(message.updates), message.heartbeat ?? null]
      return [message.seq, about, message.viewHash, message.loopLagMs, ...tail]
    }
    case 'ping-request':
      return [message.seq, Buffer.from(message.targetId, 'hex'), updatesToCbor(message.updates)]
    case 'nack':
      return [message.seq]
    case 'gossip':
      return [updatesToCbor(message.updates)]
    case 'digest':
      return [message.viewHash, message.buckets]
    case 'sync':
      return [message.buckets, updatesToCbor(message.records), message.wantsAnswer]
    case 'join':
      return [updateToCbor(message.record)]
    case 'welcome':
      return [updatesToCbor(message.records)]
    case 'event':
      return [message.lamport, Buffer.from(message.author, 'hex'), message.name, message.payload]
    case 'error':
      return [message.code]
  }
}

/** Reads a message of this kind from its fields. Throws `KONOR_GOSSIP_MALFORMED`. */
export function readFields(kind: MessageKind, reader: BodyReader): Message {
  switch (kind) {
    case 'ping':
      return readPing(reader)
    case 'ack':
      return readAck(reader)
    case 'ping-request':
      return {
        kind,
        seq: reader.uint('seq'),
        targetId: reader.id('targetId'),
        updates: readUpdates(reader),
      }
    case 'nack':
      return { kind, seq: reader.uint('seq') }
    case 'gossip':
      return { kind, updates: readUpdates(reader) }
    case 'digest':
      return { kind, viewHash: reader.hash32('viewHash'), buckets: readHashes(reader) }
    case 'sync':
      return {
        kind,
        buckets: readBuckets(reader),
        records: readUpdates(reader, SYNC_RECORDS_MAX),
        wantsAnswer: reader.flag('wantsAnswer'),
      }
    case 'join':
      return { kind, record: updateFromCbor(reader.value()) }
    case 'welcome':
      return { kind, records: readUpdates(reader, SYNC_RECORDS_MAX) }
    case 'event':
      return {
        kind,
        lamport: reader.uint('lamport'),
        author: reader.id('author'),
        name: reader.text('name', EVENT_NAME_LENGTH_MAX),
        payload: reader.bytes('payload', 0, EVENT_BYTES_MAX),
      }
    case 'error':
      return { kind, code: reader.text('code', ERROR_CODE_LENGTH_MAX) }
  }
}

function readPing(reader: BodyReader): Message {
  return {
    kind: 'ping',
    seq: reader.uint('seq'),
    localHealth: reader.uint('localHealth'),
    updates: readUpdates(reader),
    ...readHeartbeat(reader),
  }
}

function readAck(reader: BodyReader): Message {
  const seq = reader.uint('seq')
  const subject = reader.optional(() => readSubject(reader.value()))
  return {
    kind: 'ack',
    seq,
    ...(subject === undefined ? {} : { subject }),
    viewHash: reader.hash32('viewHash'),
    loopLagMs: reader.uint('loopLagMs'),
    updates: readUpdates(reader),
    ...readHeartbeat(reader),
  }
}

function readHeartbeat(reader: BodyReader): { readonly heartbeat?: Uint8Array } {
  const heartbeat = reader.optional(() => reader.bytes('heartbeat', 0, HEARTBEAT_BYTES_MAX))
  return heartbeat === undefined ? {} : { heartbeat }
}

function readUpdates(reader: BodyReader, countMax = UPDATES_MAX): Update[] {
  return reader.list('updates', countMax, updateFromCbor)
}

function readSubject(value: CborValue): NonNullable<AckMessage['subject']> {
  const reader = new BodyReader(value, 'subject')
  const subject = reader.speaker()
  reader.end()
  return subject
}

function readBuckets(reader: BodyReader): number[] {
  return reader.list('buckets', DIGEST_BUCKETS, value =>
    new BodyReader([value], 'bucket').uint('index', DIGEST_BUCKETS - 1),
  )
}

function readHashes(reader: BodyReader): number[] {
  return reader.list('buckets', DIGEST_BUCKETS, value => new BodyReader([value], 'bucket').hash32('hash'))
}

function updatesToCbor(updates: readonly Update[]): CborValue {
  return updates.map(updateToCbor)
}

const META_HASH_BYTES_MAX = 16
const STATES: readonly RecordState[] = (Object.keys(RECORD_STATE_RANKS) as RecordState[]).toSorted(
  (a, b) => RECORD_STATE_RANKS[a] - RECORD_STATE_RANKS[b],
)

/**
 * Encodes `[state, id?, epoch, incarnation, …]`, followed by the accusers (`suspect`, `dead`), the address, metadata
 * hash and proof (`alive`), or the proof (`left`). Absent fields are null. The ID is null if there is a proof, because
 * it derives from the proof's key.
 */
function updateToCbor(update: Update): CborValue {
  const { accusers = [], address = null, epoch, id, incarnation, metaHash, signature = null, state } = update
  const name = signature === null ? Buffer.from(id, 'hex') : null
  const head: readonly CborValue[] = [RECORD_STATE_RANKS[state], name, epoch, incarnation]
  if (state === 'left') return [...head, signature]
  if (state === 'alive')
    return [...head, address, metaHash === undefined ? null : Buffer.from(metaHash, 'hex'), signature]
  return [...head, accusers.map(accuser => Buffer.from(accuser, 'hex'))]
}

/** Decodes one update without verifying its signature. Throws `KONOR_GOSSIP_MALFORMED`. */
function updateFromCbor(value: CborValue): Update {
  const reader = new BodyReader(value, 'update')
  const state = STATES[reader.uint('state', STATES.length - 1)] ?? 'alive'
  const id = reader.optional(() => reader.id('id'))
  const version = { epoch: reader.uint('epoch'), incarnation: reader.uint('incarnation') }
  if (state === 'suspect' || state === 'dead') {
    const accusers = reader.list('accusers', ACCUSERS_MAX, accuserOf)
    reader.end()
    return { state, id: subjectOf(id, undefined), ...version, accusers }
  }
  const address = state === 'left' ? undefined : reader.optional(() => reader.address('address'))
  const metaHash =
    state === 'left' ? undefined : reader.optional(() => reader.hex('metaHash', 1, META_HASH_BYTES_MAX))
  const signature = reader.optional(() => reader.bytes('proof', PROOF_BYTES, PROOF_BYTES))
  reader.end()
  return {
    state,
    id: subjectOf(id, signature),
    ...version,
    ...(address === undefined ? {} : { address }),
    ...(metaHash === undefined ? {} : { metaHash }),
    ...(signature === undefined ? {} : { signature }),
  }
}

/** Returns an update's subject, which is identified by either its ID or its proof's key, never both. */
function subjectOf(id: MemberId | undefined, proof: Uint8Array | undefined): MemberId {
  if (id !== undefined && proof === undefined) return id
  if (id === undefined && proof !== undefined) return memberIdOf(proof.subarray(0, PUBLIC_KEY_BYTES))
  throw new KonorError('KONOR_GOSSIP_MALFORMED', 'gossip body: update should have an id or a proof')
}

function accuserOf(value: CborValue): string {
  return new BodyReader([value], 'accuser').id('id')
}
