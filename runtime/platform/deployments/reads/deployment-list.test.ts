import test from 'ava'
import type { DeploymentFilter } from '../../../core/contract/deployment-views.ts'
import { TestCore } from '../../../core/leader/core.test.kit.ts'
import { STACK_PATH, stackScenario } from '../../../core/leader/stack-scenario.test.kit.ts'
import { DecodedBlobs } from '../../../server/central/reads/decoded-blobs.ts'
import { createDeploymentReads } from './deployment-reads.ts'

test('deployments are filtered and counted before pagination, and only visible ones count', async t => {
  const core = await TestCore.start()
  t.teardown(() => core.stop())
  const act = await stackScenario(core)
  for (const operation of ['order 1', 'assign', 'fail'] as const) await act(operation)
  const apply = (kind: string, metadata: object, spec: object) =>
    core.apply(JSON.stringify({ apiVersion: 'konorkestra/v1', kind, metadata, spec }))
  await apply('Offer', { name: 'queue' }, { engines: [{ script: '/queue', runners: 'users' }] })
  await apply('Deployment', { path: '/shop/a', labels: { tier: 'Gold' } }, { uses: 'queue' })
  await apply(
    'Offer',
    { name: 'queue' },
    { about: 'newer', engines: [{ script: '/queue', runners: 'users' }] },
  )
  for (const path of ['/shop/b', '/shopping/c']) await apply('Deployment', { path }, { uses: 'queue' })
  const { leader } = core
  const reads = createDeploymentReads(leader, new DecodedBlobs(digest => leader.getBlob(digest)))
  const found = async (filter: DeploymentFilter): Promise<string> => {
    const paths: string[] = []
    let cursor: string | null | undefined
    while (cursor !== null) {
      const { items, next } = await reads.deployments({ limit: 1, ...(cursor && { cursor }) }, filter)
      paths.push(...items.map(({ path }) => path))
      cursor = next
    }
    return paths.join(' ')
  }
  t.is(await found({}), `/shop/a /shop/b /shopping/c ${STACK_PATH}`)
  t.is(await found({ sort: 'trouble' }), `${STACK_PATH} /shop/a /shop/b /shopping/c`)
  t.is(await found({ below: '/shop' }), '/shop/a /shop/b')
  t.is(await found({ below: '/shop/b' }), '/shop/b')
  t.is(await found({ state: ['failed', 'unknown'] }), STACK_PATH)
  t.is(await found({ uses: 'db' }), STACK_PATH)
  t.is(await found({ behind: true }), '/shop/a')
  t.is(await found({ behind: false, uses: 'queue' }), '/shop/b /shopping/c')
  t.is(await found({ search: 'QUE tier=gold' }), '/shop/a')
  t.is(await found({ search: 'users queue' }), '')

  const shown = await reads.deployments({ limit: 1 }, { state: ['failed'] }, path => path !== '/shop/b')
  t.like(shown, { counts: { failed: 1, changing: 2, ready: 0 }, held: 0, next: null })
})
