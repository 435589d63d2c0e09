// Tests the chart's setup. Helm installs the chart into a real API server that enforces RBAC. The command of the stored
// Job then runs as a local process, with the Job's service account, against a real central.

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import test, { type ExecutionContext } from 'ava'
import { decodeToken } from '../../actors/domain/token.ts'
import type { ApiKeyView } from '../../runtime/core/contract/access-views.ts'
import type { RequestView, WhoView } from '../../runtime/core/contract/request-views.ts'
import type { GroupView, TokenView } from '../../runtime/core/contract/views.ts'
import { ChildProgram } from '../kit/child-program.test.kit.ts'
import { startCluster } from '../kit/cluster.test.kit.ts'
import { type KubernetesApi, missingForKubernetes, startKubernetes } from '../kit/kubernetes-api.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { spawnKonor } from '../kit/spawn-konor.test.kit.ts'
import { findProgram } from '../kit/system-program.test.kit.ts'
import { testWithout } from '../kit/test-with.test.kit.ts'

const CHART = fileURLToPath(new URL('../../../docs/install/helm/konorkestra', import.meta.url))
const LONG = { timeoutMs: 120_000 }

interface JobList {
  readonly items: readonly { readonly spec: { readonly template: { readonly spec: JobPod } } }[]
}
interface JobPod {
  readonly containers: readonly { readonly args: readonly string[] }[]
  readonly volumes: readonly { readonly configMap?: { readonly name: string } }[]
}
interface WithData {
  readonly data: Readonly<Record<string, string>>
}

const missing = missingForKubernetes()
const withCluster = missing === undefined ? test.serial : testWithout(missing)
const teardowns: (() => void | Promise<void>)[] = []
let api: KubernetesApi

test.before(async () => {
  if (missing !== undefined) return
  api = await startKubernetes({ teardown: one => teardowns.unshift(one) }, [], [], {
    'authorization-mode': 'RBAC',
  })
})
test.after.always(async () => {
  for (const one of teardowns) await one()
})

function resource(kind: string, metadata: object, spec: object): object {
  return { apiVersion: 'konorkestra/v1', kind, metadata, spec }
}

function shop(entries: object): readonly object[] {
  return [
    resource('ConfigSet', { path: '/shop' }, { entries }),
    resource('Group', { name: 'shop' }, { sets: ['/shop'], policy: 'eventual' }),
  ]
}

/** The release is in the namespace `name`, and its application in `name-app`. */
async function openRelease(t: ExecutionContext, name: string, flags: readonly string[] = []) {
  t.timeout(300_000)
  const [cluster, app] = [await startCluster(t), `${name}-app`]
  const central = await cluster.up('central', flags)
  for (const one of [name, app]) await api.call('POST', '/api/v1/namespaces', { metadata: { name: one } })
  const [kubeconfig, mounted] = [join(cluster.home, 'kubeconfig'), join(cluster.home, 'setup')]
  const config = JSON.parse(readFileSync(api.kubeconfig, 'utf8')) as { users: [{ user: { as?: string } }] }
  config.users[0].user.as = `system:serviceaccount:${name}:konor-setup`
  writeFileSync(kubeconfig, JSON.stringify(config))
  mkdirSync(mounted)
  let args: readonly string[] = []
  const secretPath = (secret: string, namespace = app) => `/api/v1/namespaces/${namespace}/secrets/${secret}`
  const tool = async (program: string, KUBECONFIG: string, ...words: readonly string[]) => {
    const child = new ChildProgram(t, findProgram(program) ?? program, words, { env: { KUBECONFIG } })
    return { code: (await child.exited).code, text: child.stdout + child.stderr }
  }
  const start = (extra: readonly string[] = [], data = 'central') =>
    spawnKonor(t, [...args, ...extra], {
      env: { KUBECONFIG: kubeconfig, KONOR_URL: cluster.url, KONOR_API_KEY: cluster.key(data) },
    })
  const run = async (extra: readonly string[] = [], code = 0): Promise<string> => {
    const child = start(extra)
    t.is((await child.exited).code, code, child.stderr)
    t.notRegex(child.stdout + child.stderr, /konor_[\w-]{20}|konor1\./)
    return child.stderr
  }
  const can = async (...words: readonly string[]) =>
    (await tool('kubectl', kubeconfig, 'auth', 'can-i', ...words)).code === 0
  return {
    ...cluster,
    central,
    app,
    secretPath,
    start,
    run,
    can,
    async install(setup: object, others: object = {}): Promise<void> {
      const file = join(cluster.home, 'values.json')
      writeFileSync(file, JSON.stringify({ setup: { enabled: true, ...setup }, ...others }))
      const words = ['upgrade', '--install', 'konor', CHART, '-n', name, '-f', file, '--no-hooks']
      const { code, text } = await tool('helm', api.kubeconfig, ...words)
      t.is(code, 0, text)
      const jobs = await api.call<JobList>('GET', `/apis/batch/v1/namespaces/${name}/jobs`)
      t.is(jobs?.items.length, 1)
      const pod = jobs?.items[0]?.spec.template.spec
      const files = `/api/v1/namespaces/${name}/configmaps/${pod?.volumes[0]?.configMap?.name}`
      for (const [key, content] of Object.entries((await api.call<WithData>('GET', files))?.data ?? {}))
        writeFileSync(join(mounted, key), content)
      args = pod?.containers[0]?.args.map(one => one.replace('/etc/konor/setup', mounted)) ?? []
    },
    async stored(secret: string, namespace = app): Promise<string> {
      const { data = {} } = (await api.call<WithData>('GET', secretPath(secret, namespace))) ?? {}
      return Buffer.from(data['key'] ?? data['token'] ?? '', 'base64').toString()
    },
    async listed<Item extends { state: string }>(kind: string, state = 'active'): Promise<readonly Item[]> {
      const { items } = (await (await cluster.call(`/api/v1/${kind}`)).json()) as { items: Item[] }
      return items.filter(item => item.state === state)
    },
    async entries(path: string): Promise<object> {
      const response = await cluster.call(`/api/v1/config${path}/`)
      const { items } = (await response.json()) as { items: { key: string; value: unknown }[] }
      return Object.fromEntries(items.map(({ key, value }) => [key, value]))
    },
    whoIs: (key: string) => cluster.call('/api/v1/whoami', { headers: { 'x-api-key': key } }),
  }
}

