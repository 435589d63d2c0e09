import { KeptApps } from '../../konta/kept-apps.ts'
import { reloadedSettings } from './read-settings.ts'
import type { Say } from '../../konta/settings.ts'
import { Bell } from '../../konta/watch.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import type { Reloads } from '../../lib/ports/reloads.ts'
import { programVersion } from '../program-version.ts'
import { FollowedGroups } from './followed-groups.ts'

export interface OpenAppsOptions {
  /** `konta.yaml`. */
  readonly file: string
  readonly dataDir: string
  /** The socket of the agent that they are kept in. */
  readonly socket: string
  readonly env: Readonly<Record<string, string | undefined>>
  readonly logger: Logger
  readonly reloads: Reloads
}

/** Applications from Git within an agent, as `konta watch` keeps them beside one. */
export async function openApps({ file, dataDir, socket, env, logger, reloads }: OpenAppsOptions) {
  const bell = new Bell()
  const settings = await reloadedSettings(file, env, reloads, () => bell.ring())
  const values = new FollowedGroups({ socket, onChanged: () => bell.ring() })
  const say: Say = (line, level = 'info') => logger[level]({ part: 'apps' }, line)
  const apps = new KeptApps({ settings, version: programVersion(), dataDir, values, only: [], say }, bell)
  return {
    apps,
    async close(): Promise<void> {
      await apps.stop()
      await values.close()
    },
  }
}
