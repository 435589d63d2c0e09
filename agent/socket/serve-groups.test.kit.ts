import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TeardownContext } from '../../simulations/kit/teardown-context.test.kit.ts'
import type { CountedRequests } from '../../actors/domain/request-counts.ts'
import { noFaults } from '../../runtime/lib/ports/fault-points.ts'
import { silentLogger } from '../../runtime/lib/ports/logger.ts'
import { nodeClock } from '../../runtime/lib/ports/node/node-clock.ts'
import { nodeRandom } from '../../runtime/lib/ports/node/node-random.ts'
import type { GroupEvent, GroupService } from '../groups/group-service.ts'
import { type SocketServer, type SocketServerOptions, startSocketServer } from './socket-server.ts'
import { MemoryGroups } from './memory-groups.test.kit.ts'

export interface ServedGroups {
  readonly path: string
  readonly groups: MemoryGroups
  readonly server: SocketServer
  /** Starts another server with the same path and groups, as a restarted agent would. */
  restart(): Promise<SocketServer>
}

/** Returns a socket path in a temporary folder that is removed after the test. */
export async function socketPath(t: TeardownContext): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'konor-socket-'))
  t.teardown(() => rm(folder, { recursive: true, force: true }))
  return join(folder, 'agent.sock')
}

/** Starts a real server on a real socket, backed by in-memory groups. */
export async function serveGroups(
  t: TeardownContext,
  options: Partial<SocketServerOptions> = {},
): Promise<ServedGroups> {
  const path = options.path ?? (await socketPath(t))
  const groups = new MemoryGroups().join('g')
  const start = async (): Promise<SocketServer> => {
    const server = await startSocketServer({
      path,
      service: groups,
      clock: nodeClock,
      random: nodeRandom,
      logger: silentLogger,
      faults: noFaults,
      ...options,
    })
    t.teardown(() => server.close())
    return server
  }
  return { path, groups, server: await start(), restart: start }
}

/** Serves one revision of the group `g`, and polls its request counts. */
export async function serveCounting(t: TeardownContext) {
  const served = await serveGroups(t)
  served.groups.activate('g', { a: 1 })
  return { ...served, ...countsPoller(served.groups) }
}

/** `ask` polls the last process that offered request counts. Call this before that process connects. */
export function countsPoller(service: GroupService) {
  const register = service.register.bind(service)
  let push: (event: GroupEvent) => void = () => {
    throw new Error('no process offered request counts')
  }
  service.register = (registration, held, notify) => {
    if (registration.requests) push = notify
    return register(registration, held, notify)
  }
  const ask = (fields?: { readonly routes?: true; readonly durations?: true }) =>
    new Promise<CountedRequests['counts'] | 'unreachable'>(resolve => {
      service.counted = (_, { counts, unreachable }) => resolve(unreachable ? 'unreachable' : counts)
      push({ event: 'count', group: 'g', ...fields })
    })
  return { ask, stopCounting: () => push({ event: 'count', group: 'g', stop: true }) }
}
