import { ManagedApps } from '../../konta/managed-apps.ts'
import { reloadedSettings } from './read-settings.ts'
import type { Log } from '../../konta/settings.ts'
import { SyncTrigger } from '../../konta/watch.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import type { Reloads } from '../../lib/ports/reloads.ts'
import { programVersion } from '../program-version.ts'
import { FollowedGroups } from './followed-groups.ts'

export interface OpenAppsOptions {
  /** `konta.yaml`. */
  readonly file: string
  readonly dataDir: string
  /** The socket of the agent that hosts the applications. */
  readonly socket: string
  readonly env: Readonly<Record<string, string | undefined>>
  readonly logger: Logger
  readonly reloads: Reloads
}

/** Syncs applications from Git inside an agent, as `konta watch` does in a separate process. */
export async function openApps({ file, dataDir, socket, env, logger, reloads }: OpenAppsOptions) {
  const trigger = new SyncTrigger()
  const settings = await reloadedSettings(file, env, reloads, () => trigger.fire())
  const values = new FollowedGroups({ socket, onChanged: () => trigger.fire() })
  const log: Log = (line, level = 'info') => logger[level]({ part: 'apps' }, line)
  const apps = new ManagedApps(
    { settings, version: programVersion(), dataDir, values, only: [], log },
    trigger,
  )
  return {
    apps,
    async close(): Promise<void> {
      await apps.stop()
      await values.close()
    },
  }
}
