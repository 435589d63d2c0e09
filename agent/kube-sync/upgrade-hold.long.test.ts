import { execFile } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import test, { type ExecutionContext } from 'ava'
import { manifest } from '../../simulations/crash/crash-cluster.ts'
import {
  type KubernetesApi,
  missingForKubernetes,
  startKubernetes,
} from '../../simulations/kit/kubernetes-api.test.kit.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { testWithout } from '../../simulations/kit/test-with.test.kit.ts'
import type { KubeObject } from '../engines/kubernetes/objects.ts'
import {
  bindNamespace,
  configMapOf,
  CONTROLLERS,
  deployment,
  installPolicy,
} from './bound-cluster.test.kit.ts'
import { startCacheBarrier } from './cache-barrier.test.kit.ts'

const missing = missingForKubernetes()
const withKubernetes = missing === undefined ? test : testWithout(missing)
const teardowns: (() => void | Promise<void>)[] = []
const CRASHING = { ready: false, restartCount: 3, state: { waiting: { reason: 'CrashLoopBackOff' } } }
const POLL = { timeoutMs: 90_000, intervalMs: 400 }
let kube: KubernetesApi

test.before(async () => {
  if (missing === undefined)
    kube = await startKubernetes(
      { teardown: one => void teardowns.unshift(one) },
      [],
      [...CONTROLLERS, 'job'],
    )
})
test.after.always(async () => {
  for (const one of teardowns) await one()
})

/** A release is `IMAGE MODE PASSWORD [EXTRA]`. A pod is described in the same way, followed by its kill switch. */
function chartOf(release: string): readonly object[] {
  const [image, MODE, OTHER, EXTRA] = release.split(' ')
  const web = deployment('web', { replicas: 2 })
  const annotations = { 'checksum/config': MODE, 'checksum/secret': OTHER }
  Object.assign(web.spec.template.metadata, { annotations })
  Object.assign(web.spec.template.spec.containers[0] ?? {}, { image })
  const head = (kind: string, name: string) => ({
    apiVersion: 'v1',
    kind,
    metadata: { name, labels: { image } },
  })
  return [
    { ...head('Secret', 'secrets'), stringData: { OTHER } },
    { ...head('ConfigMap', 'config'), data: { MODE, EXTRA } },
    web,
  ]
}

