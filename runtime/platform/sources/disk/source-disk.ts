import { existsSync } from 'node:fs'
import { mkdir, readFile, realpath, rm, stat } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { unreadableFile } from '../../../../actors/domain/errors/unreadable-file.ts'
import { BRANCH_DEFAULT, type SourceSpec } from '../../../core/contract/source-views.ts'
import { CommitFiles, type Entry } from '../../../lib/git/commit-files.ts'
import { deploymentPathInHeader } from '../../../lib/git/delivered-file.ts'
import { GitMirror } from '../../../lib/git/git-mirror.ts'
import { type FoundFile, listFolder, manifestsIn, refuseLarge, unreadable } from './source-folder.ts'

const SECRET_BYTES_MAX = 16 * 1024

export interface SourceReadRequest {
  readonly name: string
  readonly spec: SourceSpec
  /** The `mark` of the files that the caller already has. */
  readonly has: string | undefined
  /** Files that previously declared resources. They count as manifests even if their `apiVersion` is now broken. */
  readonly known: ReadonlySet<string>
  /** Git is killed when this resolves with a reason. */
  readonly stalled: Promise<string>
}

export interface SourceFiles {
  /** A fingerprint that changes when the files change. */
  readonly mark: string
  readonly commit?: string
  readonly files: readonly FoundFile[]
}

/** Central's access to sources. Only one read per source name may run at a time. */
export interface SourceDisk {
  /** Returns the current manifests, or `undefined` if they are unchanged. Throws if the source cannot be read. */
  read(request: SourceReadRequest): Promise<SourceFiles | undefined>
  /** Removes the local clone of a source. */
  forget(name: string): Promise<void>
  secretIn(file: string): Promise<string>
}

/** Stores a clone of each repository under `sources/` in the data directory. A missing clone is recreated. */
export function createSourceDisk(dataDir: string): SourceDisk {
  const directoryOf = (name: string): string => resolve(dataDir, 'sources', name)
  return {
    read: request =>
      isPlainFolder(request.spec) ? readFolder(request) : readRepository(request, directoryOf(request.name)),
    forget: name => rm(directoryOf(name), { recursive: true, force: true }),
    secretIn,
  }
}

/** If a local folder is a Git repository, only its commits count, as for a remote one. */
function isPlainFolder({ url, branch }: SourceSpec): boolean {
  const has = (name: string): boolean => existsSync(join(url, name))
  return url.startsWith('/') && branch === undefined && !has('.git') && !(has('HEAD') && has('objects'))
}

async function readFolder({
  spec: { url, path = '' },
  has,
  known,
}: SourceReadRequest): Promise<SourceFiles | undefined> {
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

async function readRepository(request: SourceReadRequest, home: string): Promise<SourceFiles | undefined> {
  const { url, branch = BRANCH_DEFAULT, path = '', tokenFile, user } = request.spec
  const token = tokenFile === undefined ? undefined : await secretIn(tokenFile)
  const remote = { url, branch, token, user, tokenSetting: 'tokenFile', stalled: request.stalled }
  const copy = new GitMirror(join(home, 'copy.git'), remote)
  const commit = await copy.mirror()
  if (commit === request.has) return undefined
  const { entry } = await (await CommitFiles.of(copy, url, commit)).find(path)
  // A mistyped path must not be treated as a request to delete everything.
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
    return { mark: commit, commit, files: await manifestsIn(root, await listFolder(root), request.known) }
  } finally {
    await clear()
  }
}

/**
 * Ignores files that runners committed. An offer's author controls their content, and must not be able to inject files
 * into the catalog or a module.
 */
async function removeDelivered(root: string): Promise<void> {
  for (const file of (await listFolder(root)).candidates.map(name => join(root, name))) {
    // A symlink may point to a file that was already removed.
    const text = existsSync(file) ? await readFile(file, 'utf8') : ''
    if (deploymentPathInHeader(text) !== undefined) await rm(file)
  }
}

function sizesBelow({ children, sizeBytes }: Entry): readonly number[] {
  return children === undefined ? [sizeBytes] : [...children.values()].flatMap(sizesBelow)
}

/** Reads the file on every use, so that users can rotate the secret while central runs. */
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
