import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { ChildProgram } from '../../kit/child-program.test.kit.ts'
import { freePort } from '../../kit/free-port.test.kit.ts'
import { type PollOptions, pollUntil } from '../../kit/poll-until.test.kit.ts'
import { KONOR_MAIN, spawnKonor } from '../../kit/spawn-konor.test.kit.ts'
import { tempDir } from '../../kit/temp-dir.test.kit.ts'
import type { BenchContext } from '../bench.ts'
import { createHttpClient, expectStatus, type HttpClient } from './http-client.ts'

export interface CentralProgram {
  readonly program: ChildProgram
  readonly url: string
  readonly apiKey: string
  readonly http: HttpClient
}

export interface CentralProgramOptions {
  /** Maximum number of concurrent requests over `http`. Default: 8. */
  readonly connections?: number
  readonly env?: Readonly<Record<string, string>>
  /** An existing data directory. Defaults to a new one. */
  readonly dataDir?: string
  /** A script to run instead of `konor`. */
  readonly main?: string
  /** The addresses of the API and of the links. Defaults to free ports. */
  readonly addresses?: readonly [string, string]
}

/** Starts a real `konor up` process with its own data directory, and a client with its root key. */
export async function startCentralProgram(
  context: BenchContext,
  { connections = 8, env = {}, dataDir, main = KONOR_MAIN, addresses }: CentralProgramOptions = {},
): Promise<CentralProgram> {
  const directory = dataDir ?? tempDir(context)
  const [address, links] = addresses ?? (await freeAddresses())
  const program = spawnKonor(context, ['up', '--data', directory, '--http', address, '--link', links], {
    env,
    logsToFile: true,
    main,
  })
  const url = `http://${address}`
  const apiKey = await program.waitUntil('the admin key is written', async () => {
    const health = await fetch(`${url}/health/ready`)
    return health.ok && (await readFile(join(directory, 'admin.key'), 'utf8')).trim()
  })
  const http = createHttpClient(url, apiKey, connections)
  context.teardown(() => http.close())
  return { program, url, apiKey, http }
}

export async function freeAddresses(): Promise<readonly [string, string]> {
  return [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`]
}

/** Applies manifests and waits until they are effective. */
export async function applyManifests(http: HttpClient, documents: readonly object[]): Promise<void> {
  const body = documents.map(document => ({ apiVersion: 'konorkestra/v1', ...document }))
  for (const document of body)
    expectStatus(await http.send('POST', '/api/v1/apply', document, { prefer: 'wait=30' }), 200)
}

/** Returns manifests for a group with a policy and one ConfigSet that has one entry. */
export function groupManifests(group: string, path: string, policy: object): readonly object[] {
  return [
    { kind: 'ConfigSet', metadata: { path }, spec: { entries: { key: 'first' } } },
    { kind: 'Policy', metadata: { name: `${group}-policy` }, spec: policy },
    { kind: 'Group', metadata: { name: group }, spec: { sets: [path], policy: `${group}-policy` } },
  ]
}

export async function createToken(http: HttpClient, group: string, uses: number): Promise<string> {
  const answer = await http.send('POST', `/api/v1/groups/${group}/tokens`, { uses, expires: '1h' })
  return (expectStatus(answer, 201) as { readonly token: string }).token
}

/** Waits until `nodes` agents serve the group's committed revision. */
export async function untilServed(
  http: HttpClient,
  group: string,
  nodes: number,
  options: PollOptions = { timeoutMs: 120_000 },
): Promise<void> {
  await pollUntil(
    `${nodes} nodes of ${group} serve it`,
    async () => {
      const found = expectStatus(await http.send('GET', `/api/v1/groups/${group}`), 200) as {
        readonly state: string
        readonly counts: { readonly has: number; readonly nodes: number }
      }
      return found.state === 'steady' && found.counts.has >= nodes
    },
    options,
  )
}
