import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { isBaking } from '../../runtime/core/contract/bake-phases.ts'
import type { GroupView } from '../../runtime/core/contract/views.ts'
import { manifest } from '../../simulations/crash/crash-cluster.ts'
import {
  type KubernetesApi,
  missingForKubernetes,
  startKubernetes,
} from '../../simulations/kit/kubernetes-api.test.kit.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { testWithout } from '../../simulations/kit/test-with.test.kit.ts'
import {
  bindNamespace,
  configMapOf,
  CONTROLLERS,
  deployment,
  installPolicy,
  LONG_POLL_OPTIONS,
} from './bound-cluster.test.kit.ts'

const missing = missingForKubernetes()
const withKubernetes = missing === undefined ? test : testWithout(missing)
const teardowns: (() => void | Promise<void>)[] = []
const GUARDED = { uses: 'guarded', with: { waves: ['100%'], bake: '1s' } }
const CRASHING = { ready: false, restartCount: 3, state: { waiting: { reason: 'CrashLoopBackOff' } } }
let kube: KubernetesApi

test.before(async () => {
  if (missing === undefined)
    kube = await startKubernetes({ teardown: one => void teardowns.unshift(one) }, [], CONTROLLERS)
})
test.after.always(async () => {
  for (const one of teardowns) await one()
})

async function followed(t: ExecutionContext, namespace: string, follow = '/shop') {
  t.timeout(600_000)
  const binding = { follow, canary: { deployment: 'web', for: '2s' } }
  const bound = await bindNamespace(t, kube, namespace, GUARDED, binding)
  const { call, list, cluster } = bound
  bound.statuses.set('bad', CRASHING)
  await call('POST', 'deployments', deployment('web'))
  const konor = async (line: string) => {
    const { code, stdout, stderr } = await cluster.konor(...line.split(' '))
    t.is(code, 0, stderr)
    return stdout
  }
  const apply = (...documents: string[]) => {
    const file = join(cluster.directory, 'more.yaml')
    writeFileSync(file, documents.join(''))
    return konor(`apply -f ${file} --wait`)
  }
  const key = (await konor('key create sync --team sync')).trim()
  await apply(manifest('Namespace', { path: follow }, { approvals: 0, roles: { editor: ['sync'] } }))
  let sync: ReturnType<typeof bound.start> | undefined
  const until = (what: string, holds: () => Promise<unknown>) =>
    pollUntil(what, holds, { ...LONG_POLL_OPTIONS, intervalMs: 300, onTimeout: () => sync?.stderr ?? '' })
  const events = async (reason: string): Promise<readonly string[]> =>
    (await list('events'))
      .map(one => Object(one))
      .filter(one => one.involvedObject.kind === 'ConfigMap' && one.reason === reason)
      .map(one => one.message)
  const untilEvent = (reason: string, count = 1) =>
    until(`${count} Events are ${reason}`, async () => (await events(reason)).length >= count)
  const edit = (data: object, binaryData?: object) => call('PATCH', 'configmaps/config', { data, binaryData })
  /** What a deploy tool reads about the original's present version. */
  const untilResult = (...results: string[]) =>
    until(`the result is ${results.join(' or ')}`, async () => {
      const version = (await call('GET', 'configmaps/config'))?.metadata.resourceVersion
      const found = await list(`configmaps?labelSelector=konorkestra/followed-version%3D${version}`)
      return results.includes(found.map(({ data }) => data?.['result']).join())
    })
  const copy = async () => call('GET', `configmaps/${configMapOf(await call('GET', 'deployments/web'))}`)
  const untilCopied = () => until('a copy runs', async () => (await copy())?.metadata.name !== 'config')
  const start = () => (sync = bound.start({ KONOR_URL: cluster.control.url, KONOR_API_KEY: key }))
  const findings = async () => (await cluster.konor('doctor', 'shop')).stdout
  const tools = { konor, apply, until, events, untilEvent, edit, untilResult, copy, untilCopied, findings }
  return { ...bound, ...tools, start }
}

