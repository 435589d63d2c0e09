// Responses to `get`, `committed`, `former-keys`, `snapshot` and `report`, and their errors.

import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { decodeCbor } from '../../actors/domain/canonical/decode-cbor.ts'
import { type Entries, inWrittenOrder } from '../../actors/domain/canonical/written-order.ts'
import { encodeAsWritten, encodeCanonical } from '../../actors/domain/canonical/encode-canonical.ts'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { isMetricName } from '../../actors/domain/measurement.ts'
import { FRAME_BODY_MAX_BYTES } from './frame.ts'
import type { SessionContext } from './session-context.ts'
import type { RequestId, SocketRequest } from './socket-messages.ts'
import type { ServedGeneration } from './served-states.ts'
import { METRICS_PER_REPORT_MAX, REPORTS_PER_SECOND_MAX, SNAPSHOT_CHUNK_MAX_BYTES } from './socket-limits.ts'

type GetRequest = Extract<SocketRequest, { op: 'get' }>

/**
 * Responds to `get` with one key of the active generation. A missing key is `found: false`. Throws
 * `KONOR_SOCKET_GROUP_UNKNOWN` or `KONOR_SOCKET_VALUE_TOO_LARGE`.
 */
export function handleGet(context: SessionContext, { id, group, key }: GetRequest): Uint8Array {
  const standIn = context.standIns?.get(group)
  const values = standIn
    ? new Map(Object.entries(inWrittenOrder(decodeCbor(standIn.bundle) as Entries)))
    : context.service.values(group)
  const revision = servedRevision(context, group)
  if (values === undefined || revision === undefined) {
    assertMember(context, group)
    return encodeCanonical({ id, ok: true, revision: 0, found: false, value: null })
  }
  const value = values.get(key)
  const found = value !== undefined
  // The fields are in canonical order, as in every frame. Maps inside the value retain their written order.
  const body = encodeAsWritten({ id, ok: true, found, value: (found ? value : null) as CborValue, revision })
  if (body.length <= FRAME_BODY_MAX_BYTES) return body
  throw new KonorError(
    'KONOR_SOCKET_VALUE_TOO_LARGE',
    `the value of ${JSON.stringify(key)} is too large: fetch it with snapshot`,
  )
}

/** Responds with the number of the committed revision. Throws `KONOR_SOCKET_GROUP_UNKNOWN`. */
export function handleCommitted(
  context: SessionContext,
  { id, group }: Extract<SocketRequest, { op: 'committed' }>,
): Uint8Array {
  assertMember(context, group)
  const { service } = context
  const revision = service.committedRevision?.(group) ?? service.state(group)?.revision ?? 0
  return encodeCanonical({ id, ok: true, revision })
}

/** Responds with the keys that the active revision no longer has. Throws `KONOR_SOCKET_GROUP_UNKNOWN`. */
export function handleFormerKeys(
  context: SessionContext,
  { id, group }: Extract<SocketRequest, { op: 'former-keys' }>,
): Uint8Array {
  assertMember(context, group)
  const revision = servedRevision(context, group) ?? 0
  return encodeCanonical({ id, ok: true, revision, ...context.service.formerKeys?.(group, revision) })
}

function servedRevision({ standIns, service }: SessionContext, group: string): number | undefined {
  return (standIns?.get(group)?.state ?? service.state(group))?.revision
}

type SnapshotRequest = Extract<SocketRequest, { op: 'snapshot' }>

/** Serves the `snapshot` requests of one connection, as chunks of one immutable generation. */
export class SnapshotHandler {
  readonly #context: SessionContext
  /** Pins the generation of a snapshot that names no activation, so that all its chunks match. */
  #fetching: { readonly group: string; readonly generation: ServedGeneration } | undefined

  constructor(context: SessionContext) {
    this.#context = context
  }

  /**
   * Returns the chunk at the request's offset. Throws `KONOR_SOCKET_GROUP_UNKNOWN`, `KONOR_SOCKET_ACTIVATION_UNKNOWN`
   * or `KONOR_SOCKET_OFFSET_INVALID`.
   */
  handle(request: SnapshotRequest): Uint8Array {
    const { id, group, offset } = request
    const { state, bundle } = this.#generationFor(request)
    const size = bundle.length
    if (offset > size) {
      const message = `offset ${offset} is out of range for a bundle of ${size} bytes`
      throw new KonorError('KONOR_SOCKET_OFFSET_INVALID', message, { details: { group, sizeBytes: size } })
    }
    const bytes = bundle.subarray(offset, offset + SNAPSHOT_CHUNK_MAX_BYTES)
    const last = offset + bytes.length === size
    if (last) this.#fetching = undefined
    const { revision, digest, activation } = state
    return encodeCanonical({ id, ok: true, revision, digest, activation, size, offset, bytes, last })
  }

  /** Releases the pinned generation. */
  release(): void {
    this.#fetching = undefined
  }

