import { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import { type ActorRecord, valueOf } from '../../../core/kernel/actor-record.ts'
import type { Liveness } from '../../../core/contract/views.ts'

/**
 * The error for something that is not there; `why` tells what became of it, where that is
 * known.
 */
export function notFound(what: string, name: string, why?: string): KonorError {
  const message = why === undefined ? `${what} ${name} not found` : `${what} ${name} not found: ${why}`
  return new KonorError('KONOR_ENGINE_NOT_FOUND', message, { details: { what, name } })
}

/** The state of an actor as people read it: `rolling.paused` for a state within a state. */
export function stateText(record: ActorRecord): string {
  const names: string[] = []
  let value = valueOf(record)
  while (value !== null && typeof value === 'object' && !Array.isArray(value)) {
    const [name, inner] = Object.entries(value)[0] ?? []
    if (name === undefined || inner === undefined) break
    names.push(name)
    value = inner
  }
  if (typeof value === 'string') names.push(value)
  return names.join('.')
}

/** Liveness as the journal knows it; a removed node has left. */
export function livenessOf(record: ActorRecord): Liveness {
  const { liveness } = valueOf(record) as { readonly liveness: Liveness | 'gone' }
  return liveness === 'gone' ? 'left' : liveness
}