async function released(
  t: ExecutionContext,
  namespace: string,
  canary: object | false,
  bake = '1s',
  secret: string | null = 'secrets',
) {
  t.timeout(600_000)
  const policy = { uses: 'guarded', with: { waves: ['100%'], bake } }
  const bound = await bindNamespace(t, kube, namespace, policy, {
    follow: '/shop',
    canary,
    secret: secret ?? undefined,
  })
  const { call, list, cluster } = bound
  bound.statuses.set('bad', CRASHING)
  const env = { ...process.env, HELM_KUBEAPISERVER: await startCacheBarrier(t, kube) }
  const tool = (name: string, ...args: string[]) =>
    new Promise<string>(resolve =>
      execFile(
        name,
        [`--kubeconfig=${kube.kubeconfig}`, `--namespace=${namespace}`, ...args],
        { env },
        (error, _, stderr) => resolve(error ? stderr : 'succeeded'),
      ),
    )
  const chart = join(cluster.directory, 'chart')
  mkdirSync(join(chart, 'templates'), { recursive: true })
  writeFileSync(join(chart, 'Chart.yaml'), 'apiVersion: v2\nname: shop\nversion: 1.0.0\n')
  const helm = (release: string, ...flags: string[]) => {
    const documents = chartOf(release).map(one => `# An object\n${JSON.stringify(one)}\n`)
    writeFileSync(join(chart, 'templates', 'all.yaml'), documents.join('---\n'))
    return tool('helm', 'upgrade', '--install', 'shop', chart, '--disable-openapi-validation', ...flags)
  }
  /** Resolves the variables as the kubelet does. */
  const describe = async ({ spec }: KubeObject): Promise<string> => {
    const [{ image, envFrom, env = [] }] = Object(spec).containers
    const read = async (map?: { name: string }, secret?: { name: string }) => {
      const found = await call('GET', map ? `configmaps/${map.name}` : `secrets/${secret?.name}`)
      return Object.entries(found?.data ?? {}).map(([key, text]) => [key, map ? text : atob(text)] as const)
    }
    const values = new Map<string, string>()
    for (const { configMapRef, secretRef } of envFrom)
      for (const [key, text] of await read(configMapRef, secretRef)) values.set(key, text)
    for (const { name, valueFrom: from } of env)
      for (const [key, text] of await read(from.configMapKeyRef, from.secretKeyRef))
        if (key === name) values.set(key, text)
    return [image, ...['MODE', 'OTHER', 'EXTRA', 'SWITCH'].flatMap(key => values.get(key) ?? [])].join(' ')
  }
  const started = new Map<string, string>()
  const running = async (): Promise<readonly string[]> => {
    const pods = await list('pods')
    for (const pod of pods)
      if (!started.has(pod.metadata.name)) started.set(pod.metadata.name, await describe(pod))
    return pods
      .filter(pod => pod.metadata.labels?.['app'] === 'web')
      .map(pod => started.get(pod.metadata.name) ?? '')
  }
  let sync: ReturnType<typeof bound.start> | undefined
  /** Describes the pods after each check, so that none is described with the originals of the test's next step. */
  const until = (what: string, holds: () => Promise<boolean>) =>
    pollUntil(what, () => holds().finally(running), {
      ...POLL,
      onTimeout: () => `${sync?.stderr}\n${[...started].join('\n')}`,
    })
  const untilPods = (text: string) =>
    until(`two pods run ${text}`, async () => (await running()).join() === `${text},${text}`)
  const untilEvent = (reason: string, count = 1) =>
    until(
      `${count} Events are ${reason}`,
      async () => (await list('events')).filter(one => Object(one).reason === reason).length >= count,
    )
  const record = async () =>
    JSON.parse(
      (await call('GET', 'serviceaccounts/config-konor-current'))?.metadata.annotations?.[
        'konorkestra/record'
      ] ?? '',
    )
  const untilSettled = () =>
    until('kube-sync has recorded both editions', async () => {
      const { configMap, secrets } = (await record()).others.settled
      const editionOf = async (path: string) =>
        `/${(await call('GET', path))?.metadata.annotations?.['konorkestra/edition'] ?? ''}`
      return (
        configMap.endsWith(await editionOf('configmaps/config')) &&
        secrets.join().endsWith(await editionOf('secrets/secrets'))
      )
    })
  const template = async () => JSON.stringify((await call('GET', 'deployments/web'))?.spec)
  const key = (await cluster.konor('key', 'create', 'sync', '--team', 'sync')).stdout.trim()
  const file = join(cluster.directory, 'namespace.yaml')
  writeFileSync(file, manifest('Namespace', { path: '/shop' }, { approvals: 0, roles: { editor: ['sync'] } }))
  await cluster.konor('apply', '-f', file, '--wait')
  await Promise.all([call('DELETE', 'configmaps/config'), call('DELETE', 'secrets/secrets')])
  t.is(await helm('v1 first one'), 'succeeded')
  await installPolicy(kube, namespace, [
    { configMap: 'config', secret: secret ?? undefined, follow: '/shop' },
  ])
  await until('the policy is loaded', async () =>
    JSON.stringify(await call('PATCH', 'serviceaccounts/config-konor-current?dryRun=All', {})).includes(
      '/cached',
    ),
  )
  const start = () => (sync = bound.start({ KONOR_URL: cluster.control.url, KONOR_API_KEY: key }))
  start()
  await untilEvent('Committed')
  await until('the hold is armed, and the pods use the copies', async () => {
    const pods = await list('pods')
    const isArmed = JSON.stringify(await call('GET', 'deployments/web')).includes('konorkestra/released-')
    return (
      isArmed &&
      pods.length === 2 &&
      pods.every(({ spec }) => JSON.stringify(spec).includes(secret ? 'secrets-konor-' : 'config-konor-'))
    )
  })
  /** Returns what the pods have started with since the last call. */
  let reported = started.size
  const starts = (): readonly string[] => {
    const texts = [...started.values()].slice(reported)
    reported = started.size
    return [...new Set(texts)].sort()
  }
  /** Watches the pods while a command runs. */
  const during = async (command: Promise<string>): Promise<string> => {
    let result: string | undefined
    void command.then(text => (result = text))
    await until('the command ends', async () => result !== undefined)
    return command
  }
  return {
    ...bound,
    tool,
    helm,
    until,
    untilPods,
    untilEvent,
    untilSettled,
    record,
    template,
    starts,
    during,
    start,
    stop: () => sync?.stop(),
  }
}

