import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import test from 'ava'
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
  LONG_POLL_OPTIONS,
} from './bound-cluster.test.kit.ts'
import { referencesIn } from './references.ts'

const missing = missingForKubernetes()
const withKubernetes = missing === undefined ? test : testWithout(missing)
const alone = missing === undefined ? test.serial : testWithout(missing)
const teardowns: (() => void | Promise<void>)[] = []
const SUFFIX = '-konor-0123456789'
let kube: KubernetesApi

test.before(async () => {
  if (missing === undefined)
    kube = await startKubernetes({ teardown: one => void teardowns.unshift(one) }, [], CONTROLLERS)
})
test.after.always(async () => {
  for (const one of teardowns) await one()
})

const until = (what: string, holds: () => Promise<unknown>) => pollUntil(what, holds, LONG_POLL_OPTIONS)
const namesOf = (object: unknown) => referencesIn(object).map(({ name }) => name)
const web = (spec: object) => deployment('web', { template: { metadata: { labels: { app: 'web' } }, spec } })
const podWith = (container: object, volumes: object[] = []) => ({
  containers: [{ name: 'app', image: 'app', ...container }],
  volumes,
})

function everyReference(map: string, secret: string) {
  const container = {
    envFrom: [{ configMapRef: { name: map } }, { secretRef: { name: secret } }],
    env: [
      { name: 'A', valueFrom: { configMapKeyRef: { name: map, key: 'MODE' } } },
      { name: 'B', valueFrom: { secretKeyRef: { name: secret, key: 'OTHER' } } },
      { name: 'C', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } },
      { name: 'D', value: map },
    ],
  }
  const volumes = [
    { name: 'a', configMap: { name: map } },
    { name: 'b', secret: { secretName: secret } },
    { name: 'c', projected: { sources: [{ configMap: { name: map } }, { secret: { name: secret } }] } },
    { name: 'd', flexVolume: { driver: 'a/b', secretRef: { name: secret } } },
    { name: 'e', emptyDir: {} },
  ]
  return { ...podWith(container, volumes), initContainers: [{ name: 'init', image: 'app', ...container }] }
}

function admitPod(namespace: string, spec: object, kind = 'Job') {
  const metadata = {
    name: 'pod',
    ownerReferences: [{ apiVersion: 'batch/v1', kind, name: 'owner', uid: '1' }],
  }
  return kube.call<KubeObject>('POST', `/api/v1/namespaces/${namespace}/pods?dryRun=All`, { metadata, spec })
}

async function admittedNames(namespace: string, map: string, secret: string): Promise<string> {
  const path = `/apis/apps/v1/namespaces/${namespace}/deployments?dryRun=All`
  return [...new Set(namesOf(await kube.call('POST', path, web(everyReference(map, secret)))))].join()
}

function putParameter(namespace: string, map: string, settings: Record<string, string>) {
  const entries = Object.entries(settings).flatMap(([key, text]) =>
    ['current', 'committed'].map(role => [`konorkestra/${role}.${key}`, text]),
  )
  const metadata = { annotations: Object.fromEntries(entries) }
  return kube.call('PATCH', `/api/v1/namespaces/${namespace}/serviceaccounts/${map}-konor-current`, {
    metadata,
  })
}

