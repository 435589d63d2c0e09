import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'

/** A journal position, as in the `Konor-Index` header. */
export interface RecordIndex {
  readonly timeline: number
  readonly seq: number
}

/** Identifies an event or audit entry. `k` is the index among its record's outputs. */
export interface OutputId extends RecordIndex {
  readonly k: number
}

const INDEX = /^([1-9]\d{0,15})-(0|[1-9]\d{0,15})$/
const OUTPUT_ID = /^([1-9]\d{0,15})-(0|[1-9]\d{0,15})\.(0|[1-9]\d{0,15})$/

/** Formats as `TIMELINE-SEQ`. */
export function indexText({ timeline, seq }: RecordIndex): string {
  return `${timeline}-${seq}`
}

/** Formats as `TIMELINE-SEQ.K`. */
export function outputIdText({ timeline, seq, k }: OutputId): string {
  return `${timeline}-${seq}.${k}`
}

/** The inverse of `indexText`. Throws `KONOR_ENGINE_INVALID` for any other text. */
export function parseIndex(text: string): RecordIndex {
  const [, timeline, seq] = INDEX.exec(text) ?? []
  if (timeline === undefined)
    throw malformed('an index', text, 'expected TIMELINE-SEQ, as in the `Konor-Index` header')
  return { timeline: Number(timeline), seq: Number(seq) }
}

/** The inverse of `outputIdText`. Throws `KONOR_ENGINE_INVALID` for any other text. */
export function parseOutputId(text: string): OutputId {
  const [, timeline, seq, k] = OUTPUT_ID.exec(text) ?? []
  if (timeline === undefined)
    throw malformed('an event ID', text, 'expected TIMELINE-SEQ.K, as in an event stream')
  return { timeline: Number(timeline), seq: Number(seq), k: Number(k) }
}

function malformed(what: string, text: string, expected: string): KonorError {
  return new KonorError(
    'KONOR_ENGINE_INVALID',
    `${JSON.stringify(text.slice(0, 64))} is not ${what}: ${expected}`,
  )
}
