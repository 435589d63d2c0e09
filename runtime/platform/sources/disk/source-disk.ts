import { existsSync } from 'node:fs'
import { mkdir, readFile, realpath, rm, stat } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { unreadableFile } from '../../../../actors/vocabulary/errors/unreadable-file.ts'
import type { SourceSpec } from '../../../core/contract/source-views.ts'
import { CommitFiles, type Entry } from '../../../lib/git/commit-files.ts'
import { writtenFor } from '../../../lib/git/delivered-file.ts'
import { GitCopy } from '../../../lib/git/git-copy.ts'
import { BRANCH_DEFAULT } from '../kind.ts'
import { type FoundFile, listFolder, manifestsIn, refuseLarge, unreadable } from './source-folder.ts'

const SECRET_BYTES_MAX = 16 * 1024

export interface Look {
  readonly name: string
  readonly spec: SourceSpec
  /** The `mark` of the files that the caller has. */
  readonly has: string | undefined
  /** Files that declared something: they are manifests, whatever a mistake has made of their `apiVersion`. */
  readonly known: ReadonlySet<string>
  /** Git is ended when this resolves with a reason. */
  readonly stalled: Promise<string>
}

export interface SourceFiles {
  /** The same as long as the files are. */
  readonly mark: string
  readonly commit?: string
  readonly files: readonly FoundFile[]
}

/** How central gets at sources. One look at a time for each name. */
export interface SourceDisk {
  /** The manifests as they are now; undefined when the caller has them. Throws when the source cannot be read. */
  read(look: Look): Promise<SourceFiles | undefined>
  /** Removes the copy of a source. */
  forget(name: string): Promise<void>
  secretIn(file: string): Promise<string>
}

/** Keeps a copy of each repository below `sources/` of the data directory. It is made anew when it is missing. */
export function createSourceDisk(dataDir: string): SourceDisk {
  const homeOf = (name: string): string => resolve(dataDir, 'sources', name)
  return {
    read: look => (isPlainFolder(look.spec) ? readFolder(look) : readRepository(look, homeOf(look.name))),
    forget: name => rm(homeOf(name), { recursive: true, force: true }),
    secretIn,
  }
}

/** Of a folder that is a repository only the commits count, as for a clone. */
function isPlainFolder({ url, branch }: SourceSpec): boolean {
  const has = (name: string): boolean => existsSync(join(url, name))
  return url.startsWith('/') && branch === undefined && !has('.git') && !(has('HEAD') && has('objects'))
}

async function readFolder({ spec: { url, path = '' }, has, known }: Look): Promise<SourceFiles | undefined> {
  const root = await realpath(join(url, path)).catch((cause: unknown) => {
    throw unreadableFile(`cannot read the folder ${join(url, path)}`, cause)
  })
  const listing = await listFolder(root)
  if (listing.mark === has) return undefined
  const files = await manifestsIn(root, listing, known)
  if ((await listFolder(root)).mark !== listing.mark)
    throw unreadable(`${root} changed while it was being read`)
  return { mark: listing.mark, files }
}

async function readRepository(look: Look, home: string): Promise<SourceFiles | undefined> {
  const { url, branch = BRANCH_DEFAULT, path = '', tokenFile, user } = look.spec
  const token = tokenFile === undefined ? undefined : await secretIn(tokenFile)
  const remote = { url, branch, token, user, tokenSetting: 'tokenFile', stalled: look.stalled }
  const copy = new GitCopy(join(home, 'copy.git'), remote)
  const commit = await copy.mirror()
  if (commit === look.has) return undefined
  const { entry } = await (await CommitFiles.of(copy, url, commit)).find(path)
  // A mistyped path is no wish to remove everything.
  if (entry?.children === undefined)
    throw unreadable(`folder ${path} not found at commit ${commit.slice(0, 12)}`)
  const sizes = sizesBelow(entry)
  refuseLarge(
    sizes.length,
    sizes.reduce((sum, size) => sum + size, 0),
  )
  const folder = join(home, 'files')
  const clear = () => rm(folder, { recursive: true, force: true })
  await clear()
  try {
    await mkdir(folder)
    await copy.writeTree(entry.id, folder)
    const root = await realpath(folder)
    await removeDelivered(root)
    return { mark: commit, commit, files: await manifestsIn(root, await listFolder(root), look.known) }
  } finally {
    await clear()
  }
}

/** An offer's author decides what runners commit, and must not get a file into the catalog or a module that way. */
async function removeDelivered(root: string): Promise<void> {
  for (const file of (await listFolder(root)).candidates.map(name => join(root, name))) {
    // A link may lead to a file that is removed already.
    const text = existsSync(file) ? await readFile(file, 'utf8') : ''
    if (writtenFor(text) !== undefined) await rm(file)
  }
}

function sizesBelow({ children, sizeBytes }: Entry): readonly number[] {
  return children === undefined ? [sizeBytes] : [...children.values()].flatMap(sizesBelow)
}

/** Read at each use, so that people can renew it while central runs. */
async function secretIn(file: string): Promise<string> {
  let secret = ''
  try {
    const found = await stat(file)
    if (found.isFile() && found.size <= SECRET_BYTES_MAX) secret = (await readFile(file, 'utf8')).trim()
  } catch (cause) {
    throw unreadableFile(`cannot read ${file}`, cause)
  }
  if (/^.+$/.test(secret)) return secret
  throw unreadable(`${file} must be a file that contains only the secret, on one line`)
}
