import { writesOf } from '../../server/central/writes/writes.test.kit.ts'
import { manifests } from '../governance/central.test.kit.ts'
import { ROOT, type TestCore } from './core.test.kit.ts'

function environments(pool: number): string {
  const overrides = 'merge: deep, overrides: [{ where: { region: eu }, set: /env/eu }]'
  return manifests(
    `ConfigSet /env/base { entries: { db: { pool: ${pool} } } }`,
    'ConfigSet /env/eu { entries: { db: { host: eu } } }',
    'Group env-staging { sets: [/env/base], policy: eventual }',
    `Group env-prod { sets: [/env/base], policy: eventual, ${overrides}, after: { groups: [env-staging], soak: 1m } }`,
  )
}

/** Records ordered rollouts that soak, are skipped and are stopped, in a group with overrides, and a promotion. */
export async function recordEnvironments(core: TestCore): Promise<void> {
  const writes = writesOf(core)
  const newest = (): number => core.group('env-staging').lastRevision
  const passStaging = async (pool: number): Promise<void> => {
    await core.apply(environments(pool), { onFailure: 'rollback-all' }, ROOT)
    await core.applied('env-staging', newest(), 'e1')
  }
  await core.apply(environments(1), {}, ROOT)
  await core.joinAs(ROOT, 'env-staging', 'e1')
  await passStaging(2)
  for (let slice = 0; slice < 21; slice++) {
    core.clock.advanceBy(3_000)
    await core.quiet()
  }
  await passStaging(3)
  await writes.skipWait('env-prod', ROOT, false)
  await writes.promote({ from: '/env/base', to: '/env/eu', keys: ['db'] }, ROOT)
  await passStaging(4)
  await writes.rollback('env-staging', undefined, ROOT)
  await core.applied('env-staging', newest(), 'e1')
  await core.quiet()
}
