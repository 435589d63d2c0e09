import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { decodeCbor } from '../../../actors/domain/canonical/decode-cbor.ts'
import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { isMetricName, METRIC_NAME_LENGTH_MAX } from '../../../actors/domain/measurement.ts'
import { traceIdOf } from '../../../actors/domain/trace-id.ts'
import { VALUE_KEY_BYTES } from '../../lib/sealing/value-key.ts'
import type { BundleDelta } from './bundle-delta.ts'
import { clipReason } from './clip-text.ts'
import { LINK_CHUNK_BYTES } from './link.ts'
import {
  LINK_BLOB_BYTES_MAX,
  LINK_CENTRALS_MAX,
  LINK_DELTA_BYTES_MAX,
  LINK_DELTAS_MAX,
  LINK_GOSSIP_KEYS_MAX,
  LINK_GOSSIP_SEEDS_MAX,
  LINK_GROUPS_MAX,
  LINK_HEARTBEAT_BYTES_MAX,
  LINK_KEY_BYTES,
  LINK_MEASURED_MEANS_MAX,
  LINK_ENVELOPE_BYTES_MAX,
  LINK_ENVELOPE_LABEL_BYTES,
  LINK_ENVELOPES_MAX,
  LINK_INLINE_BUNDLE_BYTES_MAX,
  LINK_PROOF_BYTES_MAX,
  LINK_REASON_LENGTH_MAX,
  LINK_TEXT_LENGTH_MAX,
  LINK_VALUE_KEYS_MAX,
} from './message-bounds.ts'
import { decodeRequestsAnswer, decodeRequestsQuery, packRequestsAnswer } from './request-messages.ts'
import {
  decodeApps,
  decodeClaim,
  decodeDesiredState,
  decodeFormerKeysAnswer,
  decodeFormerKeysQuery,
  decodeHelloHistory,
  decodeGroupReport,
  decodeHistory,
  decodeRuns,
  decodeAppControl,
  decodeAppControlResult,
  MessageFields,
} from './message-fields.ts'
import type {
  AgentMessage,
  CentralMessage,
  ChunkMessage,
  FetchMessage,
  GossipInvitation,
  EnvelopeDelivery,
  PieceMessage,
  PieceAck,
  Refused,
} from './protocol.ts'

type Decoders<M extends { readonly t: string }> = {
  readonly [T in M['t']]: (fields: MessageFields) => Extract<M, { readonly t: T }>
}

/** Blobs travel in both directions, because central fetches the nodes' running bundles during a takeover. */
const transferDecoders: Decoders<FetchMessage | ChunkMessage | PieceMessage | PieceAck | Refused> = {
  piece: fields => ({
    t: 'piece',
    bytes: fields.bytes('bytes', LINK_CHUNK_BYTES),
    isLast: fields.boolean('isLast'),
  }),
  'piece-taken': () => ({ t: 'piece-taken' }),
  fetch: fields => ({
    t: 'fetch',
    digest: fields.digest('digest'),
    offset: fields.integer('offset', 0, LINK_BLOB_BYTES_MAX),
  }),
  chunk: fields => ({
    t: 'chunk',
    digest: fields.digest('digest'),
    offset: fields.integer('offset', 0, LINK_BLOB_BYTES_MAX),
    sizeBytes: fields.integer('sizeBytes', 0, LINK_BLOB_BYTES_MAX),
    bytes: fields.bytes('bytes', LINK_CHUNK_BYTES),
  }),
  refused: fields => ({
    t: 'refused',
    code: fields.text('code', LINK_TEXT_LENGTH_MAX),
    message: fields.text('message', LINK_REASON_LENGTH_MAX),
    final: fields.boolean('final'),
    ...(fields.has('about') ? { about: fields.text('about', LINK_TEXT_LENGTH_MAX) } : {}),
    ...(fields.has('claim') ? { claim: fields.map('claim', decodeClaim) } : {}),
  }),
}