  #generationFor({ group, activation, offset }: SnapshotRequest): ServedGeneration {
    const fetching = this.#fetching
    if (activation === undefined && offset > 0 && fetching?.group === group) return fetching.generation
    assertMember(this.#context, group)
    const { standIns, states } = this.#context
    const generation = standIns?.get(group, activation) ?? states.generation(group, activation)
    if (generation === undefined) {
      const message = `activation ${activation ?? 'now'} of ${JSON.stringify(group)} is not available`
      throw new KonorError('KONOR_SOCKET_ACTIVATION_UNKNOWN', message, { details: { group } })
    }
    if (activation === undefined) this.#fetching = { group, generation }
    return generation
  }
}

type ReportRequest = Extract<SocketRequest, { op: 'report' }>

const SECOND_MS = 1_000

/** Handles and rate-limits `report` for one connection. */
export class ReportHandler {
  readonly #context: SessionContext
  #secondBeganMs = -Infinity
  #inSecond = 0

  constructor(context: SessionContext) {
    this.#context = context
  }

  /**
   * Forwards all the measurements or none. Throws `KONOR_SOCKET_GROUP_UNKNOWN`, `…_REPORT_REFUSED` or
   * `…_REPORTS_FAST`, which do not close the connection.
   */
  handle({ id, group, revision, metrics }: ReportRequest): Uint8Array {
    const { onMeasured } = this.#context
    this.#checkRateLimit()
    assertMember(this.#context, group)
    const ran = revision ?? servedRevision(this.#context, group)
    const checked = checkedMetrics(metrics)
    // A group without a revision has nothing to attribute the measurements to.
    if (ran !== undefined && ran > 0) onMeasured?.({ group, revision: ran, metrics: checked })
    return encodeCanonical({ id, ok: true })
  }

  #checkRateLimit(): void {
    const nowMs = this.#context.clock.monotonicMs()
    if (nowMs - this.#secondBeganMs >= SECOND_MS) {
      this.#secondBeganMs = nowMs
      this.#inSecond = 0
    }
    if (++this.#inSecond <= REPORTS_PER_SECOND_MAX) return
    const message = `more than ${REPORTS_PER_SECOND_MAX} reports per second: aggregate them and report once per second`
    throw new KonorError('KONOR_SOCKET_REPORTS_FAST', message)
  }
}

function checkedMetrics(metrics: Readonly<Record<string, CborValue>>): Record<string, number> {
  const entries = Object.entries(metrics)
  if (entries.length > METRICS_PER_REPORT_MAX)
    throw reportRefused(
      `${entries.length} measurements in one report: the limit is ${METRICS_PER_REPORT_MAX}`,
    )
  for (const [name, value] of entries) {
    if (!isMetricName(name))
      throw reportRefused(`${JSON.stringify(name.slice(0, 80))} is not a valid measurement name`)
    if (typeof value !== 'number') throw reportRefused(`${name} must be a number`)
  }
  return Object.fromEntries(entries) as Record<string, number>
}

function reportRefused(message: string): KonorError {
  return new KonorError('KONOR_SOCKET_REPORT_REFUSED', message)
}

/**
 * Throws `KONOR_SOCKET_GROUP_UNKNOWN` unless the node belongs to the group. The error names what blocks the join, or
 * how to join. A node belongs to no group before its first welcome, or processes would mistake an empty state for
 * central's.
 */
export function assertMember(
  { service, whyUnserved }: Pick<SessionContext, 'service' | 'whyUnserved'>,
  group: string,
): void {
  const belongs = service.isMember(group)
  if (belongs && service.state(group) !== undefined) return
  const why = whyUnserved?.(group)
  if (belongs && why === undefined) return
  const { node } = service
  const message =
    why === undefined
      ? `node ${node} is not subscribed to group ${JSON.stringify(group)}: select it in the group's spec.nodes, ` +
        `or start its agent once with a token from "konor token create ${group}"`
      : `node ${node} has not joined group ${JSON.stringify(group)}: ${why}`
  throw new KonorError('KONOR_SOCKET_GROUP_UNKNOWN', message, { details: { node, group } })
}

/** Encodes the body of an `error` frame. `id` is null if the failed request cannot be identified. */
export function errorBody(id: RequestId | null, error: KonorError): Uint8Array {
  return encodeCanonical({
    id,
    ok: false,
    error: { code: error.code, message: error.message.toWellFormed() },
  })
}

/** Throws `KONOR_SOCKET_GROUP_UNKNOWN` for a group that this socket may not serve, whether or not the node has it. */
export function assertServed({ service: { node }, serves }: SessionContext, group: string): void {
  if (serves === undefined || serves(group)) return
  const message =
    `this socket of node ${node} does not serve group ${JSON.stringify(group)}: ` +
    "connect to the socket that the agent's --group-socket or --socket sets for that group"
  throw new KonorError('KONOR_SOCKET_GROUP_UNKNOWN', message, { details: { node, group } })
}
