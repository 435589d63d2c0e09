import type { Dirent } from 'node:fs'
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
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { ComposeVolume } from './compose-model.ts'
import { LIST } from './folder-files.ts'

/** Files that keep an otherwise empty folder in Git. */
export const PLACEHOLDERS = ['.gitkeep', '.keep', '.gitignore']

const FILE_NAME = /\.(json|ya?ml|toml|ini|conf|cfg|txt|log|env|xml|db|sqlite3?|pem|key|crt)$/i

export interface AppFolders {
  /** konta's data directory. Its contents are created and removed with releases. */
  readonly data: string
  /** The application's folder in its release. */
  readonly release: string
  /** The application's persistent folder on this server, shared by all its releases. */
  readonly shared: string
  /** The persistent paths that the user must restore. An empty replacement would be in the way. */
  readonly vanished?: readonly string[]
}

/**
 * Redirects mounts such as `./data`, where Git has no files, to a folder that outlives all releases. The application
 * writes there, and each release has its own folder. Other mounts are unchanged.
 */
export async function persistentMounts(
  volumes: readonly ComposeVolume[],
  { data, release, shared, vanished = [] }: AppFolders,
  isDryRun = false,
): Promise<readonly ComposeVolume[]> {
  const own: ComposeVolume[] = []
  // A release may contain more of the repository than the application's folder.
  const root = join(data, ...relative(data, release).split('/').slice(0, 3))
  for (const volume of volumes) {
    const { type, source = '', read_only: isRead = false } = volume
    const path = relative(release, source)
    // The server's .env is already in every release.
    if (type !== 'bind' || path === '' || path === '.env') continue
    // Compose also reads this file, so the release links to the server's copy.
    if ((await readlink(source).catch(() => undefined)) === join(shared, path)) {
      own.push({ ...volume, source: join(shared, path) })
      continue
    }
    const isInRelease = !isOutside(relative(root, source))
    const linked = isInRelease ? await resolveMountSymlink(root, source, path) : undefined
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
      // A backup may mount the whole data directory, and any application may mount the persistent folders.
      const isPersistent = source === data || !isOutside(relative(join(data, 'shared'), source))
      // A read-only mount cannot lose data, but a missing source would become an empty folder.
      const isOfGit = isInRelease && (await hasTrackedFiles(root, source))
      const isSeen = isRead && (isInRelease ? isOfGit : await exists(source))
      if (isPersistent || isSeen || isOutside(relative(data, source))) continue
      if (isOfGit)
        throw failed(
          `${path} is outside the application's folder, so data written there is lost with the release: mount it with :ro, or use a named volume`,
        )
      throw failed(
        `${path} is outside the application's folder and inside ${data}, which is reserved for konta: mount a named volume or another absolute path`,
      )
    }
    const kept = join(shared, path)
    if (await hasTrackedFiles(root, source)) {
      if (!(await hasFiles(kept))) continue
      throw failed(
        `Git now has files in ./${path}, but the application has written files to ${kept}: move one of the two, then run konta retry`,
      )
    }
    // This happens after a manual `docker compose up`. The files may be the only data, and the application would start
    // without them.
    if ((await hasFiles(source)) && !(await hasFiles(kept)))
      throw failed(
        `${source} has files that are not from Git, and ${kept} has none: move them there or remove them, then run konta retry`,
      )
    own.push({ ...volume, source: kept })
    if (isDryRun || vanished.includes(kept)) continue
    await createSource(kept, volume.target)
    if (!(await hasFiles(source)) && !(await hasFiles(kept))) await makeFoldersOf(source, kept)
  }
  return own
}

/**
 * Returns the server path that a symlink in the release redirects a mount to, such as a large disk. Undefined if the
 * mount stays inside the release.
 */
async function resolveMountSymlink(root: string, source: string, path: string): Promise<string | undefined> {
  let there = source
  while (there !== root && (await lstat(there).catch(() => undefined)) === undefined) there = dirname(there)
  const real = await realpath(there).catch(() => undefined)
  if (real === undefined) {
    const target = await readlink(there)
    // The disk may not be mounted, and Docker would create an empty folder.
    if (target.startsWith('/')) throw failed(`./${path} links to ${target}, which does not exist`)
    return undefined
  }
  return isOutside(relative(await realpath(root), real)) ? join(real, relative(there, source)) : undefined
}

/** Creates a mount's source. Docker would always create a folder, even for a file such as a proxy's `acme.json`. */
async function createSource(kept: string, target: string): Promise<void> {
  const isFile = FILE_NAME.test(kept) && FILE_NAME.test(target)
  // An empty folder with a file's name comes from Docker or an older konta. A non-empty one is in use.
  if (isFile) await rmdir(kept).catch(() => undefined)
  if (await exists(kept)) return
  await mkdir(isFile ? dirname(kept) : kept, { recursive: true })
  // The file may later hold keys.
  if (isFile) await (await open(kept, 'a', 0o600)).close()
  await chmod(kept, isFile ? 0o600 : 0o755)
}

/** Applications expect the empty folders that Git keeps for them, such as `data/uploads`. */
async function makeFoldersOf(source: string, kept: string): Promise<void> {
  if (!(await exists(source))) return
  for (const entry of await readdir(source, { withFileTypes: true })) {
    const folder = join(kept, entry.name)
    if (!entry.isDirectory() || (await exists(folder))) continue
    await mkdir(folder)
    await chmod(folder, 0o755)
    await makeFoldersOf(join(source, entry.name), folder)
  }
}

async function exists(path: string): Promise<boolean> {
  return (await stat(path).catch(() => undefined)) !== undefined
}

function isOutside(path: string): boolean {
  return path === '..' || path.startsWith('../')
}

/** Uses the release's file list, because Docker and containers also create files in the release. */
async function hasTrackedFiles(root: string, source: string): Promise<boolean> {
  if (!(await hasFiles(source))) return false
  if (!(await exists(`${root}${LIST}`))) return true
  const place = relative(await realpath(root), await realpath(source))
  const listed = Object.keys(JSON.parse(await readFile(`${root}${LIST}`, 'utf8')) as object)
  const within = place === '' ? '' : `${place}/`
  return listed.some(
    file => file === place || (file.startsWith(within) && !PLACEHOLDERS.includes(basename(file))),
  )
}

export async function hasFiles(path: string, except: readonly string[] = []): Promise<boolean> {
  try {
    if (!(await stat(path)).isDirectory()) return true
    for (const entry of await readdir(path, { withFileTypes: true })) {
      const child = join(path, entry.name)
      if (!except.includes(child) && (entry.isDirectory() ? await hasFiles(child, except) : isContent(entry)))
        return true
    }
    return false
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code === 'ENOENT') return false
    // A database denies other users access to its folder.
    if ((thrown as NodeJS.ErrnoException).code === 'EACCES') return true
    throw thrown
  }
}

function isContent(entry: Dirent): boolean {
  return !entry.isSocket() && !entry.isFIFO() && !PLACEHOLDERS.includes(entry.name)
}

function failed(message: string): KonorError {
  return new KonorError('KONOR_APPS_FAILED', message)
}
