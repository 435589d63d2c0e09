import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { decodeCbor } from '../../actors/domain/canonical/decode-cbor.ts'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import {
  LOAD_MODES,
  type LoadMode,
  BINDING_NAME_LENGTH_MAX,
  CANARY_STATES,
  type CanaryState,
  DRIFTED_FILES_MAX,
  DRIFTED_PATH_LENGTH_MAX,
  RESTART_KEY_LENGTH_MAX,
  RESTART_KEYS_MAX,
} from '../../actors/domain/report.ts'
import {
  type CountedRequests,
  type RequestCount,
  requestCountOf,
  REQUESTS_PER_SLOT_MAX,
  type RouteCount,
} from '../../actors/domain/request-counts.ts'
import { ROUTE_LENGTH_MAX, ROUTES_MAX } from '../../actors/domain/route-counts.ts'
import type { ProgramStatus } from '../groups/group-service.ts'
import { COUNTED_REVISIONS_MAX, REASON_LENGTH_MAX } from './socket-limits.ts'
import { DURATION_BUCKETS, type Durations } from '../../actors/domain/durations.ts'

/** The socket protocol version that this agent supports. */
export const SOCKET_PROTOCOL = 1
/** Maximum length of a group, process, instance or ID. */
const SOCKET_NAME_LENGTH_MAX = 128

/** Chosen by the process and echoed in the response. */
export type RequestId = number | string

export interface HelloGroup {
  readonly group: string
  /** The activation that the process already holds. */
  readonly activation: number | undefined
  /** True for a reader that receives changes but acknowledges none. */
  readonly observe: boolean
}

export type SocketRequest =
  | {
      readonly op: 'hello'
      readonly id: RequestId
      readonly protocol: readonly [number, number]
      readonly process: string
      readonly instance: string
      readonly pid: number
      readonly groups: readonly HelloGroup[]
      readonly prepare: boolean
      /** True if the client accepts `delta` and `bundle` instead of `values`. */
      readonly deltas: boolean
      /** Present if the client asks for the node's labels. */
      readonly labels?: true
      readonly slow?: true
      readonly restartsOnChange?: true
      readonly requests?: true
      readonly wrapper?: true
      readonly loads?: LoadMode
      readonly withoutCommand?: true
      readonly once?: true
    }
  | { readonly op: 'former-keys'; readonly id: RequestId; readonly group: string }
  | { readonly op: 'committed'; readonly id: RequestId; readonly group: string }
  | { readonly op: 'get'; readonly id: RequestId; readonly group: string; readonly key: string }
  | {
      readonly op: 'snapshot'
      readonly id: RequestId
      readonly group: string
      readonly activation: number | undefined
      readonly offset: number
    }
  | {
      readonly op: 'ack'
      readonly id: RequestId
      readonly group: string
      readonly activation: number
      readonly phase: 'prepare' | 'applied'
      readonly outcome: 'ok' | 'rejected'
      readonly reason: string | undefined
      /** Respond only on error. */
      readonly quiet: boolean
      readonly passive?: true
      readonly restartRequired?: readonly string[]
      readonly restart?: true
    }
  | {
      readonly op: 'report'
      readonly id: RequestId
      readonly group: string
      /** The revision that the process ran while it measured. Defaults to the served one. */
      readonly revision: number | undefined
      /** Not validated here, so that an invalid measurement rejects the report without closing the connection. */
      readonly metrics: Readonly<Record<string, CborValue>>
    }
  | {
      readonly op: 'status'
      readonly id: RequestId
      readonly group: string
      readonly state: ProgramStatus['state']
      readonly said: string | undefined
      readonly unhealthy?: string
      readonly blocked?: true
      readonly idle?: true
      readonly paused?: true
      readonly withoutAdmission?: string
      readonly canary?: CanaryState
      readonly drifted?: readonly string[]
    }
  | ({ readonly op: 'requests'; readonly id: RequestId; readonly group: string } & CountedRequests)
  | { readonly op: 'ping' | 'bye'; readonly id: RequestId }
  | { readonly op: 'unknown'; readonly id: RequestId; readonly name: string }