withCluster('setup creates each credential once, and replaces only those that no longer work', async t => {
  const release = await openRelease(t, 'once')
  const { app, run, stored, listed, secretPath, konor } = release
  const setup = {
    manifests: shop({ checkout: true, limit: 1_000_000 }),
    keys: [{ secret: 'ci', namespace: app, name: 'ci', readOnly: true }],
    tokens: [{ secret: 'shop-token', namespace: app, group: 'shop' }],
  }
  const both = async () => [await stored('ci'), await stored('shop-token')] as const
  await release.install(setup)
  await Promise.all([run(), run()])
  const [key, token] = await both()
  t.is((await release.whoIs(key)).status, 200)
  t.like(decodeToken(token), { group: 'shop', ephemeral: true })
  t.false(await release.can('get', 'secret/other', '-n', app))
  t.false(await release.can('create', 'secrets', '-n', app))

  // A crash between creating a credential and storing it leaves the same state.
  for (const secret of ['ci', 'shop-token']) await api.call('DELETE', secretPath(secret))
  await run(['--secrets-only'])
  t.deepEqual(await both(), [key, token])
  t.is((await listed('tokens')).length, 1)
  const keys = (await listed<ApiKeyView>('keys')).filter(({ person }) => person === 'ci')
  t.is(keys.length, 1)

  await konor(['key', 'revoke', keys[0]?.id ?? ''])
  await konor(['token', 'revoke', decodeToken(token).id])
  await api.call('DELETE', secretPath('shop-token'))
  await konor(['config', 'set', '/shop', 'checkout=false', '--urgent', '--message', 'incident'])
  await release.install({ ...setup, manifests: shop({ checkout: true, limit: 2_000_000 }) })
  t.regex(await run(), /warning: .*checkout/)
  t.deepEqual(await release.entries('/shop'), { checkout: false, limit: 2_000_000 })
  const second = await both()
  t.is((await release.whoIs(second[0])).status, 200)
  t.like(await listed<TokenView>('tokens'), [{ id: decodeToken(second[1]).id }])

  await release.central.stop()
  const replacement = await release.up('reinstalled')
  await replacement.stop()
  const waiting = release.start([], 'reinstalled')
  await waiting.waitUntil('setup waits', () => waiting.stderr.includes('waiting to connect to central'), LONG)
  await release.up('reinstalled')
  t.is((await waiting.exited).code, 0, waiting.stderr)
  const third = await both()
  t.is((await release.whoIs(third[0])).status, 200)
  t.notDeepEqual(decodeToken(third[1]).key, decodeToken(token).key)
})

