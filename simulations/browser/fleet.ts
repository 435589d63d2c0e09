import { createMetrics } from '../../runtime/server/api/metrics/create-metrics.ts'
import { composeCentral } from '../../runtime/server/central/compose-central.ts'
import { closeAll, type Closers } from '../../runtime/server/central/compose-options.ts'
import { adminKey } from '../../runtime/server/central/keys/admin-key.ts'
import { clusterKeys } from '../../runtime/server/central/keys/cluster-keys.ts'
import { openRest, openSessions } from '../../runtime/server/central/open-rest.ts'
import type { GroupView } from '../../runtime/core/contract/views.ts'
import { MemoryJournal } from '../../runtime/journal/memory-journal.ts'
import { createTcpTransport } from '../../runtime/network/links/tcp-link.ts'
import { noFaults } from '../../runtime/lib/ports/fault-points.ts'
import { silentLogger } from '../../runtime/lib/ports/logger.ts'
import { nodeClock as clock } from '../../runtime/lib/ports/node/node-clock.ts'
import { nodeRandom as random } from '../../runtime/lib/ports/node/node-random.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import type { TeardownContext } from '../kit/teardown-context.test.kit.ts'
import { tempDir } from '../kit/temp-dir.test.kit.ts'
import { createWorkerRehearser } from '../commands/rehearse/worker-rehearser.ts'
import { FleetNodes, type NodeBehavior, NODES_AT_ONCE_MAX } from './fleet-nodes.ts'
import { REGISTRY } from '../../runtime/modules.ts'

export { REJECTION_REASON } from './fleet-nodes.ts'

const TIMEOUT_MS = 300_000
const DAY_MS = 86_400_000
const SHOP_NAMESPACE = {
  apiVersion: 'konorkestra/v1',
  kind: 'Namespace',
  metadata: { path: '/shop' },
  spec: { approvals: 0, roles: { admin: ['shop'] } },
}

export interface FleetOptions extends NodeBehavior {
  readonly nodes: number
  /** Option overrides for the policy `careful`, which uses `gradual`. */
  readonly policy?: object
  /** Makes `ana` an operator. Otherwise her team is the admin of `/shop`, which requires no approvals. */
  readonly isOperator?: boolean
}

/** A central with the group `checkout`, whose nodes each run the process `billing`. */
export interface Fleet {
  /** For `InspectorUser.signIn`. */
  readonly control: { readonly url: string; apiKey(): string }
  /** Calls a path under `/api/v1/` as the admin `ana`. Throws on an error response. */
  request<Answer>(method: string, path: string, body?: object): Promise<Answer>
  /** As `request`, with the root key. */
  requestAsRoot<Answer>(method: string, path: string, body?: object): Promise<Answer>
  /** Changes `rate-limit`. Resolves with the group when its rollout waits for a user or has finished. */
  change(limit: number): Promise<GroupView>
  /** Starts the next wave, and resolves as `change` does. */
  promote(): Promise<GroupView>
  /** Makes the process on every node report three crashes. */
  crashLoop(): Promise<void>
  /** Takes these nodes offline. */
  lose(...names: readonly string[]): Promise<void>
  /** The nodes that have rejected a revision. */
  readonly refusing: readonly string[]
}