withKubernetes('an upgrade passes or fails as a whole, and a kill switch passes its hold', async t => {
  const bound = await released(t, 'whole', { deployment: 'web', for: '2s' })
  const { helm, tool, during, untilPods, untilEvent, starts, call, list, set } = bound
  t.is(await during(helm('v2 second two', '--wait', '--timeout=80s')), 'succeeded')
  await untilPods('v2 second two')
  t.deepEqual(starts(), ['v2 second two'])
  await untilEvent('Committed', 2)

  t.regex(await during(helm('v3 bad three', '--wait', '--timeout=12s')), /not ready|deadline/)
  await untilEvent('RolledBack')
  await untilPods('v2 second two')
  t.deepEqual(starts(), ['v3 bad three'])
  await call('PATCH', 'deployments/web/scale', { spec: { replicas: 3 } })
  await bound.until('the held Deployment has scaled up', async () => (await list('pods')).length === 3)
  await call('PATCH', 'deployments/web/scale', { spec: { replicas: 0 } })
  await bound.until('it has no pods', async () => (await list('pods')).length === 0)
  await call('PATCH', 'deployments/web/scale', { spec: { replicas: 2 } })
  await untilPods('v2 second two')
  await bound.stop()
  bound.start()
  await call('DELETE', `pods/${(await list('pods'))[0]?.metadata.name}`)
  t.like(await set('SWITCH=off', '--urgent', '--message=incident'), { code: 0 })
  await untilPods('v2 second two off')

  t.is(await during(tool('helm', 'rollback', 'shop', '--wait', '--timeout=80s')), 'succeeded')
  await untilPods('v2 second two off')
  t.deepEqual(
    starts().filter(text => !text.startsWith('v2 second two')),
    [],
  )
})

withKubernetes('a kill switch interrupts no held single replica, and waits for no quota', async t => {
  const bound = await released(t, 'single', { deployment: 'web', for: '2s' })
  const { helm, until, untilEvent, call, list, set, statuses } = bound
  t.is(await helm('v2 bad two'), 'succeeded')
  await untilEvent('RolledBack')
  await call('PATCH', 'deployments/web/scale', { spec: { replicas: 1 } })
  const untilOnePod = () => until('one pod is left', async () => (await list('pods')).length === 1)
  const names = async () => (await list('pods')).map(({ metadata }) => metadata.name)
  await untilOnePod()

  const hard = { pods: '1' }
  await call('POST', 'resourcequotas', { metadata: { name: 'full' }, spec: { hard } })
  await call('PATCH', 'resourcequotas/full/status', { status: { hard, used: hard } })
  const switching = set('SWITCH=off', '--urgent', '--message=incident')
  await until('the old pod makes room', async () => (await names()).length === 0)
  await call('DELETE', 'resourcequotas/full')
  t.like(await switching, { code: 0 })
  await untilOnePod()

  const [first = ''] = await names()
  statuses.set('slow', { ready: false })
  const setting = set('MODE=slow', '--urgent', '--message=incident')
  await until('a second pod starts beside the first', async () => (await names()).length === 2)
  await bound.stop()
  await call('PATCH', 'deployments/web/scale', { spec: { replicas: 2 } })
  bound.start()
  await until('the extra pod outlasts a scale-up', async () => (await names()).length === 3)
  t.true((await names()).includes(first))
  statuses.delete('slow')
  t.like(await setting, { code: 0 })
  t.false((await names()).includes(first))
})

