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
export function keptEditText(
  { path, last, head }: Merge,
  keys: readonly string[],
  needsRequest: boolean,
): string {
  const edits = keys.slice(0, KEYS_MAX).map(key => {
    const [edited, declared] = [valueIn(head, key), valueIn(last, key)]
    const isHidden = [edited, declared].some(
      one => one !== undefined && (isSealed(one) || isLikelySecret(key, one)),
    )
    return { key, edited, declared, isHidden }
  })
  const values = edits.map(({ key, edited, declared, isHidden }) => {
    const [now, then] = [valueText(edited, isHidden), valueText(declared, isHidden)]
    return now === then ? `${key} differs from the manifest` : `${key} is ${now}, and ${then} in the manifest`
  })
  const removed = edits.filter(({ declared }) => declared === undefined).map(({ key }) => shellWord(key))
  const words = edits.flatMap(({ key, declared, isHidden }) =>
    isHidden ? [] : (entryWord(key, declared) ?? []),
  )
  let command = 'the apply with --no-keep-edits, which ends every edit'
  if (needsRequest && removed.length + words.length === keys.length)
    command = [
      'konor request create',
      path,
      ...words,
      ...removed.map(key => `--remove ${key}`),
      '--submit',
    ].join(' ')
  else if (removed.length === keys.length) command = `konor config rm ${path} ${removed.join(' ')}`
  else if (words.length === keys.length) command = `konor config set ${path} ${words.join(' ')}`
  return visibleText(`: ${values.join('; ')}. To end the edit, copy it into the manifest, or run ${command}`)
}

function valueText(value: unknown, isHidden: boolean): string {
  if (value === undefined) return 'absent'
  if (isHidden) return 'a hidden value'
  const text = JSON.stringify(value)
  return text.length > VALUE_LENGTH_MAX ? 'a long value' : text
}

/** Returns the `KEY=VALUE` that `konor config set` reads back as this entry. */
function entryWord(key: string, value: unknown): string | undefined {
  const text = typeof value === 'string' && WORD.test(value) ? value : JSON.stringify(value)
  const isExact = typeof value !== 'number' || /^-?[\d.]+$/.test(text)
  return value === undefined || !isExact || key.includes('=') || text.length > VALUE_LENGTH_MAX
    ? undefined
    : shellWord(`${key}=${text}`)
}