type Fields = Readonly<Record<string, CborValue>>

/**
 * Parses a frame body as a request. Validates known fields, ignores unknown ones and treats `null` as absent. Throws
 * `KONOR_SOCKET_MALFORMED`, with the request's ID in `details.id` if it was readable.
 */
export function parseRequest(body: Uint8Array): SocketRequest {
  const fields = fieldsOf(decodeBody(body), 'the frame')
  const id = idOf(fields['id'])
  try {
    return requestOf(fields, id)
  } catch (thrown) {
    if (!(thrown instanceof KonorError)) throw thrown
    throw new KonorError(thrown.code, thrown.message, { cause: thrown, details: { id } })
  }
}

function requestOf(fields: Fields, id: RequestId): SocketRequest {
  const op = fields['op']
  switch (op) {
    case 'committed':
    case 'former-keys':
      return { op, id, group: readName(fields, 'group') }
    case 'get':
      return { op, id, group: readName(fields, 'group'), key: readText(fields, 'key') }
    case 'ping':
    case 'bye':
      return { op, id }
    case 'ack':
      return {
        op,
        id,
        group: readName(fields, 'group'),
        activation: readCount(fields, 'activation'),
        phase: readOneOf(fields, 'phase', ['prepare', 'applied']),
        outcome: readOneOf(fields, 'outcome', ['ok', 'rejected']),
        reason: optional(fields, 'reason', readReason),
        quiet: optional(fields, 'quiet', readFlag) ?? false,
        ...(optional(fields, 'passive', readFlag) ? { passive: true } : {}),
        ...optional(fields, 'restartRequired', readRestartKeys),
        ...(optional(fields, 'restart', readFlag) ? { restart: true } : {}),
      }
    case 'status':
      return {
        op,
        id,
        group: readName(fields, 'group'),
        state: readOneOf(fields, 'state', ['running', 'stale', 'failed']),
        said: optional(fields, 'said', readReason),
        ...optional(fields, 'unhealthy', (all, name) => ({ unhealthy: readReason(all, name) })),
        ...(optional(fields, 'blocked', readFlag) ? { blocked: true } : {}),
        ...(optional(fields, 'idle', readFlag) ? { idle: true } : {}),
        ...(optional(fields, 'paused', readFlag) ? { paused: true } : {}),
        ...optional(fields, 'withoutAdmission', (all, name) => ({
          withoutAdmission: readBindingName(all, name),
        })),
        ...optional(fields, 'canary', (all, name) => ({ canary: readOneOf(all, name, CANARY_STATES) })),
        ...optional(fields, 'drifted', readDrifted),
      }
    case 'snapshot':
      return {
        op,
        id,
        group: readName(fields, 'group'),
        activation: optional(fields, 'activation', readCount),
        offset: optional(fields, 'offset', readCount) ?? 0,
      }
    case 'report':
      return {
        op,
        id,
        group: readName(fields, 'group'),
        revision: optional(fields, 'revision', readCount),
        metrics: fieldsOf(fields['metrics'] ?? null, '"metrics"'),
      }
    case 'requests':
      return {
        op,
        id,
        group: readName(fields, 'group'),
        counts: countsOf(fields['counts'] ?? []),
        ...(optional(fields, 'unreachable', readFlag) ? { unreachable: true } : {}),
        ...(optional(fields, 'deferred', readFlag) ? { deferred: true } : {}),
        ...(optional(fields, 'fromLog', readFlag) ? { fromLog: true } : {}),
        ...(optional(fields, 'unreadable', readFlag) ? { unreadable: true } : {}),
        ...(optional(fields, 'unreadLines', readFlag) ? { unreadLines: true } : {}),
      }
    case 'hello':
      return helloOf(fields, id)
    default:
      if (typeof op !== 'string') throw malformed('"op" must be text')
      return { op: 'unknown', id, name: op.slice(0, SOCKET_NAME_LENGTH_MAX) }
  }
}