const agentDecoders: Decoders<AgentMessage> = {
  ...transferDecoders,
  runs: decodeRuns,
  redeem: fields => ({
    t: 'redeem',
    token: fields.text('token', LINK_TEXT_LENGTH_MAX),
    secret: fields.text('secret', LINK_TEXT_LENGTH_MAX),
    name: fields.name('name'),
  }),
  hello: fields => ({
    t: 'hello',
    protocol: decodeRange(fields),
    cluster: fields.text('cluster', LINK_TEXT_LENGTH_MAX),
    name: fields.name('name'),
    timeline: fields.integer('timeline'),
    epoch: fields.integer('epoch'),
    labels: fields.texts('labels', LINK_TEXT_LENGTH_MAX),
    platform: fields.texts('platform', LINK_TEXT_LENGTH_MAX),
    version: fields.text('version', LINK_TEXT_LENGTH_MAX),
    ...(fields.has('variants') ? { variants: fields.boolean('variants') } : {}),
    ...(fields.has('opens') ? { opens: fields.boolean('opens') } : {}),
    ...(fields.has('regroups') ? { regroups: fields.boolean('regroups') } : {}),
    ...(fields.has('deltas') ? { deltas: fields.boolean('deltas') } : {}),
    ...(fields.has('requests') ? { requests: fields.boolean('requests') } : {}),
    ...(fields.has('chosenName') ? { chosenName: fields.name('chosenName') } : {}),
    ...(fields.has('run') ? { run: fields.text('run', LINK_TEXT_LENGTH_MAX) } : {}),
    ...decodeHelloHistory(fields),
  }),
  'ask-former-keys': decodeFormerKeysQuery,
  'ask-value-keys': fields => ({
    t: 'ask-value-keys',
    group: fields.name('group'),
    ids: fields.textList('ids', LINK_VALUE_KEYS_MAX, 'id', LINK_TEXT_LENGTH_MAX),
  }),
  report: fields => ({
    t: 'report',
    seq: fields.integer('seq'),
    groups: fields.maps('groups', LINK_GROUPS_MAX, decodeGroupReport),
    ...decodeTrace(fields),
  }),
  ping: fields => ({
    t: 'ping',
    n: fields.integer('n'),
    ...(fields.has('heartbeat') ? { heartbeat: fields.bytes('heartbeat', LINK_HEARTBEAT_BYTES_MAX) } : {}),
  }),
  pong: fields => ({ t: 'pong', n: fields.integer('n') }),
  measured: fields => ({
    t: 'measured',
    overMs: fields.integer('overMs'),
    means: fields.maps('means', LINK_MEASURED_MEANS_MAX, one => ({
      group: one.name('group'),
      revision: one.integer('revision', 1),
      metric: decodeMetric(one),
      count: one.integer('count', 1),
      mean: one.number('mean'),
    })),
  }),
  requests: decodeRequestsAnswer,
  apps: decodeApps,
  steered: decodeAppControlResult,
  leave: () => ({ t: 'leave' }),
}

