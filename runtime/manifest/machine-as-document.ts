import { NAME_LENGTH_MAX } from '../../actors/vocabulary/names.ts'
import { isFields } from '../../policies/kit/plain-machine.ts'
import type { ReadDocument } from './read-document.ts'
import { API_VERSION } from './schemas.ts'
import type { ReadValue } from './to-json.ts'

const MACHINE = '/spec/machine'
const OPTIONS = '/spec/with'

/**
 * A machine alone, as editors of statecharts export it, as the policy that declares it. Its name is its `id`, or else
 * that of its file; its options stand in `meta.with`. Every other document comes back as it is.
 */
export function machineAsDocument(read: ReadDocument, file: string): ReadDocument {
  const { value } = read
  if (!isFields(value) || !('states' in value) || 'kind' in value) return read
  const { id, meta } = value as Readonly<Record<string, ReadValue>>
  const options = isFields(meta) ? (meta as Readonly<Record<string, ReadValue>>)['with'] : undefined
  const stem = file.split(/[\\/]/).at(-1)?.split('.')[0] ?? ''
  const name = (typeof id === 'string' && nameFrom(id)) || nameFrom(stem.replaceAll('_', '-')) || 'machine'
  const spec = { machine: value, ...(options === undefined ? {} : { with: options }) }
  const written = (pointer: string): string => {
    if (pointer.startsWith(MACHINE)) return pointer.slice(MACHINE.length)
    if (pointer.startsWith(OPTIONS)) return `/meta/with${pointer.slice(OPTIONS.length)}`
    return pointer === '/metadata/name' && id !== undefined ? '/id' : ''
  }
  return {
    ...read,
    value: { apiVersion: API_VERSION, kind: 'Policy', metadata: { name }, spec },
    lineOf: pointer => read.lineOf(written(pointer)),
    written,
  }
}

function nameFrom(text: string): string {
  const plain = text.slice(0, NAME_LENGTH_MAX).toLowerCase()
  return plain.replaceAll(/[^a-z0-9_]+/g, '-').replaceAll(/^[-_]+|[-_]+$/g, '')
}
