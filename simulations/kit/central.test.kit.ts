// The harness for a real central in the test's own process. `cluster.test.kit.ts` starts child processes instead.

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type CentralOptions, startCentral } from '../../runtime/server/central/start-central.ts'
import { noFaults } from '../../runtime/lib/ports/fault-points.ts'
import { silentLogger } from '../../runtime/lib/ports/logger.ts'
import { nodeClock } from '../../runtime/lib/ports/node/node-clock.ts'
import { nodeRandom } from '../../runtime/lib/ports/node/node-random.ts'
import { REGISTRY, KINDS_URL } from '../../runtime/modules.ts'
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

/** Starts a central on ephemeral ports and stops it when the test ends. `root` calls it with the root key. */
export async function startTestCentral(t: TeardownContext, more: Partial<CentralOptions> = {}) {
  const running = await startCentral({
    registry: REGISTRY,
    ...(more.registry === undefined ? { kindsUrl: KINDS_URL } : {}),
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
  const rootKey = readFileSync(adminKeyFile, 'utf8').trim()
  const root = withKey(rootKey)
  const withNewKey = async (request: object): Promise<ApiCall> =>
    withKey(String((await root('POST', 'keys', request)).body['key']))
  const person = (name: string, ...teams: readonly string[]): Promise<ApiCall> => withNewKey({ name, teams })
  return {
    root,
    rootKey,
    person,
    withNewKey,
    withKey,
    control,
    url,
    adminKeyFile,
    close: () => running.close(),
  }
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
