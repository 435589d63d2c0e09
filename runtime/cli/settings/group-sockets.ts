import { resolve } from 'node:path'
import { isName } from '../../../actors/domain/names.ts'
import { gidOf } from './agent-settings.ts'
import type { Settings } from './resolve-settings.ts'
import { usageError, invalidValue } from '../arguments.ts'

export interface GroupSocketSetting {
  /** An absolute path. */
  readonly path: string
  readonly groups: readonly string[]
  /** The Unix group that owns the socket. Default: the agent's own. */
  readonly gid?: number
}

/** Returns one socket per path from `--group-socket` and `--group-socket-owner`. Throws `KONOR_CLI_USAGE`. */
export function groupSocketsOf(
  settings: Pick<Settings, 'list'>,
  mainPath: string,
): readonly GroupSocketSetting[] {
  const paths = byGroup(settings, 'group-socket', 'PATH')
  const owners = byGroup(settings, 'group-socket-owner', 'UNIX-GROUP')
  const groupWithoutSocket = [...owners.keys()].find(group => !paths.has(group))
  if (groupWithoutSocket !== undefined)
    throw usageError(
      `--group-socket-owner: group ${groupWithoutSocket} has no socket. Add --group-socket ${groupWithoutSocket}=PATH`,
    )
  const sockets = new Map<string, GroupSocketSetting>()
  for (const [group, given] of paths) {
    const path = resolve(given)
    if (path === resolve(mainPath))
      throw usageError(`--group-socket ${group}: ${path} is the agent's main socket. Choose another path`)
    const owner = owners.get(group)
    const gid = owner === undefined ? undefined : gidOf('group-socket-owner', owner)
    const shared = sockets.get(path)
    if (shared !== undefined && shared.gid !== gid)
      throw usageError(`--group-socket-owner: the groups that share ${path} need the same owner`)
    sockets.set(path, { path, groups: [...(shared?.groups ?? []), group], ...(gid !== undefined && { gid }) })
  }
  return [...sockets.values()]
}

function byGroup(settings: Pick<Settings, 'list'>, flag: string, what: string): ReadonlyMap<string, string> {
  const values = new Map<string, string>()
  for (const text of settings.list(flag)) {
    const [, group = '', value] = /^([^=]+)=(.+)$/.exec(text) ?? []
    if (value === undefined || !isName(group)) throw invalidValue(`--${flag}`, `GROUP=${what}`, text)
    if (values.has(group)) throw usageError(`--${flag}: group ${group} is specified twice`)
    values.set(group, value)
  }
  return values
}
