import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { findTerraform } from '../../agent/engines/terraform/terraform.ts'
import type { DeploymentView } from '../../runtime/core/contract/deployment-views.ts'
import type { DependenciesView, QuotaView } from '../../runtime/core/contract/platform-views.ts'
import type { JobView } from '../../runtime/core/contract/views.ts'
import { testWithout } from '../kit/test-with.test.kit.ts'
import { filesWith, startPlatform } from './platform.test.kit.ts'

const withTerraform = findTerraform() === undefined ? testWithout('this test needs tofu or terraform') : test
const SECRET = 'key-of-the-network'
const NETWORK = '/platform/network'
/** With the network and five caches, these make 200 deployments. */
const SERVICES = { shop: 40, blog: 57 } as const

/**
 * The module stores the secret in parts, because its text is in the journal, where the test searches for the whole
 * secret.
 */
const NETWORK_MODULE = `variable "id" {}
resource "terraform_data" "net" { input = var.id }
output "id" { value = terraform_data.net.output }
output "key" {
  value     = join("-", ${JSON.stringify(SECRET.split('-'))})
  sensitive = true
}
`

/** The module logs each effect in the world's folder, prints its input, and returns that input as its output. */
const scripts = (world: string) => ({
  'm/plan': `#!/bin/sh
if [ ! -e "$KONOR_STATE" ]; then echo add \${KONOR_WITH_RESOURCE:-thing}
elif [ "$(cat "$KONOR_STATE")" != "$KONOR_WITH_ON" ]; then echo change thing; fi
`,
  'm/apply': `#!/bin/sh
echo "> on $KONOR_WITH_ON with $KONOR_WITH_KEY"
echo "apply $KONOR_PATH" >>${world}/effects
echo "$KONOR_WITH_ON" >"$KONOR_STATE"
`,
  'm/destroy': `#!/bin/sh\necho "destroy $KONOR_PATH" >>${world}/effects\nrm "$KONOR_STATE"\n`,
  'm/outputs': `#!/bin/sh\necho '{ "on": "'$KONOR_WITH_ON'", "url": "db://me:'$KONOR_WITH_KEY'@host" }'\n`,
})

async function threeTeams(t: ExecutionContext) {
  const platform = await startPlatform(t, 'script')
  const { apply, ask, world, agent, tokenOf } = platform
  t.timeout(20 * 60_000)
  const declare = async (kind: string, metadata: object, spec: object) =>
    t.like(await apply(kind, metadata, spec), { status: 202 })
  await declare(
    'Rule',
    { path: '/rules/private' },
    { expression: '!has(deployment.with.public)', message: 'Nothing is public here.' },
  )
  await declare(
    'Rule',
    { path: '/rules/no-roles' },
    { expression: "plan.changes.all(c, c.address != 'role')", message: 'Roles are made by platform.' },
  )
  const keys: Record<string, string> = {}
  for (const name of ['platform', 'shop', 'blog']) {
    await declare('Team', { name }, { members: [name] })
    const spec = {
      roles: { publisher: [name] },
      approvals: 0,
      quota: { cache: 5 },
      rules: ['/rules/private', '/rules/no-roles'],
    }
    await declare('Namespace', { path: `/${name}` }, spec)
    keys[name] = (await ask<{ key: string }>('POST', 'keys', { name })).key
  }
  const files = { 'm/main.tf': NETWORK_MODULE }
  await declare(
    'Offer',
    { name: 'network' },
    {
      for: ['platform'],
      form: { properties: { id: {} } },
      engines: [{ terraform: 'm', runners: 'runners' }],
      files,
    },
  )
  const form = { properties: { on: { type: 'string' }, key: {}, public: {}, resource: {} } }
  for (const name of ['postgres', 'service', 'cache', 'bucket', 'queue'])
    await declare(
      'Offer',
      { name },
      {
        for: name === 'queue' ? ['shop'] : ['everyone'],
        form,
        engines: [{ script: 'm', runners: 'runners' }],
        files: scripts(world.folder),
      },
    )
  for (const name of ['r1', 'r2'])
    await agent(name, await tokenOf('runners'), ['--engine', 'script', '--engine', 'terraform'])
  const keyAt = (path: string) => keys[path.split('/')[1] ?? '']
  const list = async (key?: string) =>
    (await ask<{ items: DeploymentView[] }>('GET', 'deployments?limit=1000', undefined, key)).items
  return {
    ...platform,
    keys,
    list,
    order: (uses: string, path: string, chosen: object = {}, more: object = {}) =>
      apply('Deployment', { path }, { uses, with: chosen, ...more }, keyAt(path)),
    remove: (path: string) => ask<JobView>('DELETE', `deployments${path}`, undefined, keyAt(path)),
    promote: (path: string) => ask('POST', `deployments${path}/rollout/promote`, {}, keyAt(path)),
    async all(what: string, count: number, holds: (one: DeploymentView) => boolean) {
      const left = async () => {
        const found = await list()
        return { count: found.length, left: found.filter(one => one.state !== 'ready' || !holds(one)) }
      }
      // Wait for progress step by step, because the total time depends on the machine.
      for (let now = await left(); now.count !== count || now.left.length > 0;) {
        const before = now
        now = await platform.until(
          what,
          left,
          next => next.count !== before.count || next.left.length !== before.left.length,
        )
      }
    },
  }
}

