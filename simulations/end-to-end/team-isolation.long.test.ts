import test from 'ava'
import type { DeploymentsView, DeploymentView } from '../../runtime/core/contract/deployment-views.ts'
import type { JobView } from '../../runtime/core/contract/views.ts'
import { CONTENT_MARKER, NAME_MARKER, leakingRoutes } from './walk-routes.test.kit.ts'
import { startPlatform } from './platform.test.kit.ts'

const [HIDDEN, SHARED, RULE] = [`/a/${NAME_MARKER}`, '/a/network', `/a/${NAME_MARKER}-rule`]

test("no route leaks a team's unshared resources to a member of another team", async t => {
  const platform = await startPlatform(t, 'script')
  const { ask, apply, offer, world, ended } = platform
  await platform.runner('r1', 'runners')
  const keyOf = async (name: string, team: string) =>
    (await ask<{ key: string }>('POST', 'keys', { name, teams: [team] })).key
  const [ana, ben] = [await keyOf('ana', 'a'), await keyOf('ben', 'b')]
  await apply('Namespace', { path: '/b' }, { approvals: 0, roles: { admin: ['b'] } })
  const ofA = { approvals: 0, roles: { admin: ['a'] }, quota: { deployments: 9 } }
  await apply('Namespace', { path: '/a' }, ofA)
  const order = (path: string, uses: string, chosen: object, more = {}) =>
    apply(
      'Deployment',
      { path, labels: { tier: CONTENT_MARKER } },
      { uses, with: { world: world.folder, ...chosen }, ...more },
      ana,
    )
  const jobs: JobView[] = [
    await apply('Offer', { name: `${NAME_MARKER}-db` }, { ...offer, about: CONTENT_MARKER, for: ['a'] }),
    await apply('Rule', { path: RULE }, { expression: 'plan.replace == 0', message: CONTENT_MARKER }, ana),
    await apply('Namespace', { path: '/a' }, { ...ofA, rules: [RULE] }, ana),
  ]
  const host = { $output: `${SHARED}#host` }
  const orders = [
    () => order(SHARED, 'postgres', {}, { share: ['b'] }),
    () => order(HIDDEN, `${NAME_MARKER}-db`, { size: 'small', note: host }),
    () => order(HIDDEN, `${NAME_MARKER}-db`, { size: 'large', note: host }),
    () => order(HIDDEN, `${NAME_MARKER}-db`, { size: 'small', note: host }),
  ]
  for (const next of orders) jobs.push(await ended(await next()))
  t.deepEqual(
    jobs.slice(-4).map(({ state }) => state),
    ['succeeded', 'succeeded', 'failed', 'succeeded'],
  )
  await apply('Namespace', { path: '/both' }, { approvals: 0, roles: { viewer: ['a', 'b'] } })
  const last = await apply('ConfigSet', { path: '/both/the-last-one' }, { entries: { a: 1 } })
  const walk = {
    url: platform.url,
    guesses: [
      HIDDEN,
      RULE,
      `${NAME_MARKER}-db`,
      `stack${HIDDEN}`,
      `offer/${NAME_MARKER}-db`,
      ...jobs.map(({ id }) => id),
    ],
    seq: Number(last.index.split('-')[1]) - 1,
    lastEvent: 'the-last-one',
  }
  t.deepEqual(await leakingRoutes(t, walk, ben), [])
  const toOwner = await leakingRoutes(t, walk, ana)
  for (const route of [
    'catalog',
    'offers',
    'rules',
    'deployments',
    'engine-plans/{path}',
    'jobs/{id}/log',
    'events',
    'audit',
  ])
    t.true(toOwner.includes(`/api/v1/${route}`), route)

  const read = <Answer>(route: string) => ask<Answer>('GET', route, undefined, ben)
  const shared = await read<DeploymentView>(`deployments${SHARED}`)
  t.like(shared, { state: 'ready', shared: { sealed: ['password'] }, with: {}, usedBy: [] })
  t.true('host' in shared.outputs)
  t.notRegex(JSON.stringify(shared), new RegExp(`${CONTENT_MARKER}|${NAME_MARKER}|\\$sealed`))
  t.is((await read(`engine-plans${SHARED}`)).status, 403)
  const counts = []
  for (const query of ['', 'shared=true', `shared=true&search=${CONTENT_MARKER}`])
    counts.push((await read<DeploymentsView>(`deployments?${query}`)).counts.ready)
  t.deepEqual(counts, [0, 1, 0])
})