withKubernetes('without kube-sync, only an edit waits, and kubectl releases it', async t => {
  const bound = await released(t, 'down', { deployment: 'web', for: '2s' })
  const { helm, tool, until, untilPods, untilEvent, starts, call, list } = bound
  await bound.stop()
  t.is(await helm('v2 first two'), 'succeeded')
  await untilPods('v2 first two')
  t.is(await helm('v3 second three'), 'succeeded')
  t.regex(JSON.stringify((await call('GET', 'deployments/web'))?.spec), /konorkestra\/held-/)

  const pod = deployment('hook').spec.template
  const template = { spec: { ...pod.spec, restartPolicy: 'Never' } }
  const metadata = { name: 'migrate', annotations: { 'helm.sh/hook': 'pre-upgrade' } }
  await kube.call('POST', '/apis/batch/v1/namespaces/down/jobs', { metadata, spec: { template } })
  await until('the hook starts', async () => (await list('pods')).length === 3)
  await untilPods('v2 first two')
  t.deepEqual(starts(), ['app second three', 'v2 first two'])

  t.is(
    await tool('kubectl', 'annotate', '--overwrite', 'deployment/web', 'konorkestra/release=1'),
    'succeeded',
  )
  await untilPods('v3 second three')
  bound.start()
  await untilEvent('Committed', 2)
  await untilPods('v3 second three')
  t.deepEqual(starts(), ['v3 second three'])
})

withKubernetes('an upgrade that failed for its image arrives with a corrected one', async t => {
  const bound = await released(t, 'image', { deployment: 'web', for: '2s' })
  const { helm, untilPods, untilEvent, starts, statuses } = bound
  statuses.set('second', CRASHING)
  t.is(await helm('broken second two'), 'succeeded')
  await untilEvent('RolledBack')
  await untilEvent('Held', 2)
  statuses.delete('second')
  t.is(await helm('v2 second two'), 'succeeded')
  await untilEvent('Committed', 2)
  await untilPods('v2 second two')
  t.deepEqual(starts(), ['broken second two', 'v2 second two'])
})

withKubernetes('a workload without a canary gets its upgrade at once, with an Event', async t => {
  const { helm, untilPods, untilEvent, starts, stop, start, cluster } = await released(t, 'direct', false)
  await stop()
  t.is(await helm('v2 second two'), 'succeeded')
  await untilPods('v2 second two')
  start()
  await untilEvent('NotHeld')
  await untilEvent('Committed', 2)
  await untilPods('v2 second two')
  t.deepEqual(starts(), ['v2 second two'])
  t.regex((await cluster.konor('config', 'get', '/shop', 'MODE')).stdout, /second/)

  // The revision can arrive before any pass has seen the edit.
  await stop()
  t.is(await helm('v3 third three'), 'succeeded')
  t.like(await cluster.konor('config', 'set', '/shop', 'MODE=third'), { code: 0 })
  start()
  await untilEvent('NotHeld', 2)
})

withKubernetes('a rejected edit alone holds no later deploy, and a rollback restores a release', async t => {
  const bound = await released(t, 'later', { deployment: 'web', for: '2s' }, '40s')
  const { helm, untilPods, starts, call, cluster } = bound
  t.is(await helm('v1 bad one'), 'succeeded')
  await bound.until('the rejection is recorded', async () =>
    JSON.stringify(await call('GET', 'serviceaccounts/config-konor-current')).includes('rejected'),
  )
  t.regex(JSON.stringify((await call('GET', 'deployments/web'))?.spec), /konorkestra\/held-/)
  t.is(await helm('v2 bad one'), 'succeeded')
  await untilPods('v2 first one')
  t.deepEqual(starts(), ['v1 bad one', 'v2 first one'])

  t.is(await helm('v3 second two'), 'succeeded')
  await untilPods('v3 second two')
  t.like(await cluster.konor('rollout', 'abort', 'shop'), { code: 0 })
  await untilPods('v2 first one')
  t.deepEqual(starts(), ['v2 first one', 'v3 second two'])
  t.regex(JSON.stringify((await call('GET', 'deployments/web'))?.spec), /konorkestra\/held-/)
})