for (const [MODE, result] of [
  ['first', 'commits without a bake'],
  ['other', 'takes its policy'],
] as const)
  withKubernetes(`the first revision of a declared group ${result} with the ${MODE} data`, async t => {
    t.timeout(600_000)
    const binding = { group: 'new', follow: '/new' }
    const { cluster, call, start, untilPods } = await bindNamespace(
      t,
      kube,
      `new-${MODE}`,
      undefined,
      binding,
    )
    await call('POST', 'deployments', deployment('web'))
    // A group without nodes commits at once under any policy.
    await cluster.addAgent(
      'n2',
      (await cluster.konor('token', 'create', '--label=cluster=new')).stdout.trim(),
    )
    await cluster.joined(2)
    const file = join(cluster.directory, 'new.yaml')
    const spec = { sets: ['/new', '/above'], policy: 'guarded-strict', nodes: { cluster: 'new' } }
    const set = (path: string, value: string) => manifest('ConfigSet', { path }, { entries: { MODE: value } })
    writeFileSync(file, set('/new', 'first') + set('/above', MODE) + manifest('Group', { name: 'new' }, spec))
    t.like(await cluster.konor('apply', '-f', file), { code: 0 })
    const { url } = cluster.control
    start({ KONOR_SOCKET: cluster.socketOf('n2'), KONOR_URL: url, KONOR_API_KEY: cluster.control.apiKey() })
    const group = async () => (await cluster.control.send<GroupView>('GET', '/api/v1/groups/new')).body
    const isBakingOrOver = async () => {
      const { committed, rollout } = await group()
      return committed !== null || (MODE === 'other' && isBaking(rollout?.phase ?? ''))
    }
    await untilPods(MODE)
    await pollUntil(`the revision ${result}`, isBakingOrOver, LONG_POLL_OPTIONS)
    // A promotion would be in the journal before this write.
    await cluster.konor('config', 'set', '/later', 'KEY=1')
    t.is((await group()).committed !== null, MODE === 'first')
  })

withKubernetes(
  'a bad edit stops at the canary, stays out of the next edit, and a revert ends it',
  async t => {
    const { start, edit, events, untilResult, copy, untilCopied, until, findings } = await followed(t, 'bad')
    start()
    await Promise.all([untilResult('committed'), untilCopied()])
    await until('the doctor warns', async () => /followed ConfigMap bad\/config/.test(await findings()))
    await edit({ MODE: 'bad', RISK: 'new' })
    await untilResult('failed')
    t.regex((await events('RolledBack')).join(), /MODE.*canary pod.*CrashLoopBackOff/)
    t.deepEqual((await copy())?.data, { MODE: 'first' })

    await edit({ OTHER: 'good' })
    await untilResult('failed')
    t.regex((await events('Notice')).join(), /skipping the rejected change of MODE/)
    t.regex((await events('Incomplete')).join(), /MODE/)
    t.deepEqual((await copy())?.data, { MODE: 'first', OTHER: 'good' })

    await edit({ MODE: 'first', RISK: null })
    await untilResult('committed')
    t.deepEqual((await copy())?.data, { MODE: 'first', OTHER: 'good' })
    t.is((await events('RolledBack')).length, 1)
    const replicaSets = await kube.call<{ items: object[] }>(
      'GET',
      '/apis/apps/v1/namespaces/bad/replicasets',
    )
    t.is(replicaSets?.items.length, 3, 'the original, the first copy and the good edit')
  },
)

withKubernetes('a deploy that needs a new key waits for its canary, and then finishes', async t => {
  const bound = await followed(t, 'deploy')
  const { start, edit, call, list, until, untilResult, untilCopied, copy, findings } = bound
  await installPolicy(kube, 'deploy', [{ configMap: 'config', secret: 'secrets', follow: '/shop' }])
  let sync = start()
  await Promise.all([
    untilResult('committed'),
    untilCopied(),
    sync.waitForOutput(/applied revision/, LONG_POLL_OPTIONS),
  ])
  await until('the hold is armed', async () =>
    JSON.stringify(await call('GET', 'deployments/web')).includes('konorkestra/released-'),
  )
  await sync.stop()
  await edit({ NEW: 'needed' }, { logo: '/wA=' })
  const { spec } = deployment('web')
  const env = [{ name: 'NEW', valueFrom: { configMapKeyRef: { name: 'config', key: 'NEW' } } }]
  Object.assign(spec.template.spec.containers[0] ?? {}, { image: 'app:2', env })
  await call('PATCH', 'deployments/web', { spec })
  t.regex(JSON.stringify((await call('GET', 'deployments/web'))?.spec), /konorkestra\/held-/)
  sync = start()
  await untilResult('committed')
  const images = async () => (await list('pods')).map(one => Object(one.spec).containers[0].image).join()
  await until('only the new image runs', async () => (await images()) === 'app:2')
  t.like(await copy(), { data: { MODE: 'first', NEW: 'needed' }, binaryData: { logo: '/wA=' } })
  t.regex(sync.stderr, /canary pod/)
  t.notRegex(await findings(), /no-admission/)

  await edit({ NEW: null })
  await untilResult('failed')
  t.regex((await bound.events('RolledBack')).join(), /removing NEW breaks the variable NEW/)
  await edit({ NEW: 'needed' }, { logo: null })
  await untilResult('committed')
  t.is(Object(await copy()).binaryData, undefined)
})