withCluster('setup renews credentials before they expire, and revokes replaced ones later', async t => {
  const release = await openRelease(t, 'renew')
  const { app, run, stored, listed } = release
  const setupFor = (expires: string) => ({
    manifests: shop({}),
    keys: [{ secret: 'ci', namespace: app, expires }],
    tokens: [{ secret: 'shop-token', namespace: app, group: 'shop', expires }],
  })
  const both = async () => [await stored('ci'), await stored('shop-token')] as const
  // As after --reuse-values from an older chart, which has none of the defaults.
  await release.install({ ...setupFor('12s'), schedule: null })
  t.truthy(await api.call('GET', '/apis/batch/v1/namespaces/renew/cronjobs/konor-renew'))
  await run()
  const first = await both()
  const dueMs = Date.now() + 8_000
  await pollUntil('a third of the lifetime is left', () => Date.now() > dueMs, LONG)
  await run(['--secrets-only'])
  for (const text of await both()) t.false(first.includes(text))

  await release.install(setupFor('30d'))
  await run()
  const [oldKey, oldToken] = await both()
  await release.install(setupFor('60d'))
  await run()
  await run(['--secrets-only'])
  const isOldTokenActive = async () =>
    (await listed<TokenView>('tokens')).some(({ id }) => id === decodeToken(oldToken).id)
  t.deepEqual([(await release.whoIs(oldKey)).status, await isOldTokenActive()], [200, true])
  const annotations = { 'konorkestra/stored-at': new Date(Date.now() - 3_600_000).toISOString() }
  for (const secret of ['ci', 'shop-token'])
    await api.call('PATCH', release.secretPath(secret), { metadata: { annotations } })
  await run(['--secrets-only'])
  t.deepEqual([(await release.whoIs(oldKey)).status, await isOldTokenActive()], [401, false])
  t.is((await release.whoIs(await stored('ci'))).status, 200)
  t.like(await listed<TokenView>('tokens'), [{ id: decodeToken(await stored('shop-token')).id }])
})

withCluster('kube-sync may edit only its path, and changes wait for approval', async t => {
  const release = await openRelease(t, 'strict')
  const { app, run, stored, konor } = release
  const original = { metadata: { name: 'web' }, data: { PORT: '80' } }
  await api.call('POST', `/api/v1/namespaces/${app}/configmaps`, original)
  const sync = {
    name: 'prod',
    admission: false,
    bindings: [{ group: 'web', namespace: app, configMap: 'web', follow: '/shop/web' }],
  }
  const manifests = [
    resource(
      'Namespace',
      { path: '/shop' },
      { roles: { publisher: ['leads'], viewer: ['konor-sync'] }, approvals: 1 },
    ),
    resource(
      'Group',
      { name: 'web', namespace: '/shop' },
      { sets: ['/shop/web'], policy: 'eventual', nodes: { cluster: 'prod' } },
    ),
  ]
  const keys = [{ secret: 'lead', teams: ['leads'] }]
  await release.install({ manifests, keys }, { sync })
  t.notRegex(await run(), /warning: .*kube-sync/)
  t.deepEqual(await release.entries('/shop/web'), { PORT: '80' })
  const who = (await (await release.whoIs(await stored('konor-sync-key', 'strict'))).json()) as WhoView
  t.deepEqual(
    [who.roles, who.elsewhere],
    [
      [
        { path: '/shop', role: 'viewer' },
        { path: '/shop/web', role: 'editor' },
      ],
      'none',
    ],
  )
  t.like(await release.listed<TokenView>('tokens'), [{ uses: 1, binds: { labels: { cluster: 'prod' } } }])

  const tokens = [{ secret: 'shop-token', namespace: app, group: 'shop' }]
  await release.install({ manifests: [...manifests, ...shop({ limit: 1 })], keys, tokens }, { sync })
  await run()
  t.regex(await run(), /need approval, and request\/\S+ is pending-review.*waits for the group shop/s)
  const requests = await release.listed<RequestView>('requests', 'pending-review')
  t.is(requests.length, 1)
  const env = { KONOR_API_KEY: await stored('lead', 'strict') }
  for (const step of ['approve', 'publish'])
    t.like(await konor(['request', step, requests[0]?.id ?? ''], { env }), { code: 0 })
  await run(['--secrets-only'])
  t.is(decodeToken(await stored('shop-token')).group, 'shop')
})

