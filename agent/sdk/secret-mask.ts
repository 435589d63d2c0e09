import { printableFormsOf, withoutSecrets } from '../../runtime/lib/masking/without-secrets.ts'

const VALUES_MAX = 2_048
const TOTAL_LENGTH_MAX = 4 * 1024 * 1024

/** A bounded set of secrets, least recently read first. */
export class RecentSecrets {
  readonly #values = new Set<string>()
  #totalLength = 0
  #hasEvicted = false

  get values(): ReadonlySet<string> {
    return this.#values
  }

  /** Whether a secret was dropped to stay within the bounds. */
  get hasEvicted(): boolean {
    return this.#hasEvicted
  }

  add(value: string): void {
    if (!this.#values.delete(value)) this.#totalLength += value.length
    this.#values.add(value)
    for (const oldest of this.#values) {
      if (this.#values.size <= VALUES_MAX && this.#totalLength <= TOTAL_LENGTH_MAX) return
      this.#values.delete(oldest)
      this.#totalLength -= oldest.length
      this.#hasEvicted = true
    }
  }
}

/**
 * The secrets that this process has resolved. A program can hold a secret for many revisions, and a service can print
 * the file of another one.
 */
const knownSecrets = new RecentSecrets()

/** Adds a resolved secret to the mask of this process. */
export function registerSecret(value: string): void {
  knownSecrets.add(value)
}

/** Redacts the noted secrets and `more`. Quoted output has trimmed lines, and `…` marks where its start was cut off. */
export function maskSecrets(text: string, more: readonly string[] = []): string {
  const forms = [...new Set([...knownSecrets.values, ...more])]
    .flatMap(printableFormsOf)
    .flatMap(form => [form, form.trim()])
  return withoutSecrets(text, forms)
    .split(/(?=…)/)
    .map(part => (part.startsWith('…') ? withoutSecrets(part, forms) : part))
    .join('')
}
