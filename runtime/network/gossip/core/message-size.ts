// The core packs updates into datagrams by size, but has no encoder, because `wire/` imports `core/` and not the
// reverse. This file therefore sums the sizes, in the field order of `fieldsOf` in `wire/message-fields.ts`. A field
// added there must be added here, or `wire/packet-body.test.ts` fails.
//
// For example, a `nack` with `seq` 300 from a member at epoch 3 and incarnation 0 is `[kind, id, 3, 0, 300]`:
// 2 (array and kind) + 17 (id) + 1 (epoch) + 1 (incarnation) + 3 (seq) = 24, plus `DATAGRAM_OVERHEAD_BYTES`.

import { DATAGRAM_OVERHEAD_BYTES, type MemberId, type Message, type Update } from './messages.ts'

/** The header of an array of up to 23 fields, plus the kind field. */
const ENVELOPE_BYTES = 2
/** A 16-byte member ID and its header. */
const ID_BYTES = 17
const NULL_BYTES = 1
const FLAG_BYTES = 1
const INTEGER_BYTES_MAX = 9

/**
 * Returns the size of a message in an encrypted datagram, as a canonical CBOR (RFC 8949) array of its fields. It never
 * underestimates, and overestimates only for non-ASCII text. The runtime's encoder is tested against it.
 * @param life the sender's version, which each message carries. Default: the largest possible.
 */
export function messageSizeBytes(message: Message, version?: { epoch: number; incarnation: number }): number {
  const lifeBytes = version === undefined ? 2 * INTEGER_BYTES_MAX : versionSizeBytes(version)
  return DATAGRAM_OVERHEAD_BYTES + ENVELOPE_BYTES + ID_BYTES + lifeBytes + fieldsSizeBytes(message)
}

/**
 * Returns the size of one update in a list. A signature contains its member's key, so a signed update has a null `id`.
 * - suspect, dead: `[state, id, epoch, incarnation, accusers]`
 * - left: `[state, id, epoch, incarnation, signature?]`
 * - alive: `[state, id, epoch, incarnation, address?, metaHash?, signature?]`
 */
export function updateSizeBytes(update: Update): number {
  const { accusers, address, metaHash, signature, state } = update
  const idBytes = signature === undefined ? ID_BYTES : NULL_BYTES
  const commonBytes = ENVELOPE_BYTES + idBytes + versionSizeBytes(update)
  if (state === 'suspect' || state === 'dead') return commonBytes + idsBytes(accusers ?? [])
  const signatureBytes = optionalBytes(signature?.length)
  if (state === 'left') return commonBytes + signatureBytes
  const metaHashBytes = optionalBytes(metaHash === undefined ? undefined : metaHash.length / 2)
  const addressBytes = address === undefined ? NULL_BYTES : textBytes(address)
  return commonBytes + addressBytes + metaHashBytes + signatureBytes
}

function fieldsSizeBytes(message: Message): number {
  switch (message.kind) {
    case 'ping': {
      const { heartbeat, localHealth, seq, updates } = message
      return (
        uintBytes(seq) + uintBytes(localHealth) + updatesBytes(updates) + optionalBytes(heartbeat?.length)
      )
    }
    case 'ack': {
      const { heartbeat, loopLagMs, seq, subject, updates, viewHash } = message
      const subjectBytes = subject === undefined ? NULL_BYTES : 1 + ID_BYTES + versionSizeBytes(subject)
      const stateBytes = uintBytes(viewHash) + uintBytes(loopLagMs)
      return (
        uintBytes(seq) + subjectBytes + stateBytes + updatesBytes(updates) + optionalBytes(heartbeat?.length)
      )
    }
    case 'ping-request':
      return uintBytes(message.seq) + ID_BYTES + updatesBytes(message.updates)
    case 'nack':
      return uintBytes(message.seq)
    case 'gossip':
      return updatesBytes(message.updates)
    case 'digest':
      return uintBytes(message.viewHash) + integersBytes(message.buckets)
    case 'sync':
      return integersBytes(message.buckets) + updatesBytes(message.records) + FLAG_BYTES
    case 'join':
      return updateSizeBytes(message.record)
    case 'welcome':
      return updatesBytes(message.records)
    case 'event': {
      const { lamport, name, payload } = message
      return uintBytes(lamport) + ID_BYTES + textBytes(name) + byteStringBytes(payload.length)
    }
    case 'error':
      return textBytes(message.code)
  }
}

function versionSizeBytes({ epoch, incarnation }: { epoch: number; incarnation: number }): number {
  return uintBytes(epoch) + uintBytes(incarnation)
}

function updatesBytes(updates: readonly Update[]): number {
  let sizeBytes = headBytes(updates.length)
  for (const update of updates) sizeBytes += updateSizeBytes(update)
  return sizeBytes
}

function integersBytes(values: readonly number[]): number {
  return values.reduce((sizeBytes, value) => sizeBytes + uintBytes(value), headBytes(values.length))
}

function idsBytes(ids: readonly MemberId[]): number {
  return headBytes(ids.length) + ID_BYTES * ids.length
}

function optionalBytes(lengthBytes: number | undefined): number {
  return lengthBytes === undefined ? NULL_BYTES : byteStringBytes(lengthBytes)
}

/** A UTF-16 unit takes at most three bytes in UTF-8. Addresses and codes are ASCII in practice. */
function textBytes(text: string): number {
  let sizeBytes = 0
  for (let at = 0; at < text.length; at++) sizeBytes += text.charCodeAt(at) < 0x80 ? 1 : 3
  return byteStringBytes(sizeBytes)
}

function byteStringBytes(lengthBytes: number): number {
  return headBytes(lengthBytes) + lengthBytes
}

/** The header of a string or list encodes its length like an integer. */
function headBytes(length: number): number {
  return uintBytes(length)
}

function uintBytes(value: number): number {
  if (value < 24) return 1
  if (value < 0x1_00) return 2
  if (value < 0x1_00_00) return 3
  return value < 0x1_00_00_00_00 ? 5 : 9
}