// This runs first, because Kubernetes 1.34 stops caching ConfigMaps when the next test removes the policies.
alone("pods get a chart's values without kube-sync, but no removed or overridden key", async t => {
  await kube.call('POST', '/api/v1/namespaces', { metadata: { name: 'chart' } })
  await installPolicy(kube, 'chart')
  const data = { MODE: 'YQ==', OTHER: 'YQ==', REMOVED: 'YQ==', NEW: 'YQ==' }
  await kube.call('POST', '/api/v1/namespaces/chart/configmaps', { metadata: { name: 'config' }, data })
  await kube.call('POST', '/api/v1/namespaces/chart/secrets', { metadata: { name: 'secrets' }, data })
  const [map, secret, keys] = [`config${SUFFIX}`, `secrets${SUFFIX}`, 'MODE,OTHER,REMOVED']
  await putParameter('chart', 'config', {
    ConfigMap: map,
    Secret: secret,
    'ConfigMap.keys': keys,
    'Secret.keys': keys,
  })
  for (const [field, name, copy] of [
    ['configMap', 'config', map],
    ['secret', 'secrets', secret],
  ] as const)
    for (const owner of ['Job', 'ReplicaSet']) {
      const given = owner === 'Job' ? name : copy
      const spec = podWith({ envFrom: [{ prefix: 'P', [`${field}Ref`]: { name: given } }] }, [
        { name: 'a', [field]: { [field === 'secret' ? 'secretName' : 'name']: given } },
        { name: 'b', projected: { sources: [{ [field]: { name: given } }] } },
      ])
      await pollUntil(
        `the ${field} policy applies`,
        async () => JSON.stringify((await admitPod('chart', spec, owner)) ?? '').includes('PNEW'),
        { timeoutMs: 20_000, intervalMs: 500 },
      )
      const pod = await admitPod('chart', spec, owner)
      const sources = [{ [field]: { name: copy } }, { [field]: { name, items: [{ key: 'NEW' }, undefined] } }]
      const env = [{ name: 'PNEW', valueFrom: { [`${field}KeyRef`]: { name, key: 'NEW' } } }, undefined]
      t.like(pod?.spec, {
        containers: [{ env, envFrom: [{ [`${field}Ref`]: { name: copy } }, undefined] }],
        volumes: [{ projected: { sources } }, { projected: { sources } }],
      })
      t.is(pod?.metadata.annotations, undefined)
    }
  for (const [kind, field, name, copy] of [
    ['ConfigMap', 'configMap', 'config', map],
    ['Secret', 'secret', 'secrets', secret],
  ] as const) {
    const path = `/api/v1/namespaces/chart/${kind.toLowerCase()}s/${name}`
    const original = await kube.call<KubeObject>('PATCH', path, { data: { NEW: null } })
    await putParameter('chart', 'config', {
      [`${kind}.passed`]: 'OTHER',
      [`${kind}.version`]: original?.metadata.resourceVersion ?? '',
    })
    const read = (variable: string, from: string) => ({
      name: variable,
      valueFrom: { [`${field}KeyRef`]: { name: from, key: 'OTHER' } },
    })
    const files = (from: string, ...names: string[]) => ({
      [field]: { name: from, items: names.map(key => ({ key, path: key })) },
    })
    const token = { serviceAccountToken: { path: 'token', expirationSeconds: 3600 } }
    const spec = podWith(
      {
        envFrom: ['earlier', copy, 'later'].map(one => ({ [`${field}Ref`]: { name: one } })),
        env: [read('A', copy)],
      },
      [
        { name: 'a', projected: { sources: [files(copy, 'MODE', 'OTHER'), token] } },
        { name: 'b', projected: { sources: [files(copy, 'OTHER')] } },
      ],
    )
    const readsOriginal = async () => namesOf(await admitPod('chart', spec)).includes(name)
    await until('pods read only the copy', async () => !(await readsOriginal()))
    await kube.call('PATCH', path, { data: { OTHER: 'Yg==' } })
    await pollUntil('pods read the original', readsOriginal, { timeoutMs: 10_000, intervalMs: 200 })
    for (const owner of ['Job', 'ReplicaSet'])
      t.like((await admitPod('chart', spec, owner))?.spec, {
        containers: [
          { env: [read('A', copy), read('OTHER', name), read('OTHER', 'later'), read('A', name), undefined] },
        ],
        volumes: [
          { projected: { sources: [files(copy, 'MODE'), files(name, 'OTHER'), token] } },
          {
            projected: {
              sources: [{ [field]: { optional: true, items: [{ key: copy }] } }, files(name, 'OTHER')],
            },
          },
        ],
      })
  }
  await installPolicy(kube, 'chart', [])
})