withKubernetes('a Secret that the binding does not name never meets another release', async t => {
  const bound = await released(t, 'unnamed', { deployment: 'web', for: '2m' }, '10m', null)
  const { helm, tool, until, untilPods, untilEvent, untilSettled, record, starts, call, list, cluster } =
    bound
  await untilSettled()
  // Only the Secret's labels change, so the upgrade is held. A later rotation must not release it.
  t.is(await helm('v2 bad one'), 'succeeded')
  await untilEvent('RolledBack')
  await untilSettled()
  await call('PATCH', 'secrets/secrets', { stringData: { CERTIFICATE: 'renewed' } })
  await untilSettled()
  await untilPods('v1 first one')
  t.is(await tool('helm', 'rollback', 'shop'), 'succeeded')
  await untilEvent('Committed', 2)
  await untilSettled()
  t.deepEqual(starts(), ['v2 bad one'])

  const committedCopy = configMapOf(await call('GET', 'deployments/web'))
  t.is(await helm('v3 second two'), 'succeeded')
  await untilEvent('CanarySkipped')
  t.regex(JSON.stringify(await list('events')), /also changed the Secret secrets/)
  const { template } = bound
  await until(
    'the edit is released',
    async () => (await record()).uncommitted && !(await template()).includes('konorkestra/direct-'),
  )
  await untilPods('v3 second two')
  t.like(await cluster.konor('rollout', 'abort', 'shop'), { code: 0 })
  await until('the rollback has reached the template', async () =>
    /konorkestra\/(direct|held)-/.test(await template()),
  )
  await call('PATCH', 'deployments/web/scale', { spec: { replicas: 3 } })
  // The reference returns one pass after the marker. A pod that starts between Helm's writes would mix releases.
  await until('three pods run the last template of the rollback', async () => {
    const web = Object(await call('GET', 'deployments/web'))
    const { observedGeneration, replicas, updatedReplicas, availableReplicas } = web.status
    return (
      configMapOf(web) === committedCopy &&
      observedGeneration === web.metadata.generation &&
      [replicas, updatedReplicas, availableReplicas].every(count => count === 3)
    )
  })
  t.deepEqual(starts(), ['v3 second two'])

  t.is(await tool('helm', 'rollback', 'shop', '--force-conflicts'), 'succeeded')
  await untilPods('v1 first one')
  t.deepEqual(
    starts().filter(text => text !== 'v3 second two'),
    ['v1 first one'],
  )
})

withKubernetes('a bad edit right after an upgrade of another Secret still gets its canary', async t => {
  const bound = await released(t, 'after', { deployment: 'web', for: '2m' }, '1s', null)
  const { helm, untilPods, untilEvent, untilSettled, starts } = bound
  await untilSettled()
  t.is(await helm('v2 second two'), 'succeeded')
  await untilPods('v2 second two')
  await untilEvent('CanarySkipped')
  // If the revision is late, the pods start from the originals, and no upgrade is held until it arrives.
  await bound.until(
    'the hold is armed',
    async () => !(await bound.template()).includes('konorkestra/direct-'),
  )
  const warnings = (await bound.list('events')).filter(one => Object(one).reason === 'NotHeld')
  t.is(warnings.length, 1)
  t.regex(Object(warnings[0]).message, /web gets the edit.*also changed the Secret secrets/)
  await untilSettled()
  t.is(await helm('v3 bad two'), 'succeeded')
  await untilEvent('RolledBack')
  await untilPods('v2 second two')
  t.deepEqual(starts(), ['v2 second two', 'v3 bad two'])
})

withKubernetes('a bad upgrade during the bake of a good one leaves the pods on the good one', async t => {
  const bound = await released(t, 'second', { deployment: 'web', for: '2s' }, '10m')
  const { helm, untilPods, untilEvent, starts, until, cluster } = bound
  t.is(await helm('v2 second two'), 'succeeded')
  await untilPods('v2 second two')
  t.is(await helm('v3 bad three'), 'succeeded')
  await untilEvent('Waiting')
  await until(
    'the good one is promoted',
    async () => (await cluster.konor('rollout', 'promote', 'shop')).code === 0,
  )
  await untilEvent('RolledBack')
  await untilPods('v2 second two')
  t.deepEqual(starts(), ['v2 second two', 'v3 bad three'])
})

