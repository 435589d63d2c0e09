import { execFile } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import test from 'ava'
import { parse } from 'yaml'
import {
  type KubernetesApi,
  missingForKubernetes,
  startKubernetes,
} from '../../simulations/kit/kubernetes-api.test.kit.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { testWithout } from '../../simulations/kit/test-with.test.kit.ts'
import {
  bindNamespace,
  configMapOf,
  CONTROLLERS,
  deployment,
  LONG_POLL_OPTIONS,
} from './bound-cluster.test.kit.ts'

const missing = missingForKubernetes()
const withKubernetes = missing === undefined ? test : testWithout(missing)
const teardowns: (() => void | Promise<void>)[] = []
const UNREADY = { ready: false }
const CRASHED = { lastState: { terminated: { exitCode: 3, reason: 'Error', message: 'a password' } } }
let kube: KubernetesApi

test.before(async () => {
  if (missing === undefined)
    kube = await startKubernetes({ teardown: one => void teardowns.unshift(one) }, [], CONTROLLERS)
})
test.after.always(async () => {
  for (const one of teardowns) await one()
})

withKubernetes('rolls back with the reason of the pod, and keeps the pods and the originals', async t => {
  const { cluster, call, list, statuses, set, start, untilPods } = await bindNamespace(t, kube, 'rollback')
  const original = await call('GET', 'configmaps/config')
  const foreign = { metadata: { name: 'config-konor-0123456789' } }
  await call('POST', 'configmaps', foreign)
  await call(
    'POST',
    'deployments',
    deployment('web', { revisionHistoryLimit: 1, progressDeadlineSeconds: 25 }),
  )
  const sync = start()
  await sync.waitForOutput(/applied revision/, LONG_POLL_OPTIONS)
  t.is(configMapOf(await call('GET', 'deployments/web')), 'config')
  const [pod] = await list('pods')

  statuses.set('hang', UNREADY)
  t.regex((await set('MODE=hang')).stderr, /progress deadline: container app of pod \S+ has not passed/)
  const state = { waiting: { reason: 'CrashLoopBackOff' } }
  statuses.set('crash', { ...UNREADY, ...CRASHED, restartCount: 2, state })
  const { stderr } = await set('MODE=crash')
  t.regex(stderr, /CrashLoopBackOff: container app of pod \S+ exited 3/)
  t.notRegex(stderr, /a password/)
  const held = await cluster.konor('config', 'export', '/shop', '--as', 'configmap')
  t.regex(held.stderr, /shop does not run this version 4: .*--at 2/)
  await untilPods('first')
  t.is((await list('pods'))[0]?.metadata.uid, pod?.metadata.uid)

  t.like(await set('MODE=second'), { code: 0 })
  for (const password of ['horse-1', 'horse-2', 'horse-3'])
    t.like(await set(`PASSWORD=${password}`, '--seal'), { code: 0 })
  const contents = async (plural: string) => (await list(plural)).map(({ data = {} }) => Object.values(data))
  await pollUntil(
    'unused copies are gone',
    async () => (await list('secrets')).length === 3,
    LONG_POLL_OPTIONS,
  )
  const secrets = (await contents('secrets')).map(values => values.map(atob).join())
  t.deepEqual(secrets.sort(), ['kept', 'kept,horse-2', 'kept,horse-3'])
  t.deepEqual((await contents('configmaps')).flat().sort(), ['first', 'second'])
  t.deepEqual(await call('GET', 'configmaps/config'), original)
  t.like(await call('GET', `configmaps/${foreign.metadata.name}`), foreign)
  t.notRegex(sync.stderr, /horse/)
  const exported = await cluster.konor('config', 'export', '/shop', '--as', 'configmap')
  t.deepEqual((await call('POST', 'configmaps', parse(exported.stdout)))?.data, { MODE: 'second' })
})