alone('the policy works again after it was removed and installed again', async t => {
  await kube.call('POST', '/api/v1/namespaces', { metadata: { name: 'again' } })
  const untilNames = (name: string) =>
    until(`deploys get ${name}`, async () => (await admittedNames('again', 'config', 's')) === `${name},s`)
  for (const copy of [`config${SUFFIX}`, 'config-konor-aaaaaaaaaa']) {
    await installPolicy(kube, 'again')
    await putParameter('again', 'config', { ConfigMap: copy })
    await t.notThrowsAsync(untilNames(copy))
    await installPolicy(kube, 'again', [])
    await untilNames('config')
  }
})

withKubernetes(
  'the policy rewrites every kind of reference, but only bound names in bound namespaces',
  async t => {
    const [map, secret] = ['a.b-konor-c', 'secrets']
    for (const name of ['names', 'unbound'])
      await kube.call('POST', '/api/v1/namespaces', { metadata: { name } })
    await kube.call('POST', '/api/v1/namespaces/unbound/serviceaccounts', {
      metadata: { name: `${map}-konor-current` },
    })
    const others = ['second', 'wrong', 'new'].map(configMap => ({ configMap }))
    await installPolicy(kube, 'names', [{ configMap: map, secret }, ...others])
    await putParameter('names', 'wrong', { ConfigMap: `other${SUFFIX}`, Secret: `other${SUFFIX}` })
    for (const name of ['names', 'unbound'])
      await putParameter(name, map, { ConfigMap: map + SUFFIX, Secret: secret + SUFFIX })
    await putParameter('names', 'second', { ConfigMap: `second${SUFFIX}` })
    await until(
      'two bindings apply',
      async () => (await admittedNames('names', 'second', secret)) === `second${SUFFIX},${secret}${SUFFIX}`,
    )
    for (const given of [map, `${map}-konor-ffffffffff`])
      t.is(await admittedNames('names', given, secret), `${map}${SUFFIX},${secret}${SUFFIX}`)
    for (const given of ['a.b', 'axb-konor-c', `${map}-konor-x`, `x${map}`, secret, 'wrong', 'new'])
      t.is(await admittedNames('names', given, 'other'), `${given},other`)
    t.is(await admittedNames('unbound', map, secret), `${map},${secret}`)

    const env = Array.from({ length: 600 }, (_, at) => ({
      name: `A${at}`,
      valueFrom: { configMapKeyRef: { name: map, key: 'A' } },
    }))
    await until('the service account exists', () => admitPod('names', podWith({})))
    t.false(namesOf(await admitPod('names', podWith({ env }))).includes(map))
    t.false(namesOf(await admitPod('names', podWith({ env }), 'ReplicaSet')).includes(map + SUFFIX))
  },
)

withKubernetes('a pod reads only the keys that the copy cannot have yet from the original', async t => {
  const copy = `config${SUFFIX}`
  await kube.call('POST', '/api/v1/namespaces', { metadata: { name: 'keys' } })
  await installPolicy(kube, 'keys')
  await putParameter('keys', 'config', {
    ConfigMap: copy,
    'ConfigMap.keys': 'old',
    'ConfigMap.complete': 'true',
  })
  const items = ['old', 'new'].map(key => ({ key, path: key }))
  const envOf = (...names: string[]) =>
    items.map(({ key }, at) => ({ name: key, valueFrom: { configMapKeyRef: { name: names[at], key } } }))
  const specOf = (name: string) =>
    podWith({ envFrom: [{ prefix: 'P', configMapRef: { name } }], env: envOf(name, name) }, [
      { name: 'a', configMap: { name, items, defaultMode: 256 } },
      { name: 'b', projected: { sources: [{ configMap: { name, items } }] } },
      { name: 'c', configMap: { name } },
    ])
  await until('the policy applies', async () =>
    namesOf(await admitPod('keys', specOf('config'))).includes(copy),
  )
  const sources = [
    { configMap: { name: 'config', items: [items[1], undefined] } },
    { configMap: { name: copy, items: [items[0], undefined] } },
  ]
  const volumes = [{ projected: { defaultMode: 256, sources } }, { projected: { sources } }]
  const both = [{ name: 'config', optional: true }, { name: copy }]
  const env = envOf(copy, 'config')
  t.like((await admitPod('keys', specOf('config')))?.spec, {
    containers: [{ env, envFrom: both.map(configMapRef => ({ prefix: 'P', configMapRef })) }],
    volumes: [...volumes, { projected: { sources: both.map(configMap => ({ configMap })) } }],
  })
  t.like((await admitPod('keys', specOf(copy), 'StatefulSet'))?.spec, {
    containers: [{ env, envFrom: [{ configMapRef: { name: copy } }] }],
    volumes: [...volumes, { configMap: { name: copy } }],
  })
})

