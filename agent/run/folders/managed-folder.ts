import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isKonorError } from '../../../actors/domain/errors/konor-error.ts'
import { FORMER_KEYS_MAX, type FormerKey } from '../../../runtime/network/links/former-keys.ts'
import type { FileAccess } from '../file-access.ts'
import { listKeys } from '../process-variables.ts'
import { failureOf, type RenderedFile, unlessMissing } from '../write-files.ts'
import type { WantedFile } from './folder-links.ts'
import type { FolderSpec } from './folder-spec.ts'
import { FolderStore } from './folder-store.ts'
import { type Content, contentAt, readTree, type Tree } from './folder-tree.ts'
import {
  differing,
  type FileRecord,
  type FolderChange,
  namesFingerprint,
  type Original,
  planFolder,
} from './plan-folder.ts'

export interface FolderRevision {
  readonly revision: number
  /** The files of all options. */
  readonly files: readonly RenderedFile[]
  /** Asks central why keys are gone. */
  readonly formerKeys?: () => Promise<readonly FormerKey[]>
}

/** The folder of one `--folder`. It changes only the paths that have or had an entry. */
export class ManagedFolder {
  readonly #spec: FolderSpec & { readonly access?: FileAccess }
  readonly #store: FolderStore
  readonly #warn: (message: string) => void

  constructor(spec: FolderSpec & { readonly access?: FileAccess }, warn: (message: string) => void) {
    this.#spec = spec
    this.#store = new FolderStore(spec, warn)
    this.#warn = warn
  }

  /** Whether exactly these files are managed. */
  async manages(files: readonly RenderedFile[]): Promise<boolean> {
    const index = await this.#exclusively(() => this.#store.readIndex())
    return namesFingerprint(index.files) === namesFingerprint(this.#ownFiles(files))
  }

  /** Resolves with whether any content changed. Before it writes, `onRestore` receives the way to revert that. */
  write(next: FolderRevision, onRestore?: (restore: () => Promise<void>) => void): Promise<boolean> {
    return this.#exclusively(async () => {
      const [spec, wanted, index] = [this.#spec, this.#ownFiles(next.files), await this.#store.readIndex()]
      const managed = index.files.filter(file => !file.isRemoved)
      const restored = await this.#originalsToRestore(managed, wanted, next)
      const tree = await readTree(
        spec.path,
        [...wanted, ...managed].map(file => file.name),
        new Map(wanted.map(file => [file.name, file.text])),
      )
      const change = planFolder({ ...index, spec, revision: next.revision, wanted, tree, restored })
      const previous = new Map([...change.contents.keys()].map(name => [name, contentAt(tree, name)]))
      onRestore?.(() => this.#revert(previous, index.files))
      await this.#store.commit(change, tree, index)
      this.#report(change, tree, new Set(managed.map(file => file.name)))
      return [...change.contents].some(([name, content]) => !hasSameBytes(content, previous.get(name)))
    })
  }

  #revert(previous: FolderChange['contents'], files: readonly FileRecord[]): Promise<void> {
    return this.#exclusively(async () => {
      const tree = await readTree(this.#spec.path, [...previous.keys()])
      const change = { contents: differing(previous, tree), originals: new Map(), files }
      await this.#store.commit(change, tree, await this.#store.readIndex())
    })
  }

  /**
   * A removal and an undo can have the same entries, so central has to tell them apart. Without its answer, a return to
   * an earlier revision or to the earlier names counts as an undo.
   */
  async #originalsToRestore(
    managed: readonly FileRecord[],
    wanted: readonly WantedFile[],
    { revision, formerKeys }: FolderRevision,
  ): Promise<Map<string, Content>> {
    const [names, fingerprint] = [new Set(wanted.map(file => file.name)), namesFingerprint(wanted)]
    const restored = new Map<string, Content>()
    let drops: readonly FormerKey[] | undefined
    for (const { name, original } of managed) {
      if (original === undefined || names.has(name)) continue
      drops ??= (await formerKeys?.()) ?? []
      const key = `${this.#spec.prefix}/${name}`
      // A full list was cut off, most likely within the change that also dropped this key.
      const drop = drops.find(one => one.key === key) ?? drops[FORMER_KEYS_MAX - 1]
      const isUndo = drop
        ? returnsToOriginal(drop, original)
        : revision < original.revision || fingerprint === original.namesBefore
      if (!isUndo) continue
      if ('target' in original) restored.set(name, { kind: 'link', target: original.target })
      else {
        const bytes = await unlessMissing(readFile(join(this.#store.originals, original.saved)))
        if (bytes !== undefined) restored.set(name, { kind: 'file', bytes, access: original.access })
        else this.#warn(`cannot restore the original of ${key}: it was deleted from ${this.#store.originals}`)
      }
    }
    return restored
  }

  #report({ contents, files }: FolderChange, tree: Tree, managedBefore: ReadonlySet<string>): void {
    const { path, access } = this.#spec
    const written = files.filter(file => !file.isRemoved && contents.has(file.name))
    const replaced = written.flatMap(({ name }) =>
      !managedBefore.has(name) && contentAt(tree, name) ? name : [],
    )
    if (replaced.length > 0)
      this.#warn(
        `replaced ${listKeys(replaced)} in ${path}: original files are saved in ${this.#store.originals}`,
      )
    const exposed = written.flatMap(file =>
      file.isSecret && (file.access?.mode ?? 0) & 0o004 ? file.name : [],
    )
    if (exposed.length > 0 && access?.mode === undefined)
      this.#warn(
        `every user may read the secret in ${listKeys(exposed)} of ${path}: use chmod or --file-mode`,
      )
  }

  #ownFiles(files: readonly RenderedFile[]): WantedFile[] {
    return files.flatMap(({ text, member }) =>
      member?.folder === this.#spec.path ? { ...member, text } : [],
    )
  }

  #exclusively<Result>(act: () => Promise<Result>): Promise<Result> {
    return this.#store
      .exclusively(act)
      .catch((thrown: unknown) =>
        isKonorError(thrown) ? Promise.reject(thrown) : failureOf(this.#spec.path)(thrown),
      )
  }
}

/** Whether the key has returned to a state in which the node had the original. */
function returnsToOriginal(drop: FormerKey, original: Original): boolean {
  if (drop.undoneTo !== undefined) return drop.undoneTo < (original.removedIn ?? Infinity)
  return (drop.removedIn ?? drop.revision) < original.revision
}

function hasSameBytes(one: Content | undefined, other: Content | undefined): boolean {
  return one?.kind === 'file' && other?.kind === 'file' && one.bytes.equals(other.bytes)
}
