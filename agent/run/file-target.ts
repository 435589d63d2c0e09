import { constants, existsSync } from 'node:fs'
import { type FileHandle, mkdir, open } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { type WalkedPath, walkPath } from './walk-path.ts'

const NEW_FOLDER_MODE = 0o755
const SETGID = 0o2000
const FOLDER_FLAGS = constants.O_RDONLY | constants.O_DIRECTORY | constants.O_NOFOLLOW
/** On Linux, a path below this folder starts at an open folder, even if that was renamed or replaced since. */
const OPEN_FILES = '/proc/self/fd'

export interface TargetOptions {
  /** As root, refuse every link that another user owns. That user could redirect the access to any file. */
  readonly isGuarded: boolean
  readonly makesFolders?: boolean
}

/** Calls `act` with the path that `path` leads to. The file need not exist. `act` must not follow a link there. */
export async function withTarget<Result>(
  path: string,
  options: TargetOptions,
  act: (target: string) => Promise<Result>,
): Promise<Result> {
  const { real, steps } = walkPath(path)
  return holdFolder({ real: dirname(real), steps }, options, folder => act(join(folder, basename(real))))
}

/** Like `withTarget`, for work on several files of one folder. */
export async function withFolder<Result>(
  path: string,
  options: TargetOptions,
  act: (folder: string) => Promise<Result>,
): Promise<Result> {
  return holdFolder(walkPath(path), options, act)
}

async function holdFolder<Result>(
  { real, steps }: WalkedPath,
  { isGuarded, makesFolders = false }: TargetOptions,
  act: (folder: string) => Promise<Result>,
): Promise<Result> {
  const isStrict = isGuarded && process.geteuid?.() === 0
  const foreign = steps.find(({ stats }) => stats.isSymbolicLink() && stats.uid !== 0)
  if (isStrict && foreign !== undefined)
    throw new Error(`root does not own the symbolic link ${foreign.path}: use the real path`)
  // Holding each folder open prevents a link from replacing it after the check.
  const holdsFolders = isStrict && existsSync(OPEN_FILES)
  const held: FileHandle[] = []
  let [folder, realFolder] = ['/', '/']
  try {
    for (const name of real.split('/').filter(Boolean)) {
      const next = join(folder, name)
      if (makesFolders && !existsSync(next)) await makeFolder(next)
      const handle = holdsFolders ? await open(next, FOLDER_FLAGS) : undefined
      if (handle !== undefined) held.push(handle)
      folder = handle === undefined ? next : `${OPEN_FILES}/${handle.fd}`
      realFolder = join(realFolder, name)
    }
    return await act(folder)
  } catch (thrown) {
    if (thrown instanceof Error) thrown.message = thrown.message.replaceAll(folder, () => realFolder)
    throw thrown
  } finally {
    for (const handle of held) await handle.close()
  }
}

/** The mode ignores the umask, because the file's reader may be another user. The file's own mode protects it. */
async function makeFolder(path: string): Promise<void> {
  // Another service may have just created it.
  if ((await mkdir(path, { recursive: true, mode: NEW_FOLDER_MODE })) === undefined) return
  const folder = await open(path, FOLDER_FLAGS)
  try {
    const { mode } = await folder.stat()
    if ((mode & NEW_FOLDER_MODE) !== NEW_FOLDER_MODE) await folder.chmod(NEW_FOLDER_MODE | (mode & SETGID))
  } finally {
    await folder.close()
  }
}