function helloOf(fields: Fields, id: RequestId): SocketRequest {
  // A newer client may know more modes.
  const loads = LOAD_MODES.find(one => one === fields['loads'])
  return {
    op: 'hello',
    id,
    protocol: protocolOf(fields['protocol']),
    process: readName(fields, 'process'),
    instance: readName(fields, 'instance'),
    pid: readCount(fields, 'pid'),
    groups: groupsOf(fields['groups']),
    prepare: optional(fields, 'prepare', readFlag) ?? false,
    deltas: optional(fields, 'deltas', readFlag) ?? false,
    ...(optional(fields, 'labels', readFlag) ? { labels: true } : {}),
    ...(optional(fields, 'slow', readFlag) ? { slow: true } : {}),
    ...(optional(fields, 'restartsOnChange', readFlag) ? { restartsOnChange: true } : {}),
    ...(optional(fields, 'requests', readFlag) ? { requests: true } : {}),
    ...(optional(fields, 'wrapper', readFlag) ? { wrapper: true } : {}),
    ...(optional(fields, 'withoutCommand', readFlag) ? { withoutCommand: true } : {}),
    ...(loads && { loads }),
    ...(optional(fields, 'once', readFlag) ? { once: true } : {}),
  }
}

function countsOf(value: CborValue): CountedRequests['counts'] {
  if (!Array.isArray(value) || value.length > COUNTED_REVISIONS_MAX)
    throw malformed(`"counts" must be an array of at most ${COUNTED_REVISIONS_MAX} maps`)
  return value.map((item: CborValue) => {
    const fields = fieldsOf(item, 'an item of "counts"')
    const routes = fields['routes'] === undefined ? undefined : routesOf(fields['routes'])
    const durations = fields['durations'] === undefined ? undefined : durationsOf(fields['durations'] ?? [])
    return {
      revision: readCount(fields, 'revision'),
      ...countOf(fields),
      ...(routes && { routes }),
      ...(durations && { durations }),
    }
  })
}

function durationsOf(value: CborValue): Durations {
  const isCount = (one: CborValue): one is number =>
    typeof one === 'number' && Number.isInteger(one) && one >= 0 && one <= REQUESTS_PER_SLOT_MAX
  if (Array.isArray(value) && value.length <= DURATION_BUCKETS && value.every(isCount)) return value
  throw malformed(`"durations" must be an array of at most ${DURATION_BUCKETS} counts that fit in 32 bits`)
}

function routesOf(value: CborValue): readonly RouteCount[] {
  if (!Array.isArray(value) || value.length > ROUTES_MAX)
    throw malformed(`"routes" must be an array of at most ${ROUTES_MAX} maps`)
  return value.map((item: CborValue) => {
    const fields = fieldsOf(item, 'an item of "routes"')
    // Languages count the length of a text differently, so a longer one is cut instead of refused.
    const [route, path] = ['route', 'path'].map(name => {
      const text = fields[name] ?? ''
      if (typeof text !== 'string') throw malformed(`"${name}" must be text`)
      return text.slice(0, ROUTE_LENGTH_MAX).toWellFormed()
    })
    if (!route && !path) throw malformed('an item of "routes" needs "route" or "path"')
    return { ...(route && { route }), ...(path && { path }), ...countOf(fields) }
  })
}

function countOf(fields: Fields): RequestCount {
  const [total, failed] = [readCount(fields, 'total'), readCount(fields, 'failed')]
  const refused = optional(fields, 'refused', readCount) ?? 0
  if (failed + refused > total || total > REQUESTS_PER_SLOT_MAX)
    throw malformed('"total" must fit in 32 bits, and "failed" plus "refused" must not exceed it')
  return requestCountOf(total, failed, refused)
}

function groupsOf(value: CborValue | undefined): HelloGroup[] {
  if (!Array.isArray(value)) throw malformed('"groups" must be an array of maps')
  const named = new Set<string>()
  return value.map((item: CborValue) => {
    const fields = fieldsOf(item, 'an item of "groups"')
    const group = readName(fields, 'group')
    if (named.has(group)) throw malformed(`"groups" lists ${JSON.stringify(group)} twice`)
    named.add(group)
    return {
      group,
      activation: optional(fields, 'activation', readCount),
      observe: optional(fields, 'observe', readFlag) ?? false,
    }
  })
}

