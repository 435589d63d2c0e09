import {
  chmod,
  lstat,
  mkdir,
  open,
  readdir,
  readFile,
  readlink,
  realpath,
  rmdir,
  stat,
} from 'node:fs/promises'
import { basename, dirname, join, relative } from 'node:path'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { ComposeVolume } from './compose-model.ts'
import { LIST } from './folder-files.ts'

/** Files by which people keep an otherwise empty folder in Git. */
export const PLACEHOLDERS = ['.gitkeep', '.keep', '.gitignore']

const FILE_NAME = /\.(json|ya?ml|toml|ini|conf|cfg|txt|log|env|xml|db|sqlite3?|pem|key|crt)$/i

export interface AppFolders {
  /** Konta's own: what is in there comes and goes with its releases. */
  readonly data: string
  /** Of the application in its release. */
  readonly release: string
  /** What the application has on this server, whatever its release. */
  readonly shared: string
}

/**
 * The mounts of `./data` and the like where Git has no files: an application writes there, and each release has a
 * folder of its own. So they are mounted from one that outlives all releases. Other mounts are left as they are.
 */
export async function ownMounts(
  volumes: readonly ComposeVolume[],
  { data, release, shared }: AppFolders,
): Promise<readonly ComposeVolume[]> {
  const own: ComposeVolume[] = []
  // A release may hold more of the repository than the folder of its application.
  const root = join(data, ...relative(data, release).split('/').slice(0, 3))
  for (const volume of volumes) {
    const { type, source = '', read_only: isRead = false } = volume
    const path = relative(release, source)
    // The own .env of this server is in every release already.
    if (type !== 'bind' || path === '' || path === '.env') continue
    const isInRelease = !isOutside(relative(root, source))
    const linked = isInRelease ? await linkedTo(root, source, path) : undefined
    if (linked !== undefined) {
      if (!isOutside(relative(data, linked)))
        throw failed(`./${path} links into ${data}, which is reserved for konta`)
      if (!isOutside(path) && (await hasFiles(join(shared, path))))
        throw failed(
          `./${path} links to ${linked}, but the application has been writing to ${join(shared, path)}: move that data, then run konta retry`,
        )
      own.push({ ...volume, source: linked })
      continue
    }
    if (isOutside(path)) {
      // A backup may have all of the data directory, and any application what outlives its releases.
      const isLasting = source === data || !isOutside(relative(join(data, 'shared'), source))
      // What is only read can lose nothing; what is not there would be an empty folder.
      const isOfGit = isInRelease && (await hasFilesOfGit(root, source))
      const isSeen = isRead && (isInRelease ? isOfGit : await isThere(source))
      if (isLasting || isSeen || isOutside(relative(data, source))) continue
      if (isOfGit)
        throw failed(
          `${path} is outside the application's folder, so data written there is lost with the release: mount it with :ro, or use a named volume`,
        )
      throw failed(
        `${path} is outside the application's folder and inside ${data}, which is reserved for konta: mount a named volume or another absolute path`,
      )
    }
    const kept = join(shared, path)
    if (await hasFilesOfGit(root, source)) {
      if (!(await hasFiles(kept))) continue
      throw failed(
        `Git now has files in ./${path}, but the application has written files to ${kept}: move one of the two, then run konta retry`,
      )
    }
    // As after `docker compose up` by hand: these may be the only data, and the application would start without them.
    if ((await hasFiles(source)) && !(await hasFiles(kept)))
      throw failed(
        `${source} has files that are not from Git, and ${kept} has none: move them there or remove them, then run konta retry`,
      )
    await make(kept, volume.target)
    if (!(await hasFiles(source)) && !(await hasFiles(kept))) await makeFoldersOf(source, kept)
    own.push({ ...volume, source: kept })
  }
  return own
}

/** Where on the server a link in the release takes a mount, as to a large disk; undefined where it stays within. */
async function linkedTo(root: string, source: string, path: string): Promise<string | undefined> {
  let there = source
  while (there !== root && (await lstat(there).catch(() => undefined)) === undefined) there = dirname(there)
  const real = await realpath(there).catch(() => undefined)
  if (real === undefined) {
    const target = await readlink(there)
    // As with a disk that is not mounted: Docker would make an empty folder.
    if (target.startsWith('/')) throw failed(`./${path} links to ${target}, which does not exist`)
    return undefined
  }
  return isOutside(relative(await realpath(root), real)) ? join(real, relative(there, source)) : undefined
}

/** Docker would make a folder of each name, as of the `acme.json` that a proxy keeps its certificates in. */
async function make(kept: string, target: string): Promise<void> {
  const isFile = FILE_NAME.test(kept) && FILE_NAME.test(target)
  // An empty folder of the name of a file is from Docker, or from an earlier konta; one with files is in use.
  if (isFile) await rmdir(kept).catch(() => undefined)
  if (await isThere(kept)) return
  await mkdir(isFile ? dirname(kept) : kept, { recursive: true })
  // It may come to hold keys.
  if (isFile) await (await open(kept, 'a', 0o600)).close()
  await chmod(kept, isFile ? 0o600 : 0o755)
}

/** Programs expect the empty folders that Git keeps for them, as `data/uploads`. */
async function makeFoldersOf(source: string, kept: string): Promise<void> {
  if (!(await isThere(source))) return
  for (const entry of await readdir(source, { withFileTypes: true })) {
    const folder = join(kept, entry.name)
    if (!entry.isDirectory() || (await isThere(folder))) continue
    await mkdir(folder)
    await chmod(folder, 0o755)
    await makeFoldersOf(join(source, entry.name), folder)
  }
}

async function isThere(path: string): Promise<boolean> {
  return (await stat(path).catch(() => undefined)) !== undefined
}

function isOutside(path: string): boolean {
  return path === '..' || path.startsWith('../')
}

/** By the list of the release, since Docker and containers make files in it too. */
async function hasFilesOfGit(root: string, source: string): Promise<boolean> {
  if (!(await hasFiles(source))) return false
  if (!(await isThere(`${root}${LIST}`))) return true
  const place = relative(await realpath(root), await realpath(source))
  const listed = Object.keys(JSON.parse(await readFile(`${root}${LIST}`, 'utf8')) as object)
  const within = place === '' ? '' : `${place}/`
  return listed.some(
    file => file === place || (file.startsWith(within) && !PLACEHOLDERS.includes(basename(file))),
  )
}

async function hasFiles(path: string): Promise<boolean> {
  try {
    if (!(await stat(path)).isDirectory()) return true
    for (const entry of await readdir(path, { withFileTypes: true }))
      if (entry.isDirectory() ? await hasFiles(join(path, entry.name)) : !PLACEHOLDERS.includes(entry.name))
        return true
    return false
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code === 'ENOENT') return false
    // A database closes its folder to other users.
    if ((thrown as NodeJS.ErrnoException).code === 'EACCES') return true
    throw thrown
  }
}

function failed(message: string): KonorError {
  return new KonorError('KONOR_APPS_FAILED', message)
}
