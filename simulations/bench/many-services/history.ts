// Builds a company's data directory: its teams, its services and its past merges.

import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { BenchContext } from '../bench.ts'
import { startCentralProgram } from '../programs/central.ts'
import { expectStatus, type HttpClient } from '../programs/http-client.ts'
import { type Commits, manifestOf, range, Repository, ROOT, SHARED, switchOf } from './repository.ts'
import { TeamClient } from './team-client.ts'

export const MERGES_PER_SERVICE = 5
/** Merges of different services that run together. */
const MERGES_AT_ONCE = 10
const UNDO_EVERY = 50
const HOTFIX_EVERY = 100
const SHARED_EVERY = 100

export interface StoredCompany {
  readonly dataDir: string
  readonly services: number
  readonly commits: Commits
  /** The pipeline applies with `apply`, and diffs and waits with the read-only key `read`. */
  readonly keys: Readonly<Record<'apply' | 'read' | 'onCall', string>>
}

/** Returns the company in a directory. If it has none, the `konor` at `main` builds one there. */
export async function openCompany(
  context: BenchContext,
  directory: string,
  services: number,
  main: string,
): Promise<StoredCompany> {
  const dataDir = join(directory, 'central')
  // The file is written last, so an interrupted build starts again.
  const file = join(directory, 'company.json')
  if (existsSync(file)) context.log(`reusing ${directory}`)
  else {
    rmSync(dataDir, { recursive: true, force: true })
    mkdirSync(dataDir, { recursive: true, mode: 0o700 })
    const built = await buildCompany(context, dataDir, services, main)
    writeFileSync(file, JSON.stringify(built), { mode: 0o600 })
  }
  return { ...(JSON.parse(readFileSync(file, 'utf8')) as StoredCompany), dataDir }
}

async function buildCompany(
  context: BenchContext,
  dataDir: string,
  services: number,
  main: string,
): Promise<Omit<StoredCompany, 'dataDir'>> {
  const { program, http, url, apiKey } = await startCentralProgram(context, { dataDir, main })
  const keys = {
    apply: await createKey(http, { name: 'ci-apply', teams: ['ci'] }),
    read: await createKey(http, { name: 'ci-read', teams: ['ci'], readOnly: true }),
    onCall: await createKey(http, { name: 'on-call', teams: ['on-call'] }),
  }
  const roles = { admin: ['ci'], publisher: ['on-call'], viewer: ['everyone'] }
  const root = manifestOf('Namespace', { path: ROOT }, { approvals: 0, roles })
  await new TeamClient(context, url, apiKey).apply([root])

  const repository = new Repository(services)
  const pipeline = new TeamClient(context, url, keys.apply)
  // Bakes and Schemas would make the past merges take hours, so both come afterwards.
  await pipeline.apply([repository.mainSet(SHARED), repository.policy({ uses: 'eventual' })])
  await pipeline.applyToAll(services, one => [
    repository.namespace(one),
    ...repository.sets(one),
    ...repository.groups(one),
  ])
  await mergeHistory(context, repository, pipeline, new TeamClient(context, url, keys.onCall))
  await pipeline.applyToAll(services, one => repository.rules(one))
  await pipeline.apply([repository.policy()])
  await program.stop()
  return { services, commits: repository.commits, keys }
}

async function mergeHistory(
  context: BenchContext,
  repository: Repository,
  pipeline: TeamClient,
  onCall: TeamClient,
): Promise<void> {
  const merge = async (number: number): Promise<void> => {
    const service = number % repository.services
    const owner = number % SHARED_EVERY === 0 ? SHARED : service
    const revert = repository.commit(owner)
    const job = await pipeline.apply([repository.mainSet(owner)])
    if (number % HOTFIX_EVERY === 1) await onCall.setUrgently(switchOf(service), number)
    if (number % UNDO_EVERY !== 2) return
    await onCall.undo(job)
    revert()
    await pipeline.apply([repository.mainSet(owner)])
  }
  const total = repository.services * MERGES_PER_SERVICE
  for (const left = range(total).map(index => index + 1); left.length > 0;) {
    const numbers = left.splice(0, MERGES_AT_ONCE)
    // A shared change runs alone, because it would share the rollouts of a job that is then undone.
    await Promise.all(numbers.filter(one => one % SHARED_EVERY !== 0).map(merge))
    for (const number of numbers.filter(one => one % SHARED_EVERY === 0)) {
      await merge(number)
      context.log(`${number} of ${total} past merges`)
    }
  }
}

async function createKey(http: HttpClient, body: object): Promise<string> {
  return (expectStatus(await http.send('POST', '/api/v1/keys', body), 201) as { readonly key: string }).key
}
