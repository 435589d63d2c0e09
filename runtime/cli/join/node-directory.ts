// The data directory of `konor run --join`. It decides which node a start is, and where that node's socket is.
import { lstatSync, mkdirSync, readdirSync, readFileSync } from 'node:fs'
import { rename, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import process from 'node:process'
import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Token } from '../../../actors/domain/token.ts'
import { fingerprintOf } from '../../../agent/run/run-state.ts'
import { listenUnixSocket, PATH_MAX_BYTES } from '../../../agent/socket/unix-socket.ts'
import { claimDirectory, type ReleaseDirectory } from '../../lib/ports/node/claim-directory.ts'
import { tryParseJson } from '../../lib/text/try-parse-json.ts'
import { usageError } from '../arguments.ts'
import { defaultDataDir, isWritable, writableDataDir } from '../settings/default-paths.ts'
import type { Settings } from '../settings/resolve-settings.ts'

/** Maximum number of equal commands that run at once in one parent directory. */
const COPIES_MAX = 256
const LAST_JOIN_FILE = 'last-join.json'

export interface NodeDirectory {
  readonly path: string
  readonly release: ReleaseDirectory
}

/** What a start needs to know while central is down. */
export interface LastJoin {
  readonly node: string
  readonly group: string
  /** The group's `processes`. */
  readonly processes: readonly string[]
}

export interface DirectoryChoice {
  readonly settings: Settings
  /** Equal for each start of one service. */
  readonly service: unknown
  readonly tokens: readonly Token[]
  readonly warn: (line: string) => void
}

/**
 * Locks `--data`, or else the first free directory `run-SERVICE-GROUPS-N`. The name has the tokens' groups instead of
 * the tokens, so a renewed token finds the same directory. Throws `KONOR_AGENT_LOCKED`, `KONOR_AGENT_NOT_JOINED`,
 * `KONOR_AGENT_DISK` and `KONOR_CLI_USAGE`.
 */
export async function claimNodeDirectory(choice: DirectoryChoice): Promise<NodeDirectory> {
  const { settings } = choice
  const isNamed = settings.origin('data') === 'flag'
  const first = isNamed ? writableDataDir(settings.text('data'), process.env) : defaultStem(choice)
  for (let copy = 1; copy <= (isNamed ? 1 : COPIES_MAX); copy++) {
    const path = isNamed ? first : `${first}-${copy}`
    const release = await lock(path)
    if (release !== undefined) return { path, release }
  }
  const used = isNamed
    ? `another agent is using ${first}`
    : `${COPIES_MAX} copies of this command are running`
  throw new KonorError('KONOR_AGENT_LOCKED', `${used}: use a different --data`)
}

function defaultStem({ settings, service, tokens, warn }: DirectoryChoice): string {
  const parent = parentDirectory(settings.text('data'), warn)
  const prefix = `run-${shortHash([process.getuid?.(), process.cwd(), settings.text('name'), service])}-`
  const groups = new Set(tokens.map(({ cluster, group, id }) => `${cluster} ${group ?? id}`))
  if (groups.size > 0) return join(parent, prefix + shortHash([...groups].sort()))
  // The token file may be deleted after the first start.
  const names = lstatSync(parent, { throwIfNoEntry: false }) ? readdirSync(parent) : []
  const joined = names.filter(name => name.startsWith(prefix) && readLastJoin(join(parent, name)))
  const [stem, other] = new Set(joined.map(name => name.replace(/-\d+$/, '')))
  if (stem !== undefined && other === undefined) return join(parent, stem)
  const [file] = settings.list('token-file')
  const missing = file === undefined ? 'no join token' : `token file ${file} not found`
  const why = stem === undefined ? 'has not joined before' : 'has joined with tokens of several groups'
  throw new KonorError('KONOR_AGENT_NOT_JOINED', `${missing}, and this command ${why}`, {
    help: 'Create a token with `konor token create GROUP --ephemeral`, and pass it in KONOR_TOKEN or --token-file.',
  })
}

/** An image may set `KONOR_DATA` for its own user, and run as another one that has no home either. */
function parentDirectory(configured: string | undefined, warn: (line: string) => void): string {
  const usual = resolve(configured ?? defaultDataDir(process.env))
  if (isWritable(usual)) return usual
  const temporary = join(tmpdir(), `konor-${process.getuid?.()}`)
  if (!isWritable(temporary) || !makePrivate(temporary))
    throw usageError(
      `cannot write to ${usual} or ${temporary}: specify a writable data directory with --data or KONOR_DATA`,
    )
  warn(`cannot write to ${usual}: using ${temporary}. To keep the data, set --data or KONOR_DATA`)
  return temporary
}

/** Returns false if another user has created the folder, or can write to it. */
function makePrivate(folder: string): boolean {
  makeDirectory(folder)
  const found = lstatSync(folder)
  return found.isDirectory() && found.uid === process.getuid?.() && (found.mode & 0o022) === 0
}

function makeDirectory(path: string): void {
  try {
    mkdirSync(path, { recursive: true, mode: 0o700 })
  } catch (cause) {
    throw new KonorError('KONOR_AGENT_DISK', `cannot create ${path}: check the path and permissions`, {
      cause,
    })
  }
}

/** The agent's lock holds within one network namespace. A socket file also excludes containers that share a volume. */
async function lock(path: string): Promise<ReleaseDirectory | undefined> {
  makeDirectory(path)
  const release = await claimDirectory(path)
  if (release === undefined) return undefined
  try {
    const ignore = (): void => undefined
    const close = await listenUnixSocket({
      path: join(path, 'lock'),
      onStream: one => one.destroy(),
      onError: ignore,
    })
    return () => close().then(release)
  } catch (thrown) {
    // The path is too long for a socket, or the file system has no sockets.
    if (isKonorError(thrown, 'KONOR_SOCKET_PATH_INVALID')) return release
    await release()
    if (isKonorError(thrown, 'KONOR_SOCKET_IN_USE')) return undefined
    throw thrown
  }
}

/** The socket is in the data directory, unless that path is too long. Its name is not that of a host's agent. */
export function socketOf({ path }: NodeDirectory): string {
  const inside = join(path, 'run.sock')
  if (Buffer.byteLength(inside) <= PATH_MAX_BYTES) return inside
  return join(process.env['XDG_RUNTIME_DIR'] || '/tmp', `konor-run-${fingerprintOf(path).slice(0, 16)}.sock`)
}

/** Returns undefined for a directory that has not joined. A damaged file counts as missing, and is written again. */
export function readLastJoin(path: string): LastJoin | undefined {
  try {
    const { node, group, processes } = tryParseJson(
      readFileSync(join(path, LAST_JOIN_FILE), 'utf8'),
    ) as LastJoin
    const isValid = [node, group, ...processes].every(one => typeof one === 'string')
    return isValid ? { node, group, processes } : undefined
  } catch {
    // The file is missing, or has another shape.
    return undefined
  }
}

export async function writeLastJoin(path: string, last: LastJoin): Promise<void> {
  const file = join(path, LAST_JOIN_FILE)
  await writeFile(`${file}.new`, JSON.stringify(last), { flush: true })
  await rename(`${file}.new`, file)
}

function shortHash(value: unknown): string {
  return fingerprintOf(value).slice(0, 8)
}
