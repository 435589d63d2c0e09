import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { SECRET_KEY, isSecretReference } from '../manifest/secret-reference.ts'
import { isSealed } from '../../lib/sealing/sealed-value.ts'
import type { EntryDiff } from './resolve-bundle.ts'

/** Maximum displayed length of one value in a diff. */
export const SHOWN_LENGTH_MAX = 120

/** Formats a diff as lines: `+ key: value  (path)`, `~ key: old → new  (path)` or `- key: old`. */
export function renderDiff(diffs: readonly EntryDiff[]): string[] {
  return diffs.map(diff => {
    const origin = diff.from === undefined ? '' : `  (${diff.from})`
    switch (diff.op) {
      case 'added':
        return `+ ${diff.key}: ${showValue(diff.after ?? null)}${origin}`
      case 'changed':
        return `~ ${diff.key}: ${showValue(diff.before ?? null)} → ${showValue(diff.after ?? null)}${origin}`
      case 'removed':
        return `- ${diff.key}: ${showValue(diff.before ?? null)}`
    }
  })
}

/** Formats a value on one truncated line. A secret reference shows only its name. */
function showValue(value: CborValue): string {
  const text = show(value)
  if (text.length <= SHOWN_LENGTH_MAX) return text
  return `${text.slice(0, SHOWN_LENGTH_MAX).toWellFormed()}… (${text.length} characters)`
}

function show(value: CborValue): string {
  if (value instanceof Uint8Array) return `${value.length} bytes`
  if (isSecretReference(value)) return `secret ${value[SECRET_KEY]}`
  if (isSealed(value)) return 'a sealed value'
  if (Array.isArray(value)) return `[${(value as readonly CborValue[]).map(show).join(', ')}]`
  if (typeof value !== 'object' || value === null) return JSON.stringify(value)
  const members = Object.entries(value as Readonly<Record<string, CborValue>>)
  return `{${members.map(([key, item]) => `${JSON.stringify(key)}: ${show(item)}`).join(', ')}}`
}