withKubernetes(
  'Jobs get the committed values during a bake, after a restart and after a rollback',
  async t => {
    const policy = { uses: 'gradual', with: { waves: ['100%'], bake: '10m', maxRestarts: 5 } }
    const { cluster, call, set, start, untilPods } = await bindNamespace(t, kube, 'jobs', policy)
    await installPolicy(kube, 'jobs')
    await call('POST', 'deployments', web(podWith({ envFrom: [{ configMapRef: { name: 'config' } }] })))
    const spec = {
      ...deployment('job').spec.template.spec,
      restartPolicy: 'Never',
      automountServiceAccountToken: false,
    }
    await kube.call('POST', '/apis/batch/v1/namespaces/jobs/cronjobs', {
      metadata: { name: 'backup' },
      spec: { schedule: '@daily', jobTemplate: { spec: { template: { spec } } } },
    })
    const valuesOfJob = async () => {
      const [map, secret] = referencesIn(await admitPod('jobs', spec))
        .filter(({ path }) => path.includes('/envFrom/'))
        .map(({ name }) => name)
        .slice(-2)
      const password = (await call('GET', `secrets/${secret}`))?.data?.['PASSWORD'] ?? ''
      return `${(await call('GET', `configmaps/${map}`))?.data?.['MODE']} ${atob(password)}`
    }
    const first = start()
    await first.waitForOutput(/policy serves/, LONG_POLL_OPTIONS)
    t.like(await set('MODE=second', '--urgent', '--message=now'), { code: 0 })
    t.like(await set('PASSWORD=horse', '--seal', '--urgent', '--message=now'), { code: 0 })
    await until('Jobs have the commit', async () => (await valuesOfJob()) === 'second horse')
    await cluster.konor('config', 'set', '/shop', 'MODE=baking')
    await untilPods('baking')
    await first.kill()
    await call('PATCH', 'secrets/secrets', { data: { OTHER: btoa('new'), PASSWORD: btoa('chart') } })
    const podOfJob = async () => JSON.stringify((await admitPod('jobs', spec))?.spec)
    await until("Jobs get the chart's value", async () =>
      (await podOfJob()).includes('"name":"secrets","key":"OTHER"'),
    )
    t.notRegex(await podOfJob(), /PASSWORD/)
    await kube.call('DELETE', '/apis/batch/v1/namespaces/jobs/cronjobs/backup')
    await start().waitForOutput(/applied revision/, LONG_POLL_OPTIONS)
    t.is(await valuesOfJob(), 'second horse')
    await cluster.konor('rollout', 'abort', 'shop')
    await untilPods('second')
    t.is(await valuesOfJob(), 'second horse')
  },
)

withKubernetes("an undo restores a chart's value, and a removal does not", async t => {
  const { cluster, call, set, start } = await bindNamespace(t, kube, 'undo')
  await call('PATCH', 'configmaps/config', { data: { CHART: 'chart', MISSED: 'chart' } })
  await call('POST', 'deployments', deployment('web'))
  for (const change of [
    ['set', '/shop', 'MISSED=group'],
    ['rm', '/shop', 'MISSED'],
  ])
    t.like(await cluster.konor('config', ...change, '--wait'), { code: 0 })
  await start().waitForOutput(/applied revision/, LONG_POLL_OPTIONS)
  const values = async () => {
    const [map, secret] = namesOf(await call('GET', 'deployments/web'))
    return {
      ...(await call('GET', `configmaps/${map}`))?.data,
      ...(await call('GET', `secrets/${secret}`))?.data,
    }
  }
  const { stdout } = await set('CHART=group', 'OTHER=rotated', '--seal', '--output=json')
  t.like(await cluster.konor('job', 'undo', JSON.parse(stdout).id, '--wait'), { code: 0 })
  t.deepEqual(await values(), { MODE: 'first', CHART: 'chart', OTHER: btoa('kept') })
  await set('OTHER=again', '--seal')
  t.like(await cluster.konor('config', 'rm', '/shop', 'OTHER', '--wait'), { code: 0 })
  t.deepEqual(await values(), { MODE: 'first', CHART: 'chart' })
  await set('OTHER=third', '--seal')
  t.like(await cluster.konor('config', 'undo', '/shop', '--wait'), { code: 0 })
  t.deepEqual(await values(), { MODE: 'first', CHART: 'chart' })
})

