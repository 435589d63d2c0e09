import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { type ActorRecord, nodeStateOf, stateValueOf } from '../../../core/kernel/actor-record.ts'
import type { Liveness } from '../../../core/contract/views.ts'

/** Creates a not-found error. `why` explains what happened to the resource, if known. */
export function notFound(what: string, name: string, why?: string): KonorError {
  const message = why === undefined ? `${what} ${name} not found` : `${what} ${name} not found: ${why}`
  return new KonorError('KONOR_ENGINE_NOT_FOUND', message, { details: { what, name } })
}

/** Formats an actor's state as a dotted path, such as `rolling.paused`. */
export function stateText(record: ActorRecord): string {
  const names: string[] = []
  let value = stateValueOf(record)
  while (value !== null && typeof value === 'object' && !Array.isArray(value)) {
    const [name, inner] = Object.entries(value)[0] ?? []
    if (name === undefined || inner === undefined) break
    names.push(name)
    value = inner
  }
  if (typeof value === 'string') names.push(value)
  return names.join('.')
}

/** Returns the journaled liveness. A removed node counts as `left`. */
export function livenessOf(record: ActorRecord<'node'>): Liveness {
  const { liveness } = nodeStateOf(record)
  return liveness === 'gone' ? 'left' : liveness
}