withKubernetes('a mitigation stays in a workload that was down, and names the pods that lack it', async t => {
  const { cluster, call, statuses, set, start, untilPods } = await bindNamespace(t, kube, 'outage')
  const status = async () => (await cluster.konor('describe', 'group', 'shop', '-o', 'json')).stdout
  const untilStatus = (pattern: RegExp, isShown = true) =>
    pollUntil(
      `the status changes: ${pattern}`,
      async () => pattern.test(await status()) === isShown,
      LONG_POLL_OPTIONS,
    )
  const urgent = (mode: string) => set(`MODE=${mode}`, '--urgent', '--message=outage')
  const looping = {
    ...UNREADY,
    ...CRASHED,
    restartCount: 2,
    state: { waiting: { reason: 'CrashLoopBackOff' } },
  }
  await call('POST', 'deployments', deployment('web'))
  const sync = start()
  await sync.waitForOutput(/applied revision/, LONG_POLL_OPTIONS)
  for (const mode of ['first', 'off', 'typo']) statuses.set(mode, looping)
  await untilStatus(/CrashLoopBackOff/)
  const mitigating = urgent('off')
  await sync.waitForOutput(/pointed[^]*applied revision/, LONG_POLL_OPTIONS)
  t.like(await mitigating, { code: 0 })
  await untilStatus(/1 of 2 pods have the values/)

  await sync.kill()
  await start().waitForOutput(/applied revision/, LONG_POLL_OPTIONS)
  statuses.delete('off')
  await untilPods('off')
  await untilStatus(/pods have the values/, false)
  t.regex((await urgent('typo')).stderr, /rolled-back .*CrashLoopBackOff/)
})

withKubernetes('resumes after kill -9, and has more than a minute for a change and for its undo', async t => {
  const { cluster, call, set, start, untilPods } = await bindNamespace(t, kube, 'slow')
  await call('POST', 'deployments', deployment('web'))
  const sync = start()
  await sync.waitForOutput(/applied revision/, LONG_POLL_OPTIONS)
  await call('PATCH', 'deployments/web', { spec: { minReadySeconds: 72 } })
  const changing = set('MODE=slow', '-o', 'json')
  await sync.waitForOutput(/pointed/, LONG_POLL_OPTIONS)
  await sync.kill()
  start()
  const changed = await changing
  t.is(changed.code, 0, changed.stderr)

  const undoing = cluster.konor('job', 'undo', JSON.parse(changed.stdout).id, '--wait', '--timeout=5m')
  t.like(await undoing, { code: 0 })
  await untilPods('first')
})

withKubernetes('counts restarts during a bake, and an abort overtakes an update', async t => {
  const policy = { uses: 'gradual', with: { waves: ['100%'], bake: '10m', maxRestarts: 0 } }
  const { cluster, call, statuses, set, start, untilPods } = await bindNamespace(t, kube, 'bake', policy)
  await call('POST', 'deployments', deployment('web'))
  const sync = start()
  await sync.waitForOutput(/applied revision/, LONG_POLL_OPTIONS)
  const changing = set('MODE=leak')
  await sync.waitForOutput(/pointed[^]*applied revision/, LONG_POLL_OPTIONS)
  statuses.set('leak', UNREADY)
  const status = async () => (await cluster.konor('describe', 'group', 'shop')).stdout
  await pollUntil('the process is unhealthy', async () => /unhealthy/.test(await status()), LONG_POLL_OPTIONS)
  statuses.set('leak', { ...CRASHED, restartCount: 1 })
  t.regex((await changing).stderr, /crashed once during the bake: container app of pod \S+ exited 3/)
  await untilPods('first')

  statuses.set('hang', UNREADY)
  await cluster.konor('config', 'set', '/shop', 'MODE=hang')
  await untilPods('first,hang')
  await cluster.konor('rollout', 'abort', 'shop')
  await untilPods('first')
})

withKubernetes('counts the restarts of a bake that happened while it was down', async t => {
  const policy = { uses: 'gradual', with: { waves: ['100%'], bake: '10m', maxRestarts: 2 } }
  const { call, list, statuses, set, start, untilPods } = await bindNamespace(t, kube, 'missed', policy)
  const has = async (plural: string, text: string) => JSON.stringify(await list(plural)).includes(text)
  await call('POST', 'deployments', deployment('web'))
  const sync = start()
  await sync.waitForOutput(/applied revision/, LONG_POLL_OPTIONS)
  const changing = set('MODE=leak')
  await sync.waitForOutput(/pointed[^]*applied revision/, LONG_POLL_OPTIONS)
  await sync.stop()
  statuses.set('leak', { ...CRASHED, restartCount: 2 })
  await pollUntil('the pod has restarted', () => has('pods', '"restartCount":2'), LONG_POLL_OPTIONS)
  start()
  t.regex((await changing).stderr, /rolled-back .*crash.*: container app of pod \S+ exited 3/)
  await untilPods('first')
  await pollUntil(
    'the checkpoint is gone',
    async () => !(await has('configmaps', 'checkpoint')),
    LONG_POLL_OPTIONS,
  )
})