withKubernetes('without the policy, a server-side apply can reset and replace every reference', async t => {
  const { call, set, start } = await bindNamespace(t, kube, 'owners')
  const apply = (spec: object) => {
    const running = promisify(execFile)('kubectl', [
      `--kubeconfig=${kube.kubeconfig}`,
      ...'apply -n owners --server-side --field-manager=helm -f -'.split(' '),
    ])
    running.child.stdin?.end(JSON.stringify(web(spec)))
    return running
  }
  const owners = async () => (await call('GET', 'deployments/web'))?.metadata.managedFields ?? []
  await apply(everyReference('config', 'secrets'))
  const [helm] = await owners()
  // Version 0.4.0 left the references without an owner.
  await call(
    'PATCH',
    'deployments/web',
    JSON.parse(
      JSON.stringify(web(everyReference('config', 'secrets'))).replaceAll(
        '"name":"config"',
        `"name":"config${SUFFIX}"`,
      ),
    ),
  )
  await call('PATCH', 'deployments/web', { metadata: { managedFields: (await owners()).slice(0, 1) } })
  t.notDeepEqual((await owners())[0], helm)
  await start().waitForOutput(/no admission policy/, LONG_POLL_OPTIONS)
  t.deepEqual((await owners())[0], helm)
  t.like(await set('MODE=second'), { code: 0 })
  t.like(await set('PASSWORD=horse', '--seal'), { code: 0 })
  t.deepEqual((await owners())[0], helm)
  await apply(
    podWith({ env: [{ name: 'A', value: '1' }] }, [
      { name: 'a', emptyDir: {} },
      { name: 'b', secret: { secretName: 'secrets' } },
    ]),
  )
  t.is(namesOf(await call('GET', 'deployments/web')).length, 1)
})

withKubernetes('a workload keeps its source until a key that it reads changes', async t => {
  const { call, set, start } = await bindNamespace(t, kube, 'kept')
  const specOf = (...keys: string[]) => {
    const env = [
      { name: 'OTHER', valueFrom: { secretKeyRef: { name: 'secrets', key: 'OTHER' } } },
      ...keys.map(key => ({ name: key, valueFrom: { configMapKeyRef: { name: 'config', key } } })),
    ]
    return {
      template: {
        metadata: { labels: { app: 'db' } },
        spec: { containers: [{ name: 'app', image: 'app', env }] },
      },
    }
  }
  const generationAfter = async (...args: string[]) => {
    t.like(await set(...args), { code: 0 })
    return (await call('PATCH', 'deployments/db', { spec: specOf('MODE') }))?.metadata.generation
  }
  await call('POST', 'deployments', deployment('web'))
  await call('POST', 'deployments', deployment('db', specOf('MODE')))
  await installPolicy(kube, 'kept')
  const sync = start()
  await until('kube-sync runs', async () => sync.stderr.includes('applied revision'))
  t.is(await generationAfter('LOG=info'), 1)
  t.is(await generationAfter('PASSWORD=example', '--seal'), 1)
  t.is(await generationAfter('MODE=second'), 2)
  t.is(await generationAfter('LOG=debug'), 2)
  const wider = await call('PATCH', 'deployments/db', { spec: specOf('MODE', 'LOG') })
  t.true(JSON.stringify(wider?.spec).includes(configMapOf(await call('GET', 'deployments/web'))))
})