withKubernetes(
  'a kill switch outlasts a resync, a restart, a deletion and an edit of another key',
  async t => {
    const { start, edit, call, set, events, untilResult, untilCopied, copy, konor } = await followed(
      t,
      'switch',
    )
    let sync = start()
    await Promise.all([untilResult('committed'), untilCopied()])
    t.like(await set('MODE=off', '--urgent', '--message=incident'), { code: 0 })
    await call('PATCH', 'configmaps/config', { metadata: { labels: { synced: 'again' } } })
    await untilResult('committed')
    await sync.stop()
    await call('DELETE', 'configmaps/config')
    sync = start()
    await sync.waitForOutput(/applied revision/, LONG_POLL_OPTIONS)
    await call('POST', 'configmaps', { metadata: { name: 'config' }, data: { MODE: 'first' } })
    await untilResult('committed')
    t.is((await events('Submitted')).length, 1)

    await edit({ OTHER: 'good' })
    await untilResult('committed')
    t.deepEqual((await copy())?.data, { MODE: 'off', OTHER: 'good' })
    t.regex((await events('Notice')).join(), /keeping the edit of MODE.*incident/)

    await sync.stop()
    await edit({ MODE: 'earlier' })
    const editedMs = Date.now()
    await pollUntil('the second of the edit has passed', () => Date.now() > editedMs + 1_500)
    await konor('config set /shop MODE=safe --urgent --message=later')
    start()
    await untilResult('failed')
    t.is((await events('Refused')).length, 1)
    t.regex(await konor('config get /shop MODE'), /safe/)
  },
)

withKubernetes('two quick edits, a restart and an outage of central lose no edit', async t => {
  const { start, edit, cluster, events, untilEvent, untilResult, untilCopied, copy } = await followed(
    t,
    'quick',
  )
  const sync = start()
  await Promise.all([untilResult('committed'), untilCopied()])
  await edit({ MODE: 'second' })
  await untilEvent('Submitted', 2)
  await edit({ MODE: 'third', OTHER: 'good' })
  await untilEvent('Submitted', 3)
  await untilResult('pending', 'committed')
  await sync.stop()
  start()
  await untilResult('committed')
  t.deepEqual((await copy())?.data, { MODE: 'third', OTHER: 'good' })
  t.is((await events('Submitted')).length, 3)
  t.is([...(await events('Committed')), ...(await events('Replaced'))].length, 3)

  await cluster.central.kill()
  await edit({ LATE: 'good' })
  await untilEvent('Waiting')
  t.is((await copy())?.data?.['LATE'], undefined)
  cluster.central.start()
  await untilResult('committed')
  t.is((await copy())?.data?.['LATE'], 'good')
  t.is((await events('Waiting')).length, 1)
})

withKubernetes(
  'earlier differences and sealed values stay until the original changes their keys',
  async t => {
    const bound = await followed(t, 'first', '/imported')
    const { start, edit, konor, apply, events, untilEvent, untilResult, copy, call } = bound
    await apply(manifest('Namespace', { path: '/shop' }, { approvals: 0, roles: { viewer: ['sync'] } }))
    await edit({ POOL: '1', PASSED: 'kept' })
    await konor('config set /imported MODE=first POOL=tuned --wait')
    await konor('config set /imported PASSWORD=horse --seal --wait')
    start()
    await untilEvent('Refused')
    t.regex((await events('Refused')).join(), /no layer of the group shop/)
    await apply(manifest('Group', { name: 'shop' }, { sets: ['/shop', '/imported'], policy: 'p-shop' }))
    await untilResult('committed')
    t.regex((await events('Notice')).join(), /earlier edit of .*POOL/)
    await edit({ MODE: 'second' })
    await untilResult('committed')
    t.deepEqual((await copy())?.data, { MODE: 'second', POOL: 'tuned', PASSED: 'kept' })
    await edit({ POOL: '2', HOSTS: 'host\n'.repeat(40) })
    await untilResult('committed')
    t.is((await copy())?.data?.['POOL'], '2')
    await edit({ HOSTS: '' })
    await untilResult('failed')
    t.regex((await events('Refused')).join(), /HOSTS in \/imported shrinks from 40 lines to 0/)
    t.regex(await konor('config get /imported PASSWORD -o json'), /\$sealed/)
    t.notRegex(JSON.stringify([await call('GET', 'configmaps'), await call('GET', 'events')]), /horse/)
  },
)

withKubernetes('an edit waits for its approval, with a role for only one layer', async t => {
  const { start, edit, konor, apply, events, untilEvent, untilResult, untilCopied, copy } = await followed(
    t,
    'review',
  )
  await apply(
    manifest('ConfigSet', { path: '/hidden' }, { entries: {} }),
    manifest('Namespace', { path: '/hidden' }, { roles: { editor: ['others'] } }),
    manifest('Group', { name: 'shop' }, { sets: ['/hidden', '/shop'], policy: 'p-shop' }),
  )
  await apply(manifest('Namespace', { path: '/shop' }, { approvals: 1, roles: { editor: ['sync'] } }))
  start()
  await Promise.all([untilResult('committed'), untilCopied()])
  await edit({ MODE: 'second' })
  await untilEvent('ApprovalRequested')
  t.is((await copy())?.data?.['MODE'], 'first')
  const [, id] = /request\/(\S+)/.exec((await events('ApprovalRequested')).join()) ?? []
  await konor(`request approve ${id}`)
  await konor(`request publish ${id}`)
  await untilResult('committed')
  t.is((await copy())?.data?.['MODE'], 'second')
})