function protocolOf(value: CborValue | undefined): readonly [number, number] {
  if (Array.isArray(value) && value.length === 2) {
    const [min, max]: CborValue[] = value
    if (isCount(min) && isCount(max) && min <= max) return [min, max]
  }
  throw malformed('"protocol" must be [lowest, highest]')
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

function fieldsOf(value: CborValue, what: string): Fields {
  if (typeof value !== 'object' || value === null || Array.isArray(value) || value instanceof Uint8Array) {
    throw malformed(`${what} must be a map`)
  }
  return value as Fields
}

function idOf(value: CborValue | undefined): RequestId {
  if (isCount(value)) return value
  if (typeof value === 'string' && value.length <= SOCKET_NAME_LENGTH_MAX) return value
  throw malformed(`"id" must be an unsigned integer or text of at most ${SOCKET_NAME_LENGTH_MAX} characters`)
}

function optional<T>(fields: Fields, name: string, read: (fields: Fields, name: string) => T): T | undefined {
  const value = fields[name]
  return value === undefined || value === null ? undefined : read(fields, name)
}

function readText(fields: Fields, name: string): string {
  const value = fields[name]
  if (typeof value !== 'string') throw malformed(`"${name}" must be text`)
  return value
}

function readTexts(fields: Fields, name: string): readonly string[] {
  const texts = fields[name]
  if (!Array.isArray(texts) || !texts.every(text => typeof text === 'string'))
    throw malformed(`"${name}" must be an array of texts`)
  return texts
}

/** Skips a text whose length no config key can have. */
function readRestartKeys(fields: Fields, name: string): { restartRequired?: string[] } {
  const keys = readTexts(fields, name).filter(key => key !== '' && key.length <= RESTART_KEY_LENGTH_MAX)
  return keys.length === 0 ? {} : { restartRequired: [...new Set(keys)].slice(0, RESTART_KEYS_MAX).sort() }
}

function readDrifted(fields: Fields, name: string): { drifted?: string[] } {
  const drifted = readTexts(fields, name)
    .slice(0, DRIFTED_FILES_MAX)
    .map(path => path.slice(-DRIFTED_PATH_LENGTH_MAX).toWellFormed())
  return drifted.length === 0 ? {} : { drifted }
}

/** Kubernetes names are ASCII, so the text also fits a link's limit. */
function readBindingName(fields: Fields, name: string): string {
  return readReason(fields, name)
    .replaceAll(/[^!-~]/g, '?')
    .slice(0, BINDING_NAME_LENGTH_MAX)
}

function readReason(fields: Fields, name: string): string {
  return readText(fields, name).slice(0, REASON_LENGTH_MAX).toWellFormed()
}

function readName(fields: Fields, name: string): string {
  const text = readText(fields, name)
  if (text.length > 0 && text.length <= SOCKET_NAME_LENGTH_MAX) return text
  throw malformed(`"${name}" must have 1 to ${SOCKET_NAME_LENGTH_MAX} characters`)
}

function readFlag(fields: Fields, name: string): boolean {
  const value = fields[name]
  if (typeof value !== 'boolean') throw malformed(`"${name}" must be true or false`)
  return value
}

function readCount(fields: Fields, name: string): number {
  const value = fields[name]
  if (!isCount(value)) throw malformed(`"${name}" must be an unsigned integer`)
  return value
}

function readOneOf<const T extends string>(fields: Fields, name: string, allowed: readonly T[]): T {
  const value = fields[name]
  const found = allowed.find(item => item === value)
  if (found === undefined) throw malformed(`"${name}" must be one of ${allowed.join(', ')}`)
  return found
}

function isCount(value: CborValue | undefined): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= 0
}

function malformed(what: string): KonorError {
  return new KonorError('KONOR_SOCKET_MALFORMED', what)
}
