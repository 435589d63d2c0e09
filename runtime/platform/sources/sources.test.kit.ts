import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { ExecutionContext } from 'ava'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import type { SyncView } from '../../core/contract/source-views.ts'
import { noFaults } from '../../lib/ports/fault-points.ts'
import { silentLogger } from '../../lib/ports/logger.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { nodeRandom } from '../../lib/ports/node/node-random.ts'
import { startCentral } from '../../server/central/start-central.ts'
import { REGISTRY } from '../../modules.ts'

export function manifest(kind: string, name: string, spec: object): string {
  const metadata = JSON.stringify(name.startsWith('/') ? { path: name } : { name })
  return `apiVersion: konorkestra/v1\nkind: ${kind}\nmetadata: ${metadata}\nspec: ${JSON.stringify(spec)}\n`
}

export const team = (name: string, member = 'ana'): string => manifest('Team', name, { members: [member] })

/** A null value removes the file. */
export function writeFiles(folder: string, files: Readonly<Record<string, string | null>>): void {
  for (const [name, text] of Object.entries(files)) {
    const file = join(folder, name)
    mkdirSync(dirname(file), { recursive: true })
    if (text === null) rmSync(file)
    else writeFileSync(file, text)
  }
}

/** Summarizes a sync as its changes, invalid files and retained documents. */
export function summarizeSync({ changes, source: { status } }: SyncView): readonly string[] {
  return [
    ...changes.map(({ change, address }) => `${change} ${address}`).sort(),
    ...status.problems.map(({ file, line }) => `bad ${file}:${line}`),
    ...status.kept.map(({ address }) => `kept ${address}`),
  ]
}

/** Starts a real central in this process. */
export async function centralAt(t: ExecutionContext, dataDir = tempDir(t)) {
  const ports = { http: '127.0.0.1:0', link: '127.0.0.1:0', gossip: '127.0.0.1:0' }
  const world = { clock: nodeClock, random: nodeRandom, logger: silentLogger, faults: noFaults }
  const running = await startCentral({
    registry: REGISTRY,
    dataDir,
    version: '0.0.0-test',
    ...ports,
    ...world,
  })
  t.teardown(() => running.close())
  const rootKey = readFileSync(running.adminKeyFile, 'utf8').trim()
  const ask = async (method: string, path: string, body?: string, key = rootKey) => {
    const type = body?.startsWith('{') === true ? 'application/json' : 'application/yaml'
    const headers = { 'x-api-key': key, ...(body && { 'content-type': type }) }
    const response = await fetch(`${running.httpUrl}/api/v1/${path}`, {
      method,
      headers,
      ...(body && { body }),
    })
    return JSON.parse(await response.text())
  }
  const sync = (name: string, query = ''): Promise<SyncView> => ask('POST', `sources/${name}/sync${query}`)
  const follow = async (name: string, spec: object): Promise<SyncView> => {
    await ask('POST', 'apply', manifest('Source', name, { interval: '24h', ...spec }))
    return sync(name)
  }
  return { ...running, ask, sync, follow }
}