withKubernetes('the doctor names other Secrets, and fails a binding after a rename', async t => {
  const { cluster, call, start } = await bindNamespace(t, kube, 'renamed', undefined, { secret: undefined })
  const untilFinding = (pattern: RegExp) =>
    pollUntil(
      `the doctor reports ${pattern}`,
      async () => pattern.test((await cluster.konor('doctor', 'shop', '-o', 'json')).stdout),
      LONG_POLL_OPTIONS,
    )
  await call('POST', 'deployments', deployment('web'))
  start()
  await untilFinding(/also use the Secret renamed\/secrets on n1/)
  t.notRegex((await cluster.konor('doctor', 'shop')).stdout, /unused-binding/)
  const renamed = JSON.stringify(deployment('web')).replace('"config"', '"config-7g2hk5m9bt"')
  await call('PATCH', 'deployments/web', JSON.parse(renamed))
  await untilFinding(/no workload uses the bound ConfigMap renamed\/config on n1/)
})

withKubernetes('passes idle workloads untested, and restores what Helm and kubectl reset', async t => {
  const { cluster, call, modeOf, set, start, untilPods } = await bindNamespace(t, kube, 'tools')
  const chart = tempDir(t)
  const env = { ...process.env, KUBECONFIG: kube.kubeconfig, HOME: tempDir(t) }
  const run = (tool: string, ...args: string[]) =>
    promisify(execFile)(tool, ['-n', 'tools', ...args], { env })
  mkdirSync(join(chart, 'templates'))
  writeFileSync(join(chart, 'Chart.yaml'), 'apiVersion: v2\nname: web\nversion: 1.0.0\n')
  writeFileSync(join(chart, 'templates/web.yaml'), JSON.stringify(deployment('web')))
  await call('POST', 'deployments', deployment('none', { replicas: 0 }))
  await call('POST', 'deployments', deployment('paused', { paused: true }))
  await call('PATCH', 'configmaps/config', { data: { EXTRA: '1' } })
  const sync = start()
  await sync.waitForOutput(/applied revision/, LONG_POLL_OPTIONS)
  t.is(configMapOf(await call('GET', 'deployments/none')), 'config')

  const changed = await set('MODE=second', 'EXTRA=1')
  t.is(changed.code, 0, changed.stderr)
  t.regex(changed.stderr, /untested: kube-sync on n1 in shop/)
  t.regex(changed.stderr, /none has no replicas, so it tests no change.*paused is paused/)
  t.is(await modeOf(await call('GET', 'deployments/none')), 'second')
  t.regex((await cluster.konor('doctor', 'shop')).stdout, /workloads of the group run no pod/)
  const status = async () => (await cluster.konor('describe', 'group', 'shop', '-o', 'json')).stdout
  await run('helm', 'install', 'web', chart)
  await untilPods('second')

  const isRestored = async () => (await modeOf(await call('GET', 'deployments/web'))) === 'second'
  await run('helm', 'upgrade', 'web', chart)
  await sync.waitForOutput(/again, because another tool reset it/, LONG_POLL_OPTIONS)
  for (let count = 0; count < 2; count++) {
    await run('kubectl', 'apply', '-f', join(chart, 'templates/web.yaml'))
    await pollUntil('the reference is restored', isRestored, LONG_POLL_OPTIONS)
  }
  await untilPods('second')
  await pollUntil(
    'the conflict is named',
    async () => /keeps resetting/.test(await status()),
    LONG_POLL_OPTIONS,
  )
})