withCluster('a binding gets its Group and Namespace, unless they are declared', async t => {
  const release = await openRelease(t, 'short')
  const { app, run, konor } = release
  const groupNamed = async (name: string) =>
    (await (await release.call(`/api/v1/groups/${name}`)).json()) as GroupView
  for (const name of ['web', 'own', 'other'])
    await api.call('POST', `/api/v1/namespaces/${app}/configmaps`, {
      metadata: { name },
      data: { PORT: '80' },
    })
  const nodes = { cluster: 'konor-sync' }
  await konor(['config', 'set', '/other', 'PORT=81'])
  const file = join(release.home, 'own.json')
  writeFileSync(
    file,
    JSON.stringify(resource('Group', { name: 'other' }, { sets: ['/other'], policy: 'guarded', nodes })),
  )
  t.like(await konor(['apply', '-f', file]), { code: 0 })
  const bindings = ['web', 'own', 'other'].map(name => ({
    group: name,
    namespace: app,
    configMap: name,
    follow: `/${name}`,
  }))
  const manifests = [resource('Group', { name: 'own' }, { sets: ['/own'], policy: 'gradual', nodes })]
  await release.install({ enabled: null, manifests }, { sync: { bindings, admission: false } })
  await run()
  for (const name of ['web', 'own'])
    await pollUntil(`${name} commits`, async () => (await groupNamed(name)).committed !== null, {
      timeoutMs: 10_000,
    })
  t.like(await groupNamed('web'), {
    sets: ['/web'],
    policy: 'guarded-strict',
    processes: ['kube-sync'],
    selector: { labels: nodes },
  })
  await run()
  t.is((await groupNamed('own')).policy, 'gradual')
  t.like(await groupNamed('other'), { policy: 'guarded' })
  await release.agent('prod', (await konor(['token', 'create', '--label=cluster=konor-sync'])).out.trim())
  await pollUntil('the node joins', async () => (await groupNamed('web')).counts.live === 1, LONG)
  const env = { KONOR_API_KEY: await release.stored('konor-sync-key', 'short') }
  t.like(await konor(['config', 'set', '/web', 'PORT=82'], { env }), { code: 0 })
  await pollUntil('the edit bakes', async () => (await groupNamed('web')).rollout?.revision === 2, LONG)
  t.like(await groupNamed('web'), { committed: { revision: 1 }, rollout: { policy: 'guarded-strict' } })
})

withCluster('setup fails if the key of kube-sync may not view a followed group', async t => {
  const release = await openRelease(t, 'hidden')
  const bindings = [{ group: 'web', namespace: release.app, configMap: 'web', follow: '/shop/web' }]
  const manifests = [
    resource('Namespace', { path: '/shop' }, { roles: { admin: ['leads'] } }),
    resource(
      'Group',
      { name: 'web', namespace: '/shop' },
      { sets: ['/shop/web'], policy: 'eventual', nodes: { cluster: 'konor-sync' } },
    ),
  ]
  await release.install({ manifests }, { sync: { bindings, admission: false } })
  t.regex(await release.run([], 2), /may not view the group web.*\/shop roles: \{ viewer: \[konor-sync\]/s)
})

withCluster('a failed setup prints each cause, and still stores the other Secrets', async t => {
  const release = await openRelease(t, 'fails')
  const { app, stored } = release
  const own = { metadata: { name: 'mine' }, stringData: { key: 'mine' } }
  await api.call('POST', `/api/v1/namespaces/${app}/secrets`, own)
  await release.install({
    manifests: [
      'apiVersion: konorkestra/v1\nkind: Group\nmetadata: { name: shop }\nspec: { set: [/shop] }\n',
    ],
    keys: [{ secret: 'mine', namespace: app }],
    tokens: [
      { secret: 'shop-token', namespace: app, group: 'shop' },
      { secret: 'hosts', namespace: app, labels: { role: 'host' } },
    ],
  })
  const errors = await release.run([], 2)
  t.regex(errors, /cannot apply the manifests:.*manifests-0\.yaml:4/s)
  t.regex(errors, /cannot store a key in fails-app\/mine:\n.*did not create it/)
  t.regex(errors, /the group shop does not exist/)
  t.is(await stored('mine'), 'mine')
  t.true(decodeToken(await stored('hosts')).ephemeral)
})