/** Starts a real in-process central with an in-memory journal, and simulated nodes. */
export async function startFleet(t: TeardownContext, options: FleetOptions): Promise<Fleet> {
  const { url, apiKey: first, leader, control } = await startCentral(t)
  const requestAsRoot = createRequester(url, first)
  const { isOperator = false } = options
  const rights = isOperator ? { operator: true } : { teams: ['shop'] }
  const { key } = await requestAsRoot<{ key: string }>('POST', 'keys', { name: 'ana', ...rights })
  const callApi = createRequester(url, key)
  if (!isOperator) await requestAsRoot('POST', 'apply', SHOP_NAMESPACE)
  const owner = isOperator ? {} : { namespace: '/shop' }
  // These nodes have no link, over which central would ask for their requests.
  const policy = {
    waves: [1, '10%', '50%', '100%'],
    bake: '2s',
    promote: 'manual',
    watchRequests: false,
    ...options.policy,
  }
  const entries = { 'rate-limit': 100, currency: 'EUR' }
  for (const document of [
    { kind: 'ConfigSet', metadata: { path: '/shop/checkout' }, spec: { entries } },
    { kind: 'Policy', metadata: { name: 'careful', ...owner }, spec: { uses: 'gradual', with: policy } },
    { kind: 'Group', metadata: { name: 'checkout' }, spec: { sets: ['/shop/checkout'], policy: 'careful' } },
  ])
    await callApi('POST', 'apply', { apiVersion: 'konorkestra/v1', ...document })
  const waitForGroup = (what: string, holds: (group: GroupView) => boolean): Promise<GroupView> => {
    const check = (): GroupView | false => {
      const group = control.group('checkout')
      return holds(group) && group
    }
    return pollUntil(what, check, { timeoutMs: TIMEOUT_MS })
  }
  await waitForGroup('the group has its first revision', ({ committed }) => committed !== null)
  const nodes = new FleetNodes(leader, 'checkout', options)
  for (let left = options.nodes; left > 0; left -= NODES_AT_ONCE_MAX) {
    const uses = Math.min(left, NODES_AT_ONCE_MAX)
    const { token } = await callApi<{ token: string }>('POST', 'groups/checkout/tokens', {
      uses,
      expires: '1h',
    })
    await nodes.join(token, uses)
  }
  nodes.start()
  t.teardown(() => nodes.stop())
  const isIdle = ({ rollout }: GroupView): boolean => rollout === undefined || rollout.needsPerson === true
  return {
    control: { url, apiKey: () => key },
    request: callApi,
    requestAsRoot,
    refusing: nodes.refusing,
    crashLoop: () => nodes.crashLoop(),
    lose: (...names) => nodes.lose(names),
    async change(value) {
      const { id } = await callApi<{ id: string }>('PUT', 'config/shop/checkout/rate-limit', { value })
      const hasBegun = ({ candidate, committed, rolledBack }: GroupView): boolean =>
        [candidate?.job, committed?.job, rolledBack?.job].includes(id)
      return waitForGroup('the rollout rests', group => hasBegun(group) && isIdle(group))
    },
    async promote() {
      await callApi('POST', 'groups/checkout/rollout/promote')
      return waitForGroup('the rollout rests again', isIdle)
    },
  }
}

async function startCentral(t: TeardownContext) {
  const dataDir = tempDir(t)
  const closers: Closers = []
  t.teardown(() => closeAll(closers))
  const keys = await clusterKeys(dataDir, { random, isNew: true })
  const apiKey = await adminKey(dataDir, { random, isFirst: true })
  const world = { version: '1.0.0', clock, random, logger: silentLogger }
  const links = { transport: createTcpTransport(), link: '127.0.0.1:0', livenessGraceMs: DAY_MS }
  const own = { journal: new MemoryJournal(), keys, apiKey, faults: noFaults }
  const { control, leader } = await composeCentral(
    { registry: REGISTRY, ...world, ...links, ...own },
    closers,
  )
  const sessions = openSessions(dataDir, keys.tokenSecret, clock, random)
  const parts = { control, sessions, metrics: createMetrics(world.version), tls: undefined, state: leader }
  const rehearser = createWorkerRehearser(1)
  const { url } = await openRest(
    { registry: REGISTRY, ...world, http: '127.0.0.1:0', rehearser },
    parts,
    closers,
  )
  return { url, apiKey, leader, control }
}

export function createRequester(url: string, apiKey: string): Fleet['request'] {
  return async (method, path, body) => {
    const response = await fetch(`${url}/api/v1/${path}`, {
      method,
      headers: { 'x-api-key': apiKey, ...(body && { 'content-type': 'application/json' }) },
      ...(body && { body: JSON.stringify(body) }),
    })
    const text = await response.text()
    if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`)
    return JSON.parse(text || '{}')
  }
}
