import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { ExecutionContext } from 'ava'
import type { CentralOptions } from '../../server/central/start-central.ts'
import { manifests, RUNNERS, startTestCentral } from '../../../simulations/kit/central.test.kit.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import type { SyncView } from '../../core/contract/source-views.ts'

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

/** Starts a central and returns the calls that tests of Sources use most. */
export async function centralAt(
  t: ExecutionContext,
  dataDir = tempDir(t),
  more: Partial<CentralOptions> = {},
) {
  const running = await startTestCentral(t, { dataDir, ...more })
  const ask = async (method: string, path: string, body?: string, key = running.rootKey) => {
    const sent: unknown = body?.startsWith('{') === true ? JSON.parse(body) : body
    return (await running.withKey(key)(method, path, sent)).body
  }
  const sync = (name: string, query = ''): Promise<SyncView> => ask('POST', `sources/${name}/sync${query}`)
  const follow = async (name: string, spec: object): Promise<SyncView> => {
    await ask('POST', 'apply', manifests(...RUNNERS))
    await ask('POST', 'apply', manifest('Source', name, { interval: '24h', ...spec }))
    return sync(name)
  }
  return { ...running, ask, sync, follow }
}
