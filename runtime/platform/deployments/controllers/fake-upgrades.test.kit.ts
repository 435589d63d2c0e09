import type { TeardownContext } from '../../../../simulations/kit/teardown-context.test.kit.ts'
import type { UpgradeAction, UpgradeOptions } from '../../../core/contract/upgrade-states.ts'
import { ROOT, type TestCore } from '../../../core/leader/core.test.kit.ts'
import { DecodedBlobs } from '../../../server/central/reads/decoded-blobs.ts'
import { createDeploymentReads } from '../reads/deployment-reads.ts'
import { createUpgradeReads } from '../reads/upgrade-reads.ts'
import { upgradeWrites } from '../writes/upgrade-writes.ts'
import { deploymentConditions } from './deployment-conditions.ts'
import { manifest, startFakePlatform } from './fake-platform.test.kit.ts'

export function db(path: string, inputs: object = {}, more: object = {}): string {
  return manifest('Deployment', { path }, { uses: 'db', with: inputs, ...more })
}

/**
 * Returns a version of `db`. The fake runner acts on the form's defaults, such as `fail: 'apply'` or another `size`.
 */
export function dbOffer(defaults: object, more: object = { upgrade: { policy: 'waves' } }): string {
  const properties = Object.fromEntries(
    Object.entries(defaults).map(([name, value]) => [name, { default: value }]),
  )
  const form = { properties, additionalProperties: true }
  return manifest(
    'Offer',
    { name: 'db' },
    { form, engines: [{ script: '/db', runners: 'runners' }], ...more },
  )
}

/** Starts a fake platform with the offer `db` at version 1. Its upgrades use a gradual policy with these options. */
export async function startFakeUpgrades(t: TeardownContext, options: object, given?: TestCore) {
  const platform = await startFakePlatform(t, given, ['script', 'kubernetes'])
  const { leader, clock } = platform.core
  const policy = manifest('Policy', { name: 'waves' }, { uses: 'gradual', with: { bake: '1h', ...options } })
  await platform.apply(policy + dbOffer({ release: 1 }))
  const reads = createUpgradeReads(leader, () => ({ wallMs: 0, timeMs: 0 }))
  const ofDeployments = createDeploymentReads(leader, new DecodedBlobs(digest => leader.getBlob(digest)))
  return {
    ...platform,
    inCatalog: () => ofDeployments.catalog({ limit: 100 }).items.find(({ name }) => name === 'db'),
    upgradeReads: reads,
    upgrade: () => reads.upgrade('db'),
    alerts: () =>
      deploymentConditions(clock).flatMap(({ kind, evaluate: look }) =>
        look(leader.view)?.map(({ subject }) => `${kind} ${subject}`),
      ),
    /** Filters the paths to those that run a version. */
    on: (version: number, paths: readonly string[]) =>
      paths.filter(path => platform.stack(path)?.applied?.offer.version === version),
    async controlUpgrade(action: UpgradeAction, by = ROOT, upgradeOptions?: UpgradeOptions): Promise<void> {
      await upgradeWrites({ leader }).controlUpgrade('db', action, by, upgradeOptions)
      await platform.settle()
    },
    async pass(hours: number): Promise<void> {
      clock.advanceBy(hours * 3_600_000)
      await platform.settle()
    },
  }
}

/** Covers every path through the `upgrade` and `turn` statecharts, for the golden journal. */
export async function runUpgradeScenario(core: TestCore): Promise<void> {
  const ends: (() => unknown)[] = []
  const options = { waves: [1, '100%'], promote: 'manual', failureBudget: 0 }
  const { apply, control, controlUpgrade, pass, remove } = await startFakeUpgrades(
    { teardown: end => void ends.push(end) },
    options,
    core,
  )
  await apply(
    db('/up/a', {}, { upgrade: 'first' }) + db('/up/b', { size: 1 }) + db('/up/c', { size: 1, odd: 1 }),
  )
  await apply(dbOffer({ release: 2, fail: 'apply' }))
  await apply(dbOffer({ release: 3, size: 3 }))
  await pass(1)
  await controlUpgrade('promote')
  await control('promote', '/up/a')
  for (const action of ['pause', 'resume', 'promote', 'promote', 'undo'] as const)
    await controlUpgrade(action)
  await control('abort', '/up/a')
  await controlUpgrade('retry')
  const closed = { properties: { size: { default: 4 } } }
  await apply(dbOffer({}, { form: closed, upgrade: { policy: 'waves' } }))
  await control('abort', '/up/a')
  for (const action of ['promote', 'promote'] as const) await controlUpgrade(action)
  await remove('/up/c')
  await control('promote', '/up/c')
  for (const end of ends) await end()
}
