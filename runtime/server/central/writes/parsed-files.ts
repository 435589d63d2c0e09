import type { ManifestSource } from '../../../core/manifest/manifest-document.ts'
import type { Declared } from '../../../core/manifest/parse-manifests.ts'

/** Limit of the cached texts, in characters. It fits the largest submission. The documents need a multiple of it. */
const TEXT_LENGTH_MAX = 24 * 1024 * 1024
/** What an entry costs apart from its text. */
const ENTRY_LENGTH = 512

interface Entry {
  readonly text: string
  readonly declared: readonly Declared[]
}

/** Remembers the documents of recently submitted files, because a pipeline sends the same ones with every merge. */
export class ParsedFiles {
  /** The least recently used comes first. */
  readonly #entries = new Map<string, Entry>()
  #length = 0

  get(source: ManifestSource): readonly Declared[] | undefined {
    const key = keyOf(source)
    const entry = this.#entries.get(key)
    if (entry?.text !== source.text) return undefined
    this.#entries.delete(key)
    this.#entries.set(key, entry)
    return entry.declared
  }

  set(source: ManifestSource, declared: readonly Declared[]): void {
    const key = keyOf(source)
    this.#delete(key)
    this.#entries.set(key, { text: source.text, declared })
    this.#length += key.length + source.text.length + ENTRY_LENGTH
    for (const oldest of this.#entries.keys()) {
      if (this.#length <= TEXT_LENGTH_MAX) break
      this.#delete(oldest)
    }
  }

  #delete(key: string): void {
    const entry = this.#entries.get(key)
    if (entry !== undefined) this.#length -= key.length + entry.text.length + ENTRY_LENGTH
    this.#entries.delete(key)
  }
}

/** Teams use the same file names, so the length keeps most of their files apart. Hashing every text would cost more. */
function keyOf({ file, text, wasAccepted = false }: ManifestSource): string {
  return `${text.length} ${wasAccepted} ${file}`
}
