import test from 'ava'
import { createApi } from '../../api/create-api.ts'
import { createMetrics } from '../../api/metrics/create-metrics.ts'
import type { Control } from '../../../core/contract/control.ts'
import { declare, TestCore } from '../../../core/leader/core.test.kit.ts'
import type { RecordsView } from '../../../core/contract/record-views.ts'
import { silentLogger } from '../../../lib/ports/logger.ts'
import { nodeClock } from '../../../lib/ports/node/node-clock.ts'
import { nodeRandom } from '../../../lib/ports/node/node-random.ts'
import { createReads } from './create-reads.ts'
import { REGISTRY } from '../../../modules.ts'
import { KINDS } from '../../../kinds.ts'

const ROUTES = [
  'groups',
  'groups/web',
  'groups/web/nodes',
  'groups/web/revisions',
  'groups/web/effective',
  'groups/web/diff?from=0&to=1',
  'nodes',
  'nodes/n1',
  'jobs',
  'config/',
  'policies',
  'policies/eventual',
  'actors',
  'actors/group/web',
  'actors/group/web/events',
  'audit',
  'requests',
] as const

test('every read with ?at= returns the response from that point in time', async t => {
  const core = await TestCore.start()
  t.teardown(() => core.stop())
  const { leader, journal, clock } = core
  const reads = createReads({ registry: REGISTRY, leader, journal, clock, clusterId: 'c1', version: '0.0.0' })
  const principalOf: Control['principalOf'] = () => ({ principal: 'key/test', scopes: ['read'] })
  const api = await createApi({
    kinds: KINDS,
    control: { ...reads, principalOf } as Control,
    logger: silentLogger,
    clock: nodeClock,
    random: nodeRandom,
    metrics: createMetrics('0.0.0'),
    options: {},
  })
  t.teardown(() => api.close())
  const url = await api.listen('127.0.0.1:0')
  const ask = (route: string) => fetch(`${url}/api/v1/${route}`, { headers: { 'x-api-key': 'any' } })
  const at = (route: string, seq: number) => ask(`${route}${route.includes('?') ? '&' : '?'}at=${seq}`)

  const moments: { readonly seq: number; readonly answers: readonly unknown[] }[] = []
  const remember = async () => {
    // Central's version at an earlier record is unknown, so past reads omit version skew.
    const timeless = (key: string, value: unknown) => (key === 'versionSkew' ? undefined : value)
    const answers = await Promise.all(
      ROUTES.map(async route => JSON.parse(await (await ask(route)).text(), timeless) as unknown),
    )
    const [job] = reads.jobs({ limit: 1 }).items
    moments.push({
      seq: leader.position.seq,
      answers: [...answers, await (await ask(`jobs/${job?.id}`)).json()],
    })
  }
  await core.apply(declare('a'))
  await core.join('web', 'n1', 'n2')
  await remember()
  await core.applied('web', 1, 'n1', 'n2')
  await core.quiet()
  await remember()
  await core.apply(declare('b'))
  await core.staged('web', 2, 'n1')
  await remember()
  await core.staged('web', 2, 'n2')
  await core.applied('web', 2, 'n1', 'n2')
  await core.quiet()

  for (const { seq, answers } of moments.toReversed()) {
    const again = await Promise.all(ROUTES.map(async route => (await at(route, seq)).json()))
    for (const [place, route] of ROUTES.entries())
      t.deepEqual(again[place], answers[place], `${route} at ${seq}`)
    const job = answers.at(-1) as { readonly id: string }
    t.deepEqual(await (await at(`jobs/${job.id}`, seq)).json(), job)
  }
  t.is((await at('groups/web', 1)).status, 404)
  t.is((await at('groups', leader.position.seq + 1)).status, 404)

  const { items, first, last } = (await (await ask('records?around=5&limit=4')).json()) as RecordsView
  t.deepEqual([items.map(({ seq }) => seq), first, last], [[3, 4, 5, 6], 1, leader.position.seq])
  const all = (await (await ask('records')).json()) as RecordsView
  t.is(all.items.at(-1)?.seq, leader.position.seq)
  t.true(all.items.some(({ events }) => events.some(({ type }) => type === 'group.committed')))
  t.true(all.items.some(({ by, action }) => by === 'key/admin' && action !== undefined))
})
