import type { DeploymentEvent } from '../../../actors/deployment/context.ts'
import { deploymentStateAddress } from '../../../actors/domain/addresses.ts'
import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'
import { countChanges } from '../../../actors/domain/engine-plan.ts'
import {
  factsInput,
  recordProgress,
  recordResolution,
} from '../../../runtime/platform/deployments/controllers/record-progress.ts'
import { startCheckpointer } from '../../../runtime/server/central/operations/journal-maintenance.ts'
import { TestCore } from '../../../runtime/core/leader/core.test.kit.ts'
import { SqliteJournal } from '../../../runtime/journal/sqlite-journal.ts'
import { contextAt } from '../../../runtime/core/kernel/actor-record.ts'
import type { TaskResult } from '../../../runtime/network/links/runner-protocol.ts'
import { silentLogger } from '../../../runtime/lib/ports/logger.ts'
import { SeededRandom } from '../../../runtime/lib/ports/seeded-random.ts'
import type { BenchContext } from '../bench.ts'

export const NETWORK = '/platform/network'
const TEAMS = ['shop', 'billing', 'search', 'media'] as const
/** Each deployment references the previous one, and the first references the network. */
const CHAIN = ['postgres', 'service', 'route'] as const
const ORDERS_PER_JOB = 100
/** One in this many deployments of a chain's last offer fails. */
const FAILING = 97

interface PlannedDeployment {
  readonly path: string
  readonly uses: string
  readonly needs?: string
  readonly fails?: boolean
}

/**
 * Returns the deployments in dependency order: a network, chains of three, and a tenth of `count` as independent
 * buckets.
 */
function planDeployments(count: number): readonly (readonly PlannedDeployment[])[] {
  const chains = Math.floor(count * 0.3)
  const pathOf = (uses: string, at: number): string => `/${TEAMS[at % TEAMS.length]}/${uses}-${at}`
  const buckets = Array.from({ length: count - 1 - chains * CHAIN.length }, (_, at) => ({
    path: pathOf('bucket', at),
    uses: 'bucket',
  }))
  const links = CHAIN.map((uses, step) =>
    Array.from({ length: chains }, (_, at) => ({
      path: pathOf(uses, at),
      uses,
      needs: step === 0 ? NETWORK : pathOf(CHAIN[step - 1] ?? '', at),
      fails: step === CHAIN.length - 1 && at % FAILING === 0,
    })),
  )
  return [[{ path: NETWORK, uses: 'network' }, ...buckets], ...links]
}

/** Creates `count` deployments in the journal of a stopped central. No engine runs, and its reports are faked. */
export async function makeDeployments(context: BenchContext, dataDir: string, count: number): Promise<void> {
  const journal = await SqliteJournal.open(dataDir)
  const core = await TestCore.start(journal)
  const manifest = (kind: string, metadata: object, spec: object): string =>
    JSON.stringify({ apiVersion: 'konorkestra/v1', kind, metadata, spec })
  const offer = {
    form: { properties: { on: { type: 'string' } } },
    engines: [{ script: '/module', runners: 'runners' }],
  }
  await core.apply(manifest('ConfigSet', { path: '/runners' }, { entries: {} }))
  await core.apply(manifest('Group', { name: 'runners' }, { sets: ['/runners'] }))
  for (const name of ['network', 'bucket', ...CHAIN]) await core.apply(manifest('Offer', { name }, offer))
  const make = createFakeRunner(core)
  for (const step of planDeployments(count)) {
    for (let from = 0; from < step.length; from += ORDERS_PER_JOB) {
      const some = step.slice(from, from + ORDERS_PER_JOB)
      const documents = some.map(({ path, uses, needs }) =>
        manifest(
          'Deployment',
          { path },
          { uses, ...(needs && { with: { on: { $output: `${needs}#id` } } }) },
        ),
      )
      await core.apply(documents.join('\n---\n'))
      await Promise.all(some.map(make))
      await core.quiet()
    }
    context.log(`${core.leader.view.count('stack')} deployments`)
  }
  const { leader, kernel } = core
  await startCheckpointer({ leader, state: kernel.state, journal, logger: silentLogger, lastSeq: 0 }).take()
  await core.stop()
  await journal.close()
}

function createFakeRunner({ leader, clock }: TestCore): (ordered: PlannedDeployment) => Promise<void> {
  const random = new SeededRandom('runner')
  const changes = [{ address: 'thing', action: 'add' }] as const
  const assign: DeploymentEvent = { type: 'ASSIGN', node: 'runner', groups: ['runners'] }
  return async ({ path, needs, fails }) => {
    const currentTaskId = (): string => contextAt(leader.view, deploymentStateAddress(path))?.task?.id ?? ''
    if (needs !== undefined) await recordResolution(leader, path, currentTaskId())
    const results: readonly TaskResult[] = [
      { is: 'planned', counts: countChanges(changes), changes, text: '' },
      fails === true
        ? { is: 'failed', diagnostics: [{ summary: 'no address is free' }] }
        : { is: 'done', outputs: encodeCanonical({ id: path }) },
    ]
    for (const result of results) {
      const task = currentTaskId()
      await leader.submit(() => ({ input: factsInput({ path, task, events: [assign] }) }))
      await recordProgress({ leader, clock, random }, 'runner', {
        t: 'progress',
        path,
        task,
        log: [],
        result,
      })
    }
  }
}
