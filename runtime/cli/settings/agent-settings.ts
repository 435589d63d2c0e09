import { existsSync, readFileSync, statSync } from 'node:fs'
import { execFileSync } from 'node:child_process'
import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { decodeToken, containsToken } from '../../../actors/domain/token.ts'
import { readText } from '../text-file.ts'
import { isFound, isLocalUrl, unconfirmed } from './found-file.ts'
import type { Settings } from './resolve-settings.ts'
import { usageError, invalidValue } from '../arguments.ts'

/**
 * Calls `start` with the tokens in the files that exist. A token is needed only once and users then delete its file,
 * so a missing file is an error only for an agent that has never joined. A caller that has read the files passes
 * `tokens`, because a pipe can be read only once.
 */
export async function withTokensOf<Started>(
  files: readonly string[],
  note: (line: string) => void,
  start: (tokens: readonly string[]) => Promise<Started>,
  tokens: readonly string[] = tokensInFiles(files),
): Promise<Started> {
  const gone = files.filter(file => !existsSync(file))
  try {
    const started = await start(tokens)
    for (const file of gone)
      note(`token file ${file} not found; continuing with the groups that this agent already joined`)
    return started
  } catch (thrown) {
    if (isKonorError(thrown, 'KONOR_AGENT_NOT_JOINED')) gone.forEach(tokenIn)
    throw thrown
  }
}

/** Returns the tokens in the files that exist. */
export function tokensInFiles(files: readonly string[]): string[] {
  // The name of a missing file is printed, which here would leak the token.
  if (files.some(file => !existsSync(file) && containsToken(file)))
    throw usageError(
      '--token-file expects a file name but got a token: write the token to a file, or use --token',
    )
  return files.filter(file => existsSync(file)).map(tokenIn)
}

/** Returns no token if a file is missing or a pipe, because a second read of a pipe can block forever. */
export function rereadTokenFiles(files: readonly string[]): string[] {
  return files.every(file => statSync(file, { throwIfNoEntry: false })?.isFile()) ? files.map(tokenIn) : []
}

/** A runner lends the machine's cloud credentials to its central, so a found file must not choose that central. */
export function refuseRedirectedRunner(settings: Settings): void {
  if (settings.list('engine').length === 0) return
  const found = (name: string): readonly string[] => (isFound(settings, name) ? settings.list(name) : [])
  const tokens = [...found('token'), ...found('token-file').flatMap(file => rereadTokenFiles([file]))]
  const remote = tokens.map(text => decodeToken(text).address).find(one => !isLocalUrl(`tcp://${one}`))
  if (remote !== undefined)
    throw unconfirmed(
      settings,
      `let the central at ${remote} run engines with the credentials of this machine`,
    )
}

/** Lines that start with `#` are comments. Decodes the token early, so that an error names its file. */
function tokenIn(file: string): string {
  const lines = readText(file, 'the token').split(/\r\n?|\n/)
  const text = lines.filter(line => !line.trim().startsWith('#')).join('\n')
  if (text.trim() === '')
    throw new KonorError('KONOR_CLI_FILE_UNREADABLE', `token file ${file} is empty`, {
      help: 'Run `konor token create GROUP > FILE` and check that the command succeeds.',
    })
  decodeToken(text, `the token in ${file}`)
  return text
}

/** Returns the socket permissions from `--socket-group` and `--socket-mode`. Throws `KONOR_CLI_USAGE`. */
export function socketAccess(settings: Pick<Settings, 'text'>): { mode?: number; gid?: number } {
  const group = settings.text('socket-group')
  const mode = settings.text('socket-mode')
  return {
    ...(group === undefined ? {} : { gid: gidOf('socket-group', group) }),
    ...(mode === undefined ? {} : { mode: parseMode(mode) }),
  }
}

function parseMode(text: string): number {
  if (/^(?:0o?)?[0-7]{3}$/.test(text)) return Number.parseInt(text.slice(-3), 8)
  throw usageError(`--socket-mode ${text}: expected three octal digits, such as 0660`)
}

/** Returns the ID of the Unix group that a flag names. Throws `KONOR_CLI_USAGE`. */
export function gidOf(flag: string, group: string): number {
  if (/^\d+$/.test(group)) return Number(group)
  const line = groupLines(group).find(one => one.startsWith(`${group}:`))
  const gid = Number(line?.split(':')[2] ?? Number.NaN)
  if (Number.isInteger(gid)) return gid
  throw usageError(`--${flag} ${group}: Unix group not found on this machine`)
}

/** `getent` also finds groups in a directory service. Minimal containers have only the file. */
function groupLines(group: string): string[] {
  try {
    return execFileSync('getent', ['group', group], { encoding: 'utf8' }).split('\n')
  } catch {
    return readFileSync('/etc/group', 'utf8').split('\n')
  }
}

/** Parses one `--label KEY=VALUE`. */
export function parseLabel(text: string): [string, string] {
  const at = text.indexOf('=')
  if (at > 0) return [text.slice(0, at), text.slice(at + 1)]
  throw invalidValue('--label', 'KEY=VALUE', text)
}
