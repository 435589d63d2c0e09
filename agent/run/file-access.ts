import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'

/** What `--file-mode` and `--file-owner` require. A file retains the properties that are absent. */
export interface FileAccess {
  readonly mode?: number
  readonly uid?: number
  readonly gid?: number
}

const ID_MAX = 2 ** 32 - 2
const LOOKUP_TIMEOUT_MS = 10_000

/** Parses an octal mode, and `USER`, `USER:GROUP` or `:GROUP` with names or numbers. Throws `KONOR_RUN_USAGE`. */
export function parseFileAccess(mode: string | undefined, owner: string | undefined): FileAccess {
  if (mode !== undefined && !/^0?[0-7]{3}$/.test(mode))
    throw new KonorError('KONOR_RUN_USAGE', `--file-mode ${mode}: expected an octal mode such as 0640`)
  if (owner !== undefined && !/^(?=.)([^:-][^:]*)?(:[^:-][^:]*)?$/.test(owner))
    throw new KonorError('KONOR_RUN_USAGE', `--file-owner ${owner}: expected USER, USER:GROUP or :GROUP`)
  const [user, group] = owner?.split(':') ?? []
  return {
    ...(mode === undefined ? {} : { mode: Number.parseInt(mode, 8) }),
    ...(user ? { uid: idOf('passwd', user) } : {}),
    ...(group ? { gid: idOf('group', group) } : {}),
  }
}

/** Whether a file has the required mode and owner. */
export function hasAccess(
  file: Required<FileAccess>,
  { mode, uid = file.uid, gid = file.gid }: FileAccess,
): boolean {
  return uid === file.uid && gid === file.gid && (mode === undefined || mode === (file.mode & 0o7777))
}

/** A minimal container has no `getent`, and the local file has no directory accounts, so both are searched. */
function idOf(database: 'passwd' | 'group', name: string): number {
  if (/^\d+$/.test(name) && Number(name) <= ID_MAX) return Number(name)
  const idIn = (records: string | null): string | undefined =>
    records
      ?.split('\n')
      .find(record => record.startsWith(`${name}:`))
      ?.split(':')[2]
  const path = `/etc/${database}`
  const id =
    idIn(existsSync(path) ? readFileSync(path, 'utf8') : null) ??
    idIn(spawnSync('getent', [database, name], { encoding: 'utf8', timeout: LOOKUP_TIMEOUT_MS }).stdout)
  if (id !== undefined) return Number(id)
  const kind = database === 'passwd' ? 'user' : 'group'
  throw new KonorError('KONOR_RUN_USAGE', `--file-owner: this machine has no ${kind} ${name}`)
}
