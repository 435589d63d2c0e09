// Copies of the managed files that another writer has changed. A copy is named `FILE.PATH_HASH.NUMBER`.
// Later copies have higher numbers.
import { lstat, readdir, readlink, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { fingerprintOf, makeStateFolder } from '../run-state.ts'
import { readNoFollow, syncFolder } from '../write-files.ts'
import { type Content, fingerprintOfContent, savedName, writePrivately } from './folder-tree.ts'

/** A file that a program rewrites all the time must not displace the copies of other files. */
export const COPIES_PER_FILE_MAX = 10
export const COPIES_MAX = 1_000
export const COPIES_BYTES_MAX = 128 * 2 ** 20

interface Copy {
  readonly path: string
  /** The part of the name that all copies of one file share. */
  readonly stem: string
  readonly number: number
  readonly sizeBytes: number
  readonly isLink: boolean
}

/**
 * Saves the contents durably in `folder`, and resolves with the path of each copy. It then deletes the oldest copies
 * beyond the limits, but none of this call.
 */
export async function saveEdits(
  folder: string,
  edits: ReadonlyMap<string, Content>,
): Promise<Map<string, string>> {
  await makeStateFolder(folder)
  const earlier = await listCopies(folder)
  const first = (earlier[0]?.number ?? 0) + 1
  const paths = new Map<string, string>()
  for (const [name, content] of edits) {
    const stem = savedName(name, fingerprintOf(name).slice(0, 8))
    const path = join(folder, `${stem}.${first + paths.size}`)
    // A failed check restores an edit, so each attempt meets it again.
    const equal = await findEqual(
      earlier.filter(copy => copy.stem === stem),
      content,
    )
    await (equal ? rename(equal.path, path) : writePrivately(path, content))
    paths.set(name, path)
  }
  await syncFolder(folder)
  for (const { path, number } of beyondLimits(await listCopies(folder))) if (number < first) await rm(path)
  return paths
}

/** Lists the newest first. It removes the partial copies that a kill has left. */
async function listCopies(folder: string): Promise<Copy[]> {
  const copies: Copy[] = []
  for (const name of await readdir(folder)) {
    const [, stem, number, partial] = /^(.+\.[\da-f]{8})\.(\d+)(\.new)?$/s.exec(name) ?? []
    const path = join(folder, name)
    if (partial !== undefined) await rm(path)
    else if (stem !== undefined) {
      const stats = await lstat(path)
      copies.push({
        path,
        stem,
        number: Number(number),
        sizeBytes: stats.size,
        isLink: stats.isSymbolicLink(),
      })
    }
  }
  return copies.sort((one, other) => other.number - one.number)
}

async function findEqual(copies: readonly Copy[], content: Content): Promise<Copy | undefined> {
  for (const copy of copies) {
    const saved = copy.isLink ? await readlink(copy.path) : await readNoFollow(copy.path)
    if (fingerprintOf(saved) === fingerprintOfContent(content)) return copy
  }
  return undefined
}

function beyondLimits(newestFirst: readonly Copy[]): Copy[] {
  const counts = new Map<string, number>()
  let [kept, keptBytes] = [0, 0]
  return newestFirst.filter(({ stem, sizeBytes }) => {
    const count = counts.get(stem) ?? 0
    if (count >= COPIES_PER_FILE_MAX || kept >= COPIES_MAX || keptBytes + sizeBytes > COPIES_BYTES_MAX)
      return true
    counts.set(stem, count + 1)
    kept++
    keptBytes += sizeBytes
    return false
  })
}
