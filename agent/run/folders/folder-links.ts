// Debian's `a2dismod` and package scripts refuse a file in `mods-enabled`, so a link between equal entries stays.
import { dirname, isAbsolute, join, relative } from 'node:path'
import { isPlainPath } from './folder-spec.ts'

/** A longer chain is replaced by files, and so is a cycle. */
const LINKS_MAX = 8

export interface WantedFile {
  readonly name: string
  readonly text: string | Buffer
  readonly isSecret: boolean
}

/** The links among the entries of one folder. It does not touch the disk. */
export class FolderLinks {
  readonly #root: string
  readonly #files: ReadonlyMap<string, WantedFile>

  constructor(root: string, files: readonly WantedFile[]) {
    this.#root = root
    this.#files = new Map(files.map(file => [file.name, file]))
  }

  /** Returns the target of each entry that can be a link. `targetsOf` lists an entry's candidates, the best first. */
  choose(targetsOf: (name: string) => readonly string[]): Map<string, string> {
    const links = new Map<string, string>()
    for (const name of this.#files.keys()) {
      const target = targetsOf(name).find(one => this.leadsToEqual(name, one))
      if (target !== undefined) links.set(name, target)
    }
    const endsAtFile = (name: string, hops: number): boolean => {
      const target = links.get(name)
      if (target === undefined) return true
      return hops < LINKS_MAX && endsAtFile(this.#nameAt(name, target), hops + 1)
    }
    return new Map([...links].filter(([name]) => endsAtFile(name, 0)))
  }

  /** Whether a link at `name` leads to an entry with the same content. A secret's file has another mode. */
  leadsToEqual(name: string, target: string): boolean {
    // The text of a path such as `other/../file` does not show where it leads.
    if (!isPlainPath(target.replace(/^\/|^(\.\.?\/)*/, ''))) return false
    const [own, other] = [this.#files.get(name), this.#files.get(this.#nameAt(name, target))]
    if (own === undefined || other?.isSecret !== own.isSecret) return false
    return Buffer.from(own.text).equals(Buffer.from(other.text))
  }

  #nameAt(name: string, target: string): string {
    return isAbsolute(target) ? relative(this.#root, target) : join(dirname(name), target)
  }
}
