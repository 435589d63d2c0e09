// Describes kept edits with both values and the command that ends them. Pipelines log it, so it has no secret.

import { valueIn } from '../../../core/leader/committed-values.ts'
import type { Merge } from '../../../core/leader/prepare/manifests/merge-edits.ts'
import { isLikelySecret } from '../../../core/manifest/detect-secrets.ts'
import { isSealed } from '../../../lib/sealing/sealed-value.ts'
import { visibleText } from '../../../lib/text/printable-text.ts'
import { shellWord } from '../../../lib/text/shell-word.ts'

const KEYS_MAX = 10
const VALUE_LENGTH_MAX = 80

/** The values that `konor config set` reads back from a plain word. */
const WORD = /^(?!(?:true|false|null)$)[a-z][\w./-]*$/i

/** Returns the sentences that follow the names of these kept keys. */
export function keptEditText({ path, last, head }: Merge, keys: readonly string[]): string {
  const edits = keys.slice(0, KEYS_MAX).map(key => {
    const [edited, declared] = [valueIn(head, key), valueIn(last, key)]
    const isHidden = [edited, declared].some(
      one => one !== undefined && (isSealed(one) || isLikelySecret(key, one)),
    )
    return { key, edited, declared, isHidden }
  })
  const values = edits.map(
    ({ key, edited, declared, isHidden }) =>
      `${key} is ${valueText(edited, isHidden)}, and ${valueText(declared, isHidden)} in the manifest`,
  )
  const isComplete = edits.length === keys.length
  let command = 'the apply with --no-keep-edits, which ends every edit'
  if (isComplete && edits.every(({ declared }) => declared === undefined))
    command = `konor config rm ${path} ${keys.map(shellWord).join(' ')}`
  else if (isComplete && edits.every(({ key, declared, isHidden }) => !isHidden && isWord(key, declared)))
    command = `konor config set ${path} ${edits.map(one => shellWord(`${one.key}=${one.declared as string}`)).join(' ')}`
  return visibleText(`: ${values.join('; ')}. To end the edit, copy it into the manifest, or run ${command}`)
}

function valueText(value: unknown, isHidden: boolean): string {
  if (value === undefined) return 'absent'
  if (isHidden) return 'a hidden value'
  const text = JSON.stringify(value)
  return text.length > VALUE_LENGTH_MAX ? 'a long value' : text
}

function isWord(key: string, value: unknown): boolean {
  if (key.includes('=')) return false
  if (typeof value === 'string') return value.length <= VALUE_LENGTH_MAX && WORD.test(value)
  return typeof value === 'boolean' || (typeof value === 'number' && /^-?[\d.]+$/.test(String(value)))
}
