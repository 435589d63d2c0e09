import { chmod, chown, mkdir, mkdtemp, rm, stat, utimes, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { isKonorError } from '../../actors/domain/errors/konor-error.ts'
import { type HookContext, isHookNotRunnable, runHook } from './hook-command.ts'
import type { RenderedFile } from './rendered-files.ts'
import { checkFolderPrefix } from './temporary-copies.ts'
import { hasContent } from './write-files.ts'

/** Names the new content of the first `--file` for `--check`. Later files have `_2`, `_3` and so on appended. */
export const NEW_FILE = 'KONOR_NEW_FILE'

/** Bind-mounts each pair of arguments before `--`, then runs the remaining arguments. */
const MOUNT_AND_RUN = `
while [ "$1" != -- ]; do mount -n --bind "$1" "$2" 2>/dev/null || exit; shift 2; done
shift; exec "$@"`

/**
 * - `passed`: the check accepted the new content.
 * - `unread`: the check passed without opening a changed file. It may have had another process read the real path.
 * - `unavailable`: the check cannot run against staged files on this machine.
 */
export type StagedResult = 'passed' | 'unread' | 'unavailable'

export interface StagedCheck extends HookContext {
  readonly script: string
  readonly files: readonly RenderedFile[]
  /** The environment of the revision that the real files contain, if there is one. */
  readonly previousEnvironment: NodeJS.ProcessEnv | undefined
}

interface StagedFile {
  readonly path: string
  readonly stagedPath: string
  readonly isChanged: boolean
}

/**
 * Runs `--check` against copies of the new files, while the real files stay unchanged. A check that references
 * `$KONOR_NEW_FILE` reads the copies directly. Any other check runs in a private mount namespace, with the copies
 * mounted over the real paths. Throws `KONOR_RUN_CHECK_FAILED`.
 */
export async function checkStagedFiles(check: StagedCheck): Promise<StagedResult> {
  const folder = await mkdtemp(checkFolderPrefix()).catch(() => undefined)
  if (folder === undefined) return 'unavailable'
  try {
    const staged = await stageFiles(folder, check.files).catch(() => undefined)
    if (staged === undefined) return 'unavailable'
    if (!check.script.includes(NEW_FILE)) return await checkInNamespace(check, staged)
    const environment = { ...check.environment, ...newFileVariables(staged.map(file => file.stagedPath)) }
    const failure = await runHook('check', check.script, { ...check, environment })
    if (failure !== undefined) throw failure
    return 'passed'
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}

/** Whether later checks can run before the files are replaced. The files must exist. */
export async function canCheckStagedFiles(check: StagedCheck): Promise<boolean> {
  const mounts = check.files.map(({ path }) => ({ path, stagedPath: path }))
  return check.script.includes(NEW_FILE) || (await findWrapper(mounts, check)) !== undefined
}

/** `KONOR_NEW_FILE` and its numbered siblings. */
export function newFileVariables(paths: readonly string[]): Record<string, string> {
  return Object.fromEntries(paths.map((path, at) => [at === 0 ? NEW_FILE : `${NEW_FILE}_${at + 1}`, path]))
}

async function checkInNamespace(check: StagedCheck, staged: readonly StagedFile[]): Promise<StagedResult> {
  const changed = staged.filter(file => file.isChanged)
  const wrapper = await findWrapper(changed, check)
  if (wrapper === undefined) return 'unavailable'
  const paths = newFileVariables(staged.map(file => file.path))
  const environment = { ...check.environment, ...paths }
  const failure = await runHook('check', check.script, { ...check, environment, wrapper: wrapper(changed) })
  // Staging set the access times to 0. On a file system without access times, every file counts as unread.
  const read = await Promise.all(changed.map(async file => (await stat(file.stagedPath)).atimeMs > 0))
  if (failure === undefined) return read.every(Boolean) ? 'passed' : 'unread'
  if (isHookNotRunnable(failure) || failure.details?.['timedOut'] === true) throw failure
  const hasRead = read.some(Boolean)
  if (check.previousEnvironment === undefined) {
    if (hasRead) throw failure
    return 'unavailable'
  }
  // The namespace itself may be the cause, for example because sudo does not work in one. If so, the previous revision
  // also fails there.
  const previous = { ...check, environment: { ...check.previousEnvironment, ...paths } }
  if ((await runHook('check', check.script, { ...previous, wrapper: wrapper([]) })) === undefined)
    throw failure
  // The check read the new content. Its rejection is final unless the previous revision passes outside the namespace.
  if (hasRead && (await runHook('check', check.script, previous)) !== undefined) throw failure
  return 'unavailable'
}

type Mounts = readonly Pick<StagedFile, 'path' | 'stagedPath'>[]

/** Returns a builder for the `unshare` command line, or undefined if these mounts fail on this machine. */
async function findWrapper(
  mounts: Mounts,
  context: HookContext,
): Promise<((mounts: Mounts) => string[]) | undefined> {
  if (process.platform !== 'linux') return undefined
  // Other users need a user namespace. They keep their user ID, because many programs behave differently as root.
  const flags = process.getuid?.() === 0 ? [] : ['--map-current-user', '--keep-caps']
  const wrapper = (files: Mounts): string[] => {
    const pairs = files.flatMap(({ path, stagedPath }) => [stagedPath, path])
    return ['unshare', '--mount', ...flags, '/bin/sh', '-c', MOUNT_AND_RUN, 'sh', ...pairs, '--']
  }
  const quiet = ['/bin/sh', '-c', 'exec "$@" 2>/dev/null', 'sh', ...wrapper(mounts)]
  try {
    return (await runHook('check', ':', { ...context, wrapper: quiet })) === undefined ? wrapper : undefined
  } catch (thrown) {
    if (isKonorError(thrown, 'KONOR_RUN_START_FAILED')) return undefined
    throw thrown
  }
}

/** Each copy has the name, mode and owner of its file. The private folder hides the copies from other users. */
async function stageFiles(folder: string, files: readonly RenderedFile[]): Promise<StagedFile[]> {
  const staged: StagedFile[] = []
  for (const [at, { path, text, access }] of files.entries()) {
    const stagedPath = join(folder, String(at), basename(path))
    await mkdir(join(folder, String(at)))
    await writeFile(stagedPath, text, { mode: 0o600 })
    await utimes(stagedPath, 0, (await stat(stagedPath)).mtime)
    const real = await stat(path).catch(() => undefined)
    const { mode = real?.mode ?? 0o600, uid = real?.uid ?? -1, gid = real?.gid ?? -1 } = access ?? {}
    if (process.getuid?.() === 0) await chown(stagedPath, uid, gid)
    await chmod(stagedPath, mode & 0o777)
    staged.push({ path, stagedPath, isChanged: !(await hasContent({ path, text })) })
  }
  return staged
}
