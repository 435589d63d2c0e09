import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ExecutionContext } from 'ava'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { type CentralOptions, startCentral } from '../../server/central/start-central.ts'
import { noFaults } from '../../lib/ports/fault-points.ts'
import { silentLogger } from '../../lib/ports/logger.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { nodeRandom } from '../../lib/ports/node/node-random.ts'
import { REGISTRY, KINDS_URL } from '../../modules.ts'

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

/** Starts a central on ephemeral ports and stops it when the test finishes. */
export async function startTestCentral(t: ExecutionContext, more: Partial<CentralOptions> = {}) {
  const running = await startCentral({
    registry: REGISTRY,
    kindsUrl: KINDS_URL,
    dataDir: join(tempDir(t), 'data'),
    http: '127.0.0.1:0',
    link: '127.0.0.1:0',
    gossip: '127.0.0.1:0',
    version: '0.0.0-test',
    clock: nodeClock,
    random: nodeRandom,
    logger: silentLogger,
    faults: noFaults,
    ...more,
  })
  t.teardown(() => running.close())
  return running
}

/** Starts a central and returns helpers that create users with their own API keys. */
export async function governed(t: ExecutionContext, more: Partial<CentralOptions> = {}) {
  const running = await startTestCentral(t, more)
  const withKey =
    (key: string): ApiCall =>
    async (method, path, body, headers = {}) => {
      const isText = typeof body === 'string'
      const response = await fetch(`${running.httpUrl}/api/v1/${path}`, {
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
  const rootKey = readFileSync(running.adminKeyFile, 'utf8').trim()
  const first = withKey(rootKey)
  const withNewKey = async (request: object): Promise<ApiCall> =>
    withKey(String((await first('POST', 'keys', request)).body['key']))
  const person = (name: string, ...teams: readonly string[]): Promise<ApiCall> => withNewKey({ name, teams })
  const { control, httpUrl: url } = running
  return { first, rootKey, person, withNewKey, withKey, control, url, close: () => running.close() }
}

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
