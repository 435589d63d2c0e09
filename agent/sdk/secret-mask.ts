import { textsOf, withoutSecrets } from '../../runtime/lib/masking/without-secrets.ts'

const VALUES_MAX = 2_048
const TOTAL_LENGTH_MAX = 4 * 1024 * 1024

/**
 * The secrets that this process has resolved, least recently read first. A program can hold a secret for many
 * revisions, and a service can print the file of another one.
 */
const seen = new Set<string>()
let totalLength = 0

/** Adds a resolved secret to the mask of this process. */
export function noteSecret(value: string): void {
  if (!seen.delete(value)) totalLength += value.length
  seen.add(value)
  for (const oldest of seen) {
    if (seen.size <= VALUES_MAX && totalLength <= TOTAL_LENGTH_MAX) return
    seen.delete(oldest)
    totalLength -= oldest.length
  }
}

/** Redacts the noted secrets and `more`. Quoted output has trimmed lines, and `…` marks where its start was cut off. */
export function masked(text: string, more: readonly string[] = []): string {
  const forms = [...new Set([...seen, ...more])].flatMap(textsOf).flatMap(form => [form, form.trim()])
  return withoutSecrets(text, forms)
    .split(/(?=…)/)
    .map(part => (part.startsWith('…') ? withoutSecrets(part, forms) : part))
    .join('')
}
