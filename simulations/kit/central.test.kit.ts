// The harness for a real central in the test's own process. `cluster.test.kit.ts` starts child processes instead.

import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type AgentOptions, startAgent } from '../../agent/agent.ts'
import { connect, type ConnectOptions } from '../../agent/sdk/index.ts'
import { createTcpTransport } from '../../runtime/network/links/tcp-link.ts'
import type { ApiDependencies, Centrals } from '../../runtime/server/api/api-context.ts'
import { createApi } from '../../runtime/server/api/create-api.ts'
import { createMetrics } from '../../runtime/server/api/metrics/create-metrics.ts'
import { type CentralOptions, startCentral } from '../../runtime/server/central/start-central.ts'
import { noFaults } from '../../runtime/lib/ports/fault-points.ts'
import { silentLogger } from '../../runtime/lib/ports/logger.ts'
import { nodeClock } from '../../runtime/lib/ports/node/node-clock.ts'
import { nodeRandom } from '../../runtime/lib/ports/node/node-random.ts'
import { REGISTRY, KINDS_URL } from '../../runtime/modules.ts'
import { type Barriers, barriersOf } from './barriers.test.kit.ts'
import { pollUntil } from './poll-until.test.kit.ts'
import { type RunOptions, runKonor } from './spawn-konor.test.kit.ts'
import type { TeardownContext } from './teardown-context.test.kit.ts'
import { tempDir } from './temp-dir.test.kit.ts'

export interface TestResponse {
  readonly status: number
  /** Untyped, because each test knows the fields that it reads. */
  readonly body: ReturnType<typeof JSON.parse>
}

export type ApiCall = (
  method: string,
  path: string,
  body?: unknown,
  headers?: Readonly<Record<string, string>>,
) => Promise<TestResponse>

export const WORLD = {
  gossip: '127.0.0.1:0',
  version: '1.0.0-test',
  clock: nodeClock,
  random: nodeRandom,
  logger: silentLogger,
  faults: noFaults,
}

/**
 * Starts a central on ephemeral ports and stops it when the test ends. `root` calls it with the root key. Access is
 * strict, so any other key needs a role or must be an operator's.
 */
export async function startTestCentral(t: TeardownContext, more: Partial<CentralOptions> = {}) {
  const running = await startCentral({
    ...WORLD,
    registry: REGISTRY,
    ...(more.registry === undefined ? { kindsUrl: KINDS_URL } : {}),
    dataDir: join(tempDir(t), 'data'),
    http: '127.0.0.1:0',
    link: '127.0.0.1:0',
    ...more,
  })
  t.teardown(() => running.close())
  const { control, httpUrl: url, adminKeyFile } = running
  const withKey =
    (key: string): ApiCall =>
    async (method, path, body, headers = {}) => {
      const isText = typeof body === 'string'
      const response = await fetch(`${url}/api/v1/${path}`, {
        method,
        headers: {
          'x-api-key': key,
          ...headers,
          ...(body === undefined ? {} : { 'content-type': isText ? 'application/yaml' : 'application/json' }),
        },
        ...(body === undefined ? {} : { body: isText ? body : JSON.stringify(body) }),
      })
      const text = await response.text()
      return { status: response.status, body: text === '' ? {} : JSON.parse(text) }
    }
  // An existing cluster also starts without the file.
  const rootKey = existsSync(adminKeyFile) ? readFileSync(adminKeyFile, 'utf8').trim() : ''
  const root = withKey(rootKey)
  const withNewKey = async (request: object): Promise<ApiCall> =>
    withKey(String((await root('POST', 'keys', request)).body['key']))
  const person = (name: string, ...teams: readonly string[]): Promise<ApiCall> => withNewKey({ name, teams })
  const close = (): Promise<void> => running.close()
  return {
    ...rawCalls(url, rootKey),
    ...barriersWith(root),
    root,
    rootKey,
    person,
    withNewKey,
    withKey,
    control,
    adminKeyFile,
    close,
  }
}

function barriersWith(root: ApiCall): Barriers {
  return barriersOf(async path => (await root('GET', path)).body)
}

export type TestCentral = Awaited<ReturnType<typeof startTestCentral>>