const centralDecoders: Decoders<CentralMessage> = {
  ...transferDecoders,
  survey: () => ({ t: 'survey' }),
  redeemed: fields => ({
    t: 'redeemed',
    token: fields.text('token', LINK_TEXT_LENGTH_MAX),
    ...(fields.has('group') ? { group: fields.name('group') } : {}),
    name: fields.name('name'),
  }),
  welcome: fields => ({
    t: 'welcome',
    protocol: fields.integer('protocol', 1),
    node: fields.text('node', LINK_TEXT_LENGTH_MAX),
    timeline: fields.integer('timeline'),
    epoch: fields.integer('epoch'),
    groups: decodeGroups(fields, 'groups'),
    // The limit of a token label counts code points, and each can take two characters.
    ...(fields.has('boundLabels')
      ? { boundLabels: fields.texts('boundLabels', 2 * LINK_TEXT_LENGTH_MAX) }
      : {}),
    ...(fields.has('keeps') ? { keeps: decodeGroups(fields, 'keeps') } : {}),
    ...decodeHistory(fields),
    heartbeatMs: fields.integer('heartbeatMs', 1),
    ...(fields.has('formerKeys') && { formerKeys: fields.boolean('formerKeys') }),
    ...(fields.has('reportSeq') ? { reportSeq: fields.integer('reportSeq') } : {}),
    ...(fields.has('gossip') ? { gossip: fields.map('gossip', decodeInvitation) } : {}),
    ...decodeBundleKeys(fields),
  }),
  gossip: fields => ({ t: 'gossip', gossip: fields.map('gossip', decodeInvitation) }),
  groups: fields => ({
    t: 'groups',
    timeline: fields.integer('timeline'),
    epoch: fields.integer('epoch'),
    groups: decodeGroups(fields, 'groups'),
    ...decodeBundleKeys(fields),
  }),
  centrals: fields => ({
    t: 'centrals',
    addresses: fields.textList('addresses', LINK_CENTRALS_MAX, 'address', LINK_TEXT_LENGTH_MAX),
  }),
  desire: fields => ({
    t: 'desire',
    desire: fields.map('desire', decodeDesiredState),
    ...(fields.has('proof') ? { proof: fields.bytes('proof', LINK_PROOF_BYTES_MAX) } : {}),
    ...(fields.has('bundle') ? { bundle: fields.bytes('bundle', LINK_INLINE_BUNDLE_BYTES_MAX) } : {}),
    ...(fields.has('deltas') ? { deltas: fields.maps('deltas', LINK_DELTAS_MAX, decodeDelta) } : {}),
    ...decodeHistory(fields),
    ...decodeTrace(fields),
  }),
  recorded: fields => ({ t: 'recorded', seq: fields.integer('seq') }),
  'value-keys': fields => ({
    t: 'value-keys',
    keys: fields.maps('keys', LINK_VALUE_KEYS_MAX, one => ({
      id: one.text('id', LINK_TEXT_LENGTH_MAX),
      key: decodeKey(one, 'key', VALUE_KEY_BYTES),
    })),
  }),
  steer: decodeAppControl,
  'former-keys': decodeFormerKeysAnswer,
  'ask-requests': decodeRequestsQuery,
  ping: fields => ({ t: 'ping', n: fields.integer('n') }),
  pong: fields => ({
    t: 'pong',
    n: fields.integer('n'),
    ...decodeHistory(fields),
    ...(fields.has('restMs') && { restMs: fields.integer('restMs') }),
  }),
}

/** Encodes an agent's message, and truncates human-readable reasons to their limit. */
export function encodeAgentMessage(message: AgentMessage): Uint8Array {
  if (message.t === 'requests') return encode(packRequestsAnswer(message))
  if (message.t !== 'report') return encode(message)
  const groups = message.groups.map(group => ({
    ...group,
    progress:
      group.progress?.reason === undefined
        ? group.progress
        : { ...group.progress, reason: clipReason(group.progress.reason) },
    fallback: group.fallback && { ...group.fallback, reason: clipReason(group.fallback.reason) },
  }))
  return encode({ ...message, groups })
}

export function encodeCentralMessage(message: CentralMessage): Uint8Array {
  return encode(message.t === 'refused' ? { ...message, message: clipReason(message.message) } : message)
}

/**
 * Decodes an agent's message. Returns undefined for a type that this version does not know, which callers ignore.
 * Throws `KONOR_LINK_MALFORMED` for an invalid message.
 */
export function decodeAgentMessage(bytes: Uint8Array): AgentMessage | undefined {
  return decode(bytes, agentDecoders)
}

/** Like `decodeAgentMessage`, for a message from central. */
export function decodeCentralMessage(bytes: Uint8Array): CentralMessage | undefined {
  return decode(bytes, centralDecoders)
}

function encode(message: object): Uint8Array {
  return encodeCanonical(message as CborValue)
}

