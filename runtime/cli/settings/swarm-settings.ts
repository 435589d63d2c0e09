import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { DhtOptions } from '../../links/swarm/load-hyperswarm.ts'
import type { Settings } from './resolve-settings.ts'

/** How this program takes part in hyperswarm; undefined: it does not. */
export function swarmSettings(settings: Settings): DhtOptions | undefined {
  const bootstrap = settings.list('swarm-bootstrap')
  for (const node of bootstrap)
    if (!/^[^\s:/[\]]+:\d{1,5}$/.test(node)) {
      const got = JSON.stringify(node)
      throw new KonorError('KONOR_CLI_USAGE', `--swarm-bootstrap: expected HOST:PORT, with IPv4, got ${got}`)
    }
  if (settings.isOn('swarm')) return { bootstrap }
  if (bootstrap.length === 0) return undefined
  throw new KonorError('KONOR_CLI_USAGE', '--swarm-bootstrap says where to meet; --swarm is what makes it so')
}