withKubernetes(
  'restarts pods for a value that their original received too, and a stuck update blocks no fix',
  async t => {
    const { cluster, call, statuses, set, start, untilPods } = await bindNamespace(t, kube, 'edited')
    await call('POST', 'deployments', deployment('web'))
    const first = start()
    await first.waitForOutput(/applied revision/, LONG_POLL_OPTIONS)
    await first.stop()
    await call('PATCH', 'configmaps/config', { data: { MODE: 'second' } })
    const changing = set('MODE=second')
    const served = async () =>
      (await cluster.konor('read', 'shop', '--socket', cluster.socketOf('n1'))).stdout
    await pollUntil('the agent has the change', async () => /second/.test(await served()), LONG_POLL_OPTIONS)
    const second = start()
    t.like(await changing, { code: 0 })
    t.not(configMapOf(await call('GET', 'deployments/web')), 'config')

    await second.stop()
    statuses.set('second', UNREADY)
    await start().waitForOutput(/readiness probe/, LONG_POLL_OPTIONS)
    await call('PATCH', 'configmaps/config', { data: { MODE: 'chart' } })
    const fixed = await set('MODE=third')
    t.is(fixed.code, 0)
    t.regex(fixed.stderr, /warning: shop: the group overrides the new value of MODE/)
    await untilPods('third')
  },
)

withKubernetes('a paused Deployment fails a mitigation, and gets it when it resumes', async t => {
  const { cluster, call, statuses, set, start, untilPods } = await bindNamespace(t, kube, 'paused')
  await call('POST', 'deployments', deployment('web'))
  await call('POST', 'deployments', deployment('worker'))
  const sync = start()
  await sync.waitForOutput(/applied revision/, LONG_POLL_OPTIONS)
  await call('PATCH', 'deployments/web', { spec: { paused: true } })
  for (const mode of ['off', 'still-off']) {
    const { code, stderr } = await set(`MODE=${mode}`, '--urgent', '--message=outage')
    t.not(code, 0)
    t.regex(stderr, /Deployment paused\/web is paused/)
    t.notRegex(stderr, /rolled back|undo/)
    await untilPods(`first,${mode}`)
  }
  await call('PATCH', 'deployments/web', { spec: { paused: false } })
  await untilPods('still-off,still-off')
  t.like(await set('MODE=next'), { code: 0 })

  for (const name of ['web', 'worker']) await call('PATCH', `deployments/${name}`, { spec: { paused: true } })
  statuses.set('next', UNREADY)
  const status = async () => (await cluster.konor('describe', 'group', 'shop')).stdout
  const isOutage = async () => /unhealthy.*none of its pods is ready/.test(await status())
  await pollUntil('an outage of paused workloads is reported', isOutage, LONG_POLL_OPTIONS)
})

withKubernetes('lost objects make kube-sync stale instead of unhealthy, and block no mitigation', async t => {
  const { cluster, call, modeOf, set, start } = await bindNamespace(t, kube, 'lost')
  await call('POST', 'deployments', deployment('web'))
  const first = start()
  await first.waitForOutput(/applied revision/, LONG_POLL_OPTIONS)
  const untilState = (state: string) =>
    pollUntil(
      `kube-sync is ${state}`,
      async () => {
        const { stdout } = await cluster.konor('get', 'node', 'n1', '-o', 'json')
        return JSON.parse(stdout).processes.find((one: { state: string }) => one.state === state)
      },
      LONG_POLL_OPTIONS,
    )
  await call('DELETE', 'deployments/web')
  t.like(await untilState('stale'), { unhealthy: undefined })
  await first.stop()
  await untilState('gone')
  await call('DELETE', 'configmaps')
  await start().waitForOutput(/does not exist/, LONG_POLL_OPTIONS)
  t.like(await untilState('stale'), { unhealthy: undefined })
  const urgent = await set('MODE=off', '--urgent', '--message=outage')
  t.is(urgent.code, 0, urgent.stderr)
  await call('POST', 'configmaps', { metadata: { name: 'config' }, data: { MODE: 'first' } })
  await call('POST', 'deployments', deployment('web'))
  await pollUntil(
    'the template has the mitigation',
    async () => (await modeOf(await call('GET', 'deployments/web'))) === 'off',
    LONG_POLL_OPTIONS,
  )
  await untilState('running')
})