withKubernetes('another value for the rejected key does not release the upgrade', async t => {
  const bound = await released(t, 'replaced', { deployment: 'web', for: '2s' })
  const { helm, untilPods, untilEvent, starts, set, until, list, call } = bound
  const setting = async (name: string) =>
    (await call('GET', 'serviceaccounts/config-konor-current'))?.metadata.annotations?.[`konorkestra/${name}`]
  const edition = async () => JSON.parse((await setting('record')) ?? '').edition
  const before = await edition()
  const reasons = async () => (await list('events')).map(one => Object(one).reason)
  t.is(await helm('v2 bad two'), 'succeeded')
  await untilEvent('RolledBack')
  t.like(await set('MODE=third', '--urgent', '--message=incident'), { code: 0 })
  await until(
    'the follower has seen the commit',
    async () => (await reasons()).filter(one => one === 'Committed' || one === 'Replaced').length === 2,
  )
  t.like(await set('SWITCH=off', '--urgent', '--message=incident'), { code: 0 })
  await until(
    'a pass has seen that commit',
    async () => (await setting('committed.revision')) === (await setting('current.revision')),
  )
  t.is(await edition(), before)
  await untilPods('v1 third one off')
  t.deepEqual(
    starts().filter(text => !text.startsWith('v1 third one')),
    ['v2 bad two'],
  )
})

withKubernetes('a second upgrade during the canary mixes no releases', async t => {
  const bound = await released(t, 'overlap', { deployment: 'web', for: '2s' })
  const { helm, untilEvent, untilPods, starts, statuses, until, list } = bound
  statuses.set('second', { ready: false })
  t.is(await helm('v2 second two'), 'succeeded')
  await until('the canary runs, and the follower knows its upgrade', async () => {
    const states = (await list('configmaps')).map(({ data }) => data?.['state'])
    return (await list('pods')).length === 3 && states.join().includes('"upgrade"')
  })
  t.is(await helm('v3 second three more'), 'succeeded')
  statuses.delete('second')
  await untilEvent('RolledBack')
  await untilEvent('Released')
  await untilPods('v3 second three more')
  await untilEvent('Committed', 2)
  t.deepEqual(starts(), ['v2 second two', 'v3 second three more'])
})

withKubernetes('a reinstalled chart still holds an upgrade', async t => {
  // The policies of other tests would keep the API server's cache alive.
  const own = await startKubernetes(t, [], ['serviceaccount'])
  const [maps, deployments] = [
    '/api/v1/namespaces/shop/configmaps',
    '/apis/apps/v1/namespaces/shop/deployments',
  ]
  await own.call('POST', '/api/v1/namespaces', { metadata: { name: 'shop' } })
  const map = await own.call<KubeObject>('POST', maps, { metadata: { name: 'config' } })
  await own.call('POST', deployments, deployment('web'))
  const untilHeld = async (isExpected: boolean, edition: string) => {
    const annotations = {
      'konorkestra/released-b79606fb3a': `${Object(map?.metadata).creationTimestamp}/${edition},,hold`,
    }
    await own.call('PATCH', `${deployments}/web?fieldManager=konor-kube-sync`, { metadata: { annotations } })
    const isHeld = async () =>
      JSON.stringify(await own.call('PATCH', `${deployments}/web?dryRun=All`, {})).includes(
        'konorkestra/held-',
      )
    await pollUntil(`held is ${isExpected}`, async () => (await isHeld()) === isExpected, {
      timeoutMs: 30_000,
    })
  }
  const install = () => installPolicy(own, 'shop', [{ configMap: 'config', follow: '/shop' }])
  await install()
  await untilHeld(true, 'outdated')
  await promisify(execFile)('helm', [
    'uninstall',
    'konor',
    '--namespace=shop',
    '--no-hooks',
    `--kubeconfig=${own.kubeconfig}`,
  ])
  await untilHeld(false, 'outdated')
  await install()
  await untilHeld(true, 'outdated')
  await untilHeld(false, '')
  await own.call('PATCH', `${maps}/config`, { data: { MODE: 'second' } })
  await t.notThrowsAsync(untilHeld(true, ''))
})
