import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { decodeCbor } from '../../actors/domain/canonical/decode-cbor.ts'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import {
  BINDING_NAME_LENGTH_MAX,
  CANARY_STATES,
  DRIFTED_FILES_MAX,
  DRIFTED_PATH_LENGTH_MAX,
  LOAD_MODES,
  RESTART_KEY_LENGTH_MAX,
  RESTART_KEYS_MAX,
} from '../../actors/domain/report.ts'
import { countedRequestsShape } from '../../actors/domain/request-counts.ts'
import { REASON_LENGTH_MAX } from './socket-limits.ts'
import * as wire from '../../actors/domain/wire.ts'

/** The socket protocol version that this agent supports. */
export const SOCKET_PROTOCOL = 1
/** Maximum length of a group, process, instance or ID. */
const SOCKET_NAME_LENGTH_MAX = 128

const anyText = wire.text(Infinity)
const nameShape = wire.textThat(
  text => text.length > 0 && text.length <= SOCKET_NAME_LENGTH_MAX,
  `text of 1 to ${SOCKET_NAME_LENGTH_MAX} characters`,
)
const reasonShape = wire.mapped(anyText, text => text.slice(0, REASON_LENGTH_MAX).toWellFormed())
const falseByDefault = wire.withDefault(wire.boolean, false)

/** Chosen by the process and echoed in the response. */
export type RequestId = number | string

const idShape: wire.Shape<RequestId> = value =>
  typeof value === 'string' ? wire.text(SOCKET_NAME_LENGTH_MAX)(value) : wire.count(value)

const helloGroupShape = wire.struct({
  group: nameShape,
  /** The activation that the process already holds. */
  activation: wire.optional(wire.count),
  /** True for a reader that receives changes but acknowledges none. */
  observe: falseByDefault,
})
export type HelloGroup = wire.Of<typeof helloGroupShape>

const helloGroupsShape = wire.mapped(wire.list(Infinity, helloGroupShape), groups =>
  new Set(groups.map(({ group }) => group)).size === groups.length
    ? groups
    : wire.mismatch('a list that has no group twice'),
)

/** Skips a text whose length no config key can have. */
const restartKeysShape = wire.mapped(wire.list(Infinity, anyText), (texts): readonly string[] | undefined => {
  const keys = texts.filter(key => key !== '' && key.length <= RESTART_KEY_LENGTH_MAX)
  return keys.length === 0 ? undefined : [...new Set(keys)].slice(0, RESTART_KEYS_MAX).sort()
})

const driftedShape = wire.mapped(wire.list(Infinity, anyText), (paths): readonly string[] | undefined =>
  paths.length === 0
    ? undefined
    : paths.slice(0, DRIFTED_FILES_MAX).map(path => path.slice(-DRIFTED_PATH_LENGTH_MAX).toWellFormed()),
)

/** Kubernetes names are ASCII, so the text also fits a link's limit. */
const bindingNameShape = wire.mapped(reasonShape, text =>
  text.replaceAll(/[^!-~]/g, '?').slice(0, BINDING_NAME_LENGTH_MAX),
)

function groupRequest<const Op extends string, const F extends wire.Fields>(op: Op, fields: F) {
  return wire.struct({ op: wire.oneOf(op), id: idShape, group: nameShape, ...fields })
}

const socketRequestShape = wire.union(
  'op',
  [
    wire.struct({
      op: wire.oneOf('hello'),
      id: idShape,
      protocol: wire.versionRange(0),
      process: nameShape,
      instance: nameShape,
      pid: wire.count,
      groups: helloGroupsShape,
      prepare: falseByDefault,
      /** True if the client accepts `delta` and `bundle` instead of `values`. */
      deltas: falseByDefault,
      /** Present if the client asks for the node's labels. */
      labels: wire.flag,
      slow: wire.flag,
      restartsOnChange: wire.flag,
      requests: wire.flag,
      wrapper: wire.flag,
      loads: wire.optional(wire.known(...LOAD_MODES)),
      withoutCommand: wire.flag,
      unprobed: wire.flag,
      once: wire.flag,
    }),
    groupRequest('former-keys', {}),
    groupRequest('committed', {}),
    groupRequest('get', { key: anyText }),
    groupRequest('snapshot', {
      activation: wire.optional(wire.count),
      offset: wire.withDefault(wire.count, 0),
    }),
    groupRequest('ack', {
      activation: wire.count,
      phase: wire.oneOf('prepare', 'applied'),
      outcome: wire.oneOf('ok', 'rejected'),
      reason: wire.optional(reasonShape),
      /** Respond only on error. */
      quiet: falseByDefault,
      passive: wire.flag,
      restartRequired: wire.optional(restartKeysShape),
      restart: wire.flag,
    }),
    groupRequest('report', {
      /** The revision that the process ran while it measured. Defaults to the served one. */
      revision: wire.optional(wire.count),
      /** Not validated here, so that an invalid measurement rejects the report without closing the connection. */
      metrics: wire.anyMap,
    }),
    groupRequest('status', {
      state: wire.oneOf('running', 'stale', 'failed'),
      said: wire.optional(reasonShape),
      unhealthy: wire.optional(reasonShape),
      blocked: wire.flag,
      idle: wire.flag,
      unchanged: wire.flag,
      paused: wire.flag,
      withoutAdmission: wire.optional(bindingNameShape),
      unusedConfigMaps: wire.optional(bindingNameShape),
      otherSecrets: wire.optional(bindingNameShape),
      canary: wire.optional(wire.oneOf(...CANARY_STATES)),
      drifted: wire.optional(driftedShape),
    }),
    groupRequest('requests', countedRequestsShape.fields),
    wire.struct({ op: wire.oneOf('ping', 'bye'), id: idShape }),
  ],
  wire.mapped(
    wire.struct({ op: anyText, id: idShape }),
    ({ op, id }) => ({ op: 'unknown', id, name: op.slice(0, SOCKET_NAME_LENGTH_MAX) }) as const,
  ),
)
export type SocketRequest = wire.Of<typeof socketRequestShape>

const frameShape = wire.struct({ id: idShape })

/**
 * Parses a frame body as a request. Validates known fields, ignores unknown ones and treats `null` as absent. Throws
 * `KONOR_SOCKET_MALFORMED`, with the request's ID in `details.id` if it was readable.
 */
export function parseRequest(body: Uint8Array): SocketRequest {
  const frame = decodeBody(body)
  let details: { readonly id?: RequestId } = {}
  try {
    details = frameShape(frame)
    return socketRequestShape(frame)
  } catch (thrown) {
    if (!(thrown instanceof wire.Mismatch)) throw thrown
    const subject = thrown.path.length === 0 ? 'the frame' : `"${thrown.path.join('.')}"`
    throw new KonorError('KONOR_SOCKET_MALFORMED', `${subject} must be ${thrown.message}`, { details })
  }
}

function decodeBody(body: Uint8Array): CborValue {
  try {
    return decodeCbor(body)
  } catch (cause) {
    if (!(cause instanceof KonorError)) throw cause
    throw new KonorError('KONOR_SOCKET_MALFORMED', `${cause.message}: send one CBOR map in each frame`, {
      cause,
    })
  }
}