/** Starts a central, and returns a `konor` that runs as a child process with its address and root key. */
export async function konorWithServer(t: TeardownContext, more: Partial<CentralOptions> = {}) {
  const central = await startTestCentral(t, more)
  const home = tempDir(t)
  const env = { KONOR_URL: central.url, KONOR_API_KEY: central.rootKey }
  const konor = (args: readonly string[], options: RunOptions = {}) =>
    runKonor(home, args, { ...options, env: { ...env, ...options.env } })
  return { ...central, home, konor }
}

/**
 * Opens one more REST server for a central, with some dependencies replaced. Use it to test the HTTP layer with a
 * virtual clock, as a follower, or with one method of `control` overridden.
 */
export async function serveApi(
  t: TeardownContext,
  { control, rootKey }: Pick<TestCentral, 'control' | 'rootKey'>,
  more: Partial<ApiDependencies> = {},
) {
  const api = await createApi({
    ...WORLD,
    kinds: REGISTRY.kinds,
    control,
    metrics: createMetrics(WORLD.version),
    options: {},
    ...more,
  })
  const url = await api.listen('127.0.0.1:0')
  t.teardown(() => api.close())
  return { ...rawCalls(url, rootKey), api }
}

/** Returns calls that take a full path and leave the response unread. */
function rawCalls(url: string, key: string) {
  const call = (
    path: string,
    init: RequestInit & { headers?: Record<string, string> } = {},
  ): Promise<Response> => fetch(`${url}${path}`, { ...init, headers: { 'x-api-key': key, ...init.headers } })
  const send = (method: string, path: string, body?: unknown, headers: Record<string, string> = {}) =>
    call(path, {
      method,
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
      headers: { ...(body === undefined ? {} : { 'content-type': 'application/json' }), ...headers },
    })
  return { url, call, send }
}

/** Fakes a follower of the leader at `leaderUrl`, or a leader if it is omitted. */
export function fakeCentrals(leaderUrl?: string): Centrals {
  return {
    list: () => [],
    urls: () => [],
    isLeader: () => leaderUrl === undefined,
    leaderUrl: () => leaderUrl,
    seal: text => Buffer.from(`secret ${text}`).toString('base64url'),
    refusal: () => undefined,
    whyLeaderUnreachable: () => undefined,
    isAbandoned: () => false,
    staleMs: () => undefined,
    handOver: () => Promise.reject(new Error('not part of this test')),
  }
}

/** Joins a real agent to a central, and returns a process of `group` on it as soon as central knows that process. */
export async function joinNode(
  t: TeardownContext,
  root: ApiCall,
  group: string,
  node: { readonly name: string } & Pick<AgentOptions, 'tokens' | 'apps' | 'labels'>,
  more: Pick<ConnectOptions, 'countRequests'> = {},
) {
  const dataDir = tempDir(t)
  const agent = await startAgent({
    ...WORLD,
    dataDir,
    socketPath: join(dataDir, 'konor.sock'),
    transport: createTcpTransport(),
    ...node,
  })
  t.teardown(() => agent.stop())
  const options = { group, process: 'app', socket: agent.socketPath, ...more }
  const client = await pollUntil('the agent serves the group', () => connect(options))
  t.teardown(() => client.close())
  await barriersWith(root).untilProcesses(group, [node.name])
  return client
}

/** The lines that declare a group for an Offer's `runners`. */
export const RUNNERS = ['ConfigSet /runners { entries: {} }', 'Group runners { sets: [/runners] }']

/** Builds manifests from `KIND NAME-OR-PATH {spec}` lines. `NAME@/bank` sets a document's owning Namespace. */
export function manifests(...lines: readonly string[]): string {
  return lines
    .map(line => {
      const [, kind, name, namespace, spec] = /^(\w+) ([^\s@]+)(?:@(\S+))? (.*)$/s.exec(line) ?? []
      const metadata = name?.startsWith('/') ? { path: name } : { name, namespace }
      return `apiVersion: konorkestra/v1\nkind: ${kind}\nmetadata: ${JSON.stringify(metadata)}\nspec: ${spec}\n`
    })
    .join('---\n')
}