type Teams = Awaited<ReturnType<typeof threeTeams>>

async function orderAll(t: ExecutionContext, { order, keys, ask }: Teams): Promise<void> {
  await order('network', NETWORK, { id: 'net-1' }, { share: ['shop', 'blog'] })
  const onNetwork = { on: { $output: `${NETWORK}#id` }, key: { $output: `${NETWORK}#key` } }
  for (const [team, count] of Object.entries(SERVICES))
    for (let at = 0; at < count; at++) {
      const db = `/${team}/db-${at}`
      t.like(await order(at % 2 === 0 ? 'postgres' : 'bucket', db, onNetwork), { status: 202 })
      const uses = team === 'shop' && at % 2 === 0 ? 'queue' : 'service'
      t.like(await order(uses, `/${team}/app-${at}`, { on: { $output: `${db}#on` } }), { status: 202 })
    }
  const caches = await Promise.all(Array.from({ length: 50 }, (_, at) => order('cache', `/shop/cache-${at}`)))
  t.is(caches.filter(({ status }) => status === 202).length, 5)
  t.is(caches.filter(({ detail }) => detail?.includes('cache 5 of 5')).length, 45)
  t.like(await ask('GET', 'quotas/shop', undefined, keys['blog']), { status: 403 })
}

async function breakRules(t: ExecutionContext, { order, remove, ended }: Teams): Promise<void> {
  const refusal = async (answer: Promise<{ detail?: string }>) => (await answer).detail ?? 'it was accepted'
  t.regex(await refusal(order('bucket', '/blog/open', { public: true })), /Nothing is public here/)
  t.regex(await refusal(order('queue', '/blog/queue')), /offer queue not found in your catalog/)
  t.regex(
    await refusal(order('service', '/blog/spy', { key: { $output: '/shop/db-0#url' } })),
    /not shared with your teams/,
  )
  t.regex(
    await refusal(order('postgres', '/shop/db-0', { on: { $output: '/shop/app-0#on' } })),
    /\/shop\/db-0 → \/shop\/app-0 → \/shop\/db-0/,
  )
  t.regex(await refusal(remove('/shop/db-0')), /is used by \/shop\/app-0$/)
  t.regex(await refusal(remove(NETWORK)), /used by 97 hidden from you \(teams: blog, shop\)/)
  t.regex(
    (await ended(await order('service', '/blog/admin', { resource: 'role' }))).reason ?? '',
    /Roles are made by platform/,
  )
  await ended(await remove('/blog/admin'))
}

withTerraform(
  'three teams deploy six offers 200 times, violate each rule, and survive a restart of central',
  async t => {
    const teams = await threeTeams(t)
    const { ask, keys, world, all, order, list, remove, promote, until, home } = teams
    await orderAll(t, teams)
    await teams.central.kill()
    const central = await teams.up()
    await all('all is made', 200, () => true)
    await breakRules(t, teams)
    t.is(new Set(world.effects()).size, world.effects().length, 'nothing was created twice')
    const graph = await ask<DependenciesView>('GET', 'dependencies')
    const madeAt = (path: string): number => world.effects().indexOf(`apply ${path}`)
    t.is(graph.edges.length, 194)
    t.deepEqual(
      graph.edges.filter(({ from, to }) => madeAt(to) >= madeAt(from)),
      [],
    )
    for (const route of [
      'deployments?limit=1000',
      'dependencies',
      `dependencies?path=${NETWORK}`,
      `deployments${NETWORK}`,
      'quotas',
      'catalog',
    ])
      t.notRegex(JSON.stringify(await ask('GET', route, undefined, keys['blog'])), /\/shop|queue/, route)

    await order('network', NETWORK, { id: 'net-2' }, { share: ['shop', 'blog'] })
    await all('all have followed', 200, one => one.needs.length === 0 || one.outputs['on'] === 'net-2')
    t.is(world.effects().length, 199 + 194, 'each user was applied once more')

    const cache = (await list(keys['shop'])).find(({ uses }) => uses === 'cache')?.path ?? ''
    const going = ['/shop/app-0', '/shop/db-0', cache]
    for (const path of going) await remove(path)
    for (const path of going)
      await until(
        `${path} is promoted`,
        () => promote(path),
        ({ status }) => status === 202,
      )
    await central.kill()
    await teams.up()
    await all('three are gone', 197, () => true)
    t.true(world.effects().indexOf('destroy /shop/app-0') < world.effects().indexOf('destroy /shop/db-0'))
    t.deepEqual((await ask<QuotaView>('GET', 'quotas/shop')).limits, [{ of: 'cache', max: 5, used: 4 }])

    const { job, outputs } = await ask<DeploymentView>('GET', 'deployments/blog/db-0')
    t.regex(JSON.stringify(await ask('GET', `jobs/${job}/log`)), /on net-2 with \(sensitive\)/)
    t.regex(JSON.stringify(outputs['url']), /\$sealed/)
    t.deepEqual(filesWith(join(home, 'central'), SECRET), [])
  },
)