function decode<M extends { readonly t: string }>(bytes: Uint8Array, decoders: Decoders<M>): M | undefined {
  const fields = new MessageFields(decodeItem(bytes), '')
  const kind = fields.text('t', LINK_TEXT_LENGTH_MAX)
  if (!Object.hasOwn(decoders, kind)) return undefined
  return decoders[kind as M['t']](fields)
}

function decodeItem(bytes: Uint8Array): CborValue {
  try {
    return decodeCbor(bytes)
  } catch (cause) {
    throw new KonorError('KONOR_LINK_MALFORMED', 'the peer sent a message that is not valid CBOR', {
      cause,
    })
  }
}

function decodeRange(fields: MessageFields): readonly [number, number] {
  const [min, max, more] = fields.list('protocol', 2, (item, path) =>
    new MessageFields({ version: item }, path).integer('version', 1),
  )
  if (min !== undefined && max !== undefined && more === undefined && min <= max) return [min, max]
  throw new KonorError(
    'KONOR_LINK_MALFORMED',
    "the peer's message is invalid at /protocol: expected [min, max]",
  )
}

function decodeGroups(fields: MessageFields, name: string): string[] {
  return fields.list(name, LINK_GROUPS_MAX, (item, path) =>
    new MessageFields({ name: item }, path).name('name'),
  )
}

function decodeDelta(fields: MessageFields): BundleDelta {
  const steps = fields.bytes('steps', LINK_DELTA_BYTES_MAX)
  return { base: fields.digest('base'), target: fields.digest('target'), steps }
}

function decodeMetric(fields: MessageFields): string {
  const metric = fields.text('metric', METRIC_NAME_LENGTH_MAX)
  if (isMetricName(metric)) return metric
  throw new KonorError(
    'KONOR_LINK_MALFORMED',
    "the peer's message has an invalid measurement name at /metric",
  )
}

function decodeInvitation(fields: MessageFields): GossipInvitation {
  return {
    preset: fields.oneOf('preset', ['lan', 'safe', 'fast', 'wan']),
    keys: fields.list('keys', LINK_GOSSIP_KEYS_MAX, (item, path) =>
      decodeKey(new MessageFields({ key: item }, path), 'key'),
    ),
    seeds: fields.textList('seeds', LINK_GOSSIP_SEEDS_MAX, 'seed', LINK_TEXT_LENGTH_MAX),
    ...(fields.has('post') ? { post: fields.map('post', decodeEnvelopeDelivery) } : {}),
  }
}

function decodeEnvelopeDelivery(fields: MessageFields): EnvelopeDelivery {
  return {
    key: decodeKey(fields, 'key'),
    issue: fields.map('issue', issue => ({ epoch: issue.integer('epoch'), stage: issue.integer('stage') })),
    parcels: fields.maps('parcels', LINK_ENVELOPES_MAX, envelope => {
      const label = decodeKey(envelope, 'label', LINK_ENVELOPE_LABEL_BYTES)
      return { label, bytes: envelope.bytes('bytes', LINK_ENVELOPE_BYTES_MAX) }
    }),
  }
}

function decodeKey(fields: MessageFields, name: string, sizeBytes = LINK_KEY_BYTES): Uint8Array {
  const key = fields.bytes(name, sizeBytes)
  if (key.length === sizeBytes) return key
  throw new KonorError('KONOR_LINK_MALFORMED', `the peer's message has an invalid key at ${name}`)
}

/**
 * Decodes a message's trace context. Per W3C Trace Context 4.3, an invalid one is ignored and never fails a request.
 */
function decodeTrace(fields: MessageFields): { traceparent?: string } {
  if (!fields.has('traceparent')) return {}
  const traceparent = fields.text('traceparent', LINK_TEXT_LENGTH_MAX)
  return traceIdOf(traceparent) === undefined ? {} : { traceparent }
}

function decodeBundleKeys(fields: MessageFields) {
  return fields.has('bundleKeys')
    ? {
        bundleKeys: fields.maps('bundleKeys', LINK_GROUPS_MAX, one => ({
          group: one.name('group'),
          key: decodeKey(one, 'key'),
        })),
      }
    : {}
}
