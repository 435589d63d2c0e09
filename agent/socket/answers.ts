// The answers to `get`, `snapshot` and `report`, and the errors in their place.

import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import { encodeAsWritten, encodeCanonical } from '../../actors/vocabulary/canonical/encode-canonical.ts'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import { isMetricName } from '../../actors/vocabulary/measurement.ts'
import { FRAME_BODY_MAX_BYTES } from './frame.ts'
import type { SessionContext } from './session-context.ts'
import type { RequestId, SocketRequest } from './socket-messages.ts'
import type { ServedGeneration } from './served-states.ts'
import { METRICS_PER_REPORT_MAX, REPORTS_PER_SECOND_MAX, SNAPSHOT_PIECE_MAX_BYTES } from './socket-limits.ts'

type GetRequest = Extract<SocketRequest, { op: 'get' }>

/**
 * The answer to `get`: one key of the active generation. A missing key is `found: false`. Throws
 * `KONOR_SOCKET_GROUP_UNKNOWN` and `KONOR_SOCKET_VALUE_TOO_LARGE`.
 */
export function answerGet(context: SessionContext, { id, group, key }: GetRequest): Uint8Array {
  const { service } = context
  const values = service.values(group)
  const revision = service.state(group)?.revision
  if (values === undefined || revision === undefined) {
    mustBelong(context, group)
    return encodeCanonical({ id, ok: true, revision: 0, found: false, value: null })
  }
  const value = values.get(key)
  const found = value !== undefined
  // The fields in canonical order, as in every frame; the maps in the value in their own.
  const body = encodeAsWritten({ id, ok: true, found, value: (found ? value : null) as CborValue, revision })
  if (body.length <= FRAME_BODY_MAX_BYTES) return body
  throw new KonorError(
    'KONOR_SOCKET_VALUE_TOO_LARGE',
    `the value of ${JSON.stringify(key)} is too large: fetch it with snapshot`,
  )
}

type SnapshotRequest = Extract<SocketRequest, { op: 'snapshot' }>

/** Answers the `snapshot` requests of one connection: pieces of one immutable generation. */
export class SnapshotAnswers {
  readonly #context: SessionContext
  /** What a snapshot without an activation began with, so that its later pieces are of the same generation. */
  #fetching: { readonly group: string; readonly generation: ServedGeneration } | undefined

  constructor(context: SessionContext) {
    this.#context = context
  }

  /**
   * The piece from the request's offset on. Throws `KONOR_SOCKET_GROUP_UNKNOWN`, `KONOR_SOCKET_ACTIVATION_UNKNOWN` and
   * `KONOR_SOCKET_OFFSET_INVALID`.
   */
  answer(request: SnapshotRequest): Uint8Array {
    const { id, group, offset } = request
    const { state, bundle } = this.#generationFor(request)
    const size = bundle.length
    if (offset > size) {
      const message = `offset ${offset} is out of range for a bundle of ${size} bytes`
      throw new KonorError('KONOR_SOCKET_OFFSET_INVALID', message, { details: { group, sizeBytes: size } })
    }
    const bytes = bundle.subarray(offset, offset + SNAPSHOT_PIECE_MAX_BYTES)
    const last = offset + bytes.length === size
    if (last) this.#fetching = undefined
    const { revision, digest, activation } = state
    return encodeCanonical({ id, ok: true, revision, digest, activation, size, offset, bytes, last })
  }

  /** Lets go of a generation whose pieces nobody will ask for any more. */
  forget(): void {
    this.#fetching = undefined
  }

  #generationFor({ group, activation, offset }: SnapshotRequest): ServedGeneration {
    const fetching = this.#fetching
    if (activation === undefined && offset > 0 && fetching?.group === group) return fetching.generation
    mustBelong(this.#context, group)
    const generation = this.#context.states.generation(group, activation)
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

/** Answers `report` for one connection, and counts how often it does. */
export class ReportAnswers {
  readonly #context: SessionContext
  #secondBeganMs = -Infinity
  #inSecond = 0

  constructor(context: SessionContext) {
    this.#context = context
  }

  /**
   * Hands the measurements on, all of them or none. Throws `KONOR_SOCKET_GROUP_UNKNOWN`, `…_REPORT_REFUSED` and
   * `…_REPORTS_FAST`; the connection goes on.
   */
  answer({ id, group, revision, metrics }: ReportRequest): Uint8Array {
    const { service, onMeasured } = this.#context
    this.#mustBeInTime()
    mustBelong(this.#context, group)
    const ran = revision ?? service.state(group)?.revision
    const checked = checkedMetrics(metrics)
    // A group that holds nothing yet has nothing that could be judged by it.
    if (ran !== undefined && ran > 0) onMeasured?.({ group, revision: ran, metrics: checked })
    return encodeCanonical({ id, ok: true })
  }

  #mustBeInTime(): void {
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
    throw refused(`${entries.length} measurements in one report: the limit is ${METRICS_PER_REPORT_MAX}`)
  for (const [name, value] of entries) {
    if (!isMetricName(name))
      throw refused(`${JSON.stringify(name.slice(0, 80))} is not a valid measurement name`)
    if (typeof value !== 'number') throw refused(`${name} must be a number`)
  }
  return Object.fromEntries(entries) as Record<string, number>
}

function refused(message: string): KonorError {
  return new KonorError('KONOR_SOCKET_REPORT_REFUSED', message)
}

/**
 * Throws `KONOR_SOCKET_GROUP_UNKNOWN` unless the node belongs to the group: with what holds its joining up, or with the
 * way to join. Before its first welcome a node belongs to no group, or programs would take "empty" for central's word.
 */
export function mustBelong(
  { service, whyUnserved }: Pick<SessionContext, 'service' | 'whyUnserved'>,
  group: string,
): void {
  const belongs = service.belongs(group)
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

/** The body of an `error` frame; `id` is null where the failed request cannot be named. */
export function errorBody(id: RequestId | null, error: KonorError): Uint8Array {
  return encodeCanonical({
    id,
    ok: false,
    error: { code: error.code, message: error.message.toWellFormed() },
  })
}

/** Throws `KONOR_SOCKET_GROUP_UNKNOWN` for a group that this socket may not serve, whether or not the node has it. */
export function mustServe({ service: { node }, serves }: SessionContext, group: string): void {
  if (serves === undefined || serves(group)) return
  const message =
    `this socket of node ${node} does not serve group ${JSON.stringify(group)}: ` +
    "connect to the socket that the agent's --group-socket or --socket sets for that group"
  throw new KonorError('KONOR_SOCKET_GROUP_UNKNOWN', message, { details: { node, group } })
}
