// The crossplane engine against the real controller, through `konor`. The tests play the provider and the kubelet.
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import test, { type ExecutionContext } from 'ava'
import { filesWith } from '../../../simulations/end-to-end/platform.test.kit.ts'
import { startCluster } from '../../../simulations/kit/cluster.test.kit.ts'
import { type KubernetesApi, startKubernetes } from '../../../simulations/kit/kubernetes-api.test.kit.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { spawnKonor } from '../../../simulations/kit/spawn-konor.test.kit.ts'
import type { TeardownContext } from '../../../simulations/kit/teardown-context.test.kit.ts'
import { testWithout } from '../../../simulations/kit/test-with.test.kit.ts'
import type { Compose } from './composition-function.test.kit.ts'
import { missingForCrossplane, startCrossplane } from './crossplane.test.kit.ts'
import { LONG } from './engines.test.kit.ts'
import { type KubeObject, namesOf } from './objects.ts'
import { definitionOf } from './operator.test.kit.ts'

const DB = '/shop/db'
const { name: NAME } = namesOf(DB)
const PASSWORD = 'only-in-the-cluster-0123'
const JOB_FAILED = 8
const FINALIZER = 'test.example/disk'
/** The provider does not delete a Part with this annotation. */
const PROTECTED = 'test.example/protected'

const missing = missingForCrossplane()
const withCrossplane = missing === undefined ? test.serial : testWithout(missing)
const api = {} as KubernetesApi
/** The function does not respond while a Part reports one of these hosts. */
const slowHosts = new Set<unknown>()
const teardowns: (() => void | Promise<void>)[] = []

test.before(async () => {
  if (missing !== undefined) return
  const t: TeardownContext = { teardown: one => teardowns.unshift(one) }
  const controllers = ['deployment', 'replicaset', 'serviceaccount']
  Object.assign(api, await startKubernetes(t, [definitionOf('Part')], controllers))
  process.env['KUBECONFIG'] = api.kubeconfig
  await startCrossplane(t, api, compose)
})

test.after.always(async () => {
  for (const one of teardowns) await one()
})

/** Composes a Part, a Secret with the connection details that the Part reports, and for an `image` a Deployment. */
const compose: Compose = async ({ metadata, spec = {} }, { part, pooler }) => {
  const { size, image, claimRef } = spec
  if (size === 'unknown') throw new Error('the size unknown is not on offer')
  const { name, namespace } = claimRef === undefined ? metadata : Object(claimRef)
  const { host, password } = part?.status ?? {}
  await pollUntil('the function may respond', () => !slowHosts.has(host), LONG)
  const labels = { app: name }
  const template = { metadata: { labels }, spec: { containers: [{ name: 'pooler', image }] } }
  const has = (one: KubeObject | undefined, condition: string): boolean =>
    one?.status?.conditions?.some(({ type, status }) => type === condition && status === 'True') === true
  const composed = (apiVersion: string, kind: string, isReady: boolean, content: object) => ({
    resource: { apiVersion, kind, metadata: { name, namespace }, ...content },
    isReady,
  })
  const data = typeof password === 'string' ? { password: btoa(password) } : {}
  const deployment = { spec: { selector: { matchLabels: labels }, template } }
  return {
    status: { host },
    resources: {
      part: composed('test.example/v1', 'Part', has(part, 'Ready'), { spec: { size } }),
      connection: composed('v1', 'Secret', true, { data }),
      ...(image !== undefined && {
        pooler: composed('apps/v1', 'Deployment', has(pooler, 'Available'), deployment),
      }),
    },
  }
}

async function list(path: string): Promise<readonly KubeObject[]> {
  return (await api.call<{ items: KubeObject[] }>('GET', path))?.items ?? []
}

/** Reports the status of a managed resource. The size `huge` fails, and an existing Part then stays Ready. */
async function provide(parts: string, { metadata, spec, status }: KubeObject): Promise<void> {
  const { name, generation: observedGeneration, deletionTimestamp, annotations = {} } = metadata
  const at = `${parts}/${name}`
  const report = (problem: string | false, more: object = {}) => {
    const synced = problem
      ? { status: 'False', reason: 'ReconcileError', message: problem }
      : { status: 'True' }
    const conditions = [
      { type: 'Synced', ...synced },
      { type: 'Ready', status: 'True' },
    ]
    return api.call('PATCH', `${at}/status`, {
      status: { ...more, conditions: conditions.map(one => ({ ...one, observedGeneration })) },
    })
  }
  if (deletionTimestamp !== undefined) {
    if (PROTECTED in annotations) await report('deletion protection is on')
    else await api.call('PATCH', at, { metadata: { finalizers: null } })
  } else if (status?.conditions?.[0]?.observedGeneration !== observedGeneration) {
    await api.call('PATCH', at, { metadata: { finalizers: [FINALIZER] } })
    if (spec?.['size'] === 'huge') await report('no room in eu-1')
    else
      await report(false, {
        host: `${spec?.['size']}.db.example`,
        password: status?.['password'] ?? PASSWORD,
      })
  }
}

/** Marks a pod as ready, unless its image is `missing`. */
async function runPod(pods: string, { metadata, spec, status }: KubeObject): Promise<void> {
  if (status?.['phase'] === 'Running' || Object(spec?.['containers'])[0].image === 'missing') return
  const conditions = [{ type: 'Ready', status: 'True' }]
  await api.call('PATCH', `${pods}/${metadata.name}/status`, { status: { phase: 'Running', conditions } })
}

/** Starts a central and a runner, with the offer `postgres` for this kind in its own Kubernetes namespace. */
async function start(t: ExecutionContext, namespace: string, kind = 'Postgres') {
  t.timeout(10 * 60_000)
  const [core, own] = [`/api/v1/namespaces/${namespace}`, `/apis/test.example/v1/namespaces/${namespace}`]
  let hasEnded = false
  const playing = pollUntil(
    'the test has ended',
    async () => {
      for (const one of await list(`${own}/parts`)) await provide(`${own}/parts`, one)
      for (const one of await list(`${core}/pods`)) await runPod(`${core}/pods`, one)
      return hasEnded
    },
    { timeoutMs: 30 * 60_000, intervalMs: 250 },
  )
  t.teardown(async () => {
    hasEnded = true
    await playing
  })
  const cluster = await startCluster(t)
  const konor = async (code: number, line: string, input = ''): Promise<string> => {
    const { out, err, ...ran } = await cluster.konor(line.split(' '), { input })
    t.is(ran.code, code, `konor ${line}\n${out}${err}`)
    return out + err
  }
  mkdirSync(join(cluster.home, 'db'))
  writeFileSync(
    join(cluster.home, 'db/db.yaml'),
    `{ apiVersion: test.example/v1, kind: ${kind}, spec: { size: { $with: size }, image: { $with: image } } }`,
  )
  const offer = `apiVersion: konorkestra/v1
kind: Offer
metadata: { name: postgres }
spec:
  form: { properties: { size: { type: string, default: small }, image: { type: string } } }
  engines:
    - crossplane: db
      runners: payments
      namespace: ${namespace}
      timeout: 45s
      outputs: { host: '${kind}/{name}#/status/host', password: 'Secret/{name}#password' }
`
  await cluster.up()
  await konor(0, 'apply -f payments.yaml -f -', offer)
  const answer = await cluster.call('/api/v1/groups/payments/tokens', { method: 'POST' })
  await cluster.runner('r1', ((await answer.json()) as { token: string }).token, 'crossplane')
  const socket = join(cluster.home, 'r1.sock')
  const script = 'echo "connecting to $HOST with $PASSWORD"; exec sleep 1000'
  return {
    konor,
    home: cluster.home,
    deploy: (code: number, inputs: string) =>
      konor(code, `deploy postgres ${DB} ${inputs} --for payments --wait`),
    view: async () => JSON.parse(await konor(0, `get deployment ${DB} -o json`)),
    startProcess: () =>
      spawnKonor(t, ['run', '--group', 'payments', '--socket', socket, '--', 'sh', '-c', script]),
    composite: `${own}/${kind.toLowerCase()}es/${NAME}`,
    part: `${own}/parts/${NAME}`,
    secret: `${core}/secrets/${NAME}`,
  }
}

withCrossplane(
  'a composite is ordered, changed and deleted, and a process gets its connection details',
  async t => {
    const { konor, deploy, view, startProcess, home, composite, part, secret } = await start(t, 'life')
    await deploy(0, 'size=small')
    const service = startProcess()
    await service.waitForOutput(new RegExp(`connecting to small.db.example with ${PASSWORD}`))
    await konor(0, `diff deployment ${DB}`)

    const preview = await konor(0, `deploy postgres ${DB} size=large --dry-run`)
    t.regex(preview, /change Postgres\/\S+\n +\.spec\.size = "large"\n(?! +\.)/)
    t.regex(preview, /may replace or delete composed resources/)
    await deploy(0, 'size=large')
    t.like(await view(), { state: 'ready', outputs: { host: 'large.db.example' } })
    await service.waitForOutput(/connecting to large.db.example/)
    t.deepEqual(filesWith(join(home, 'central'), PASSWORD), [])

    await konor(0, `delete deployment ${DB}`)
    t.regex(await konor(1, `rollout status ${DB}`), /destroy Postgres\//)
    await konor(0, `rollout promote ${DB} --wait`)
    for (const path of [composite, part, secret]) t.is(await api.call('GET', path), undefined)
  },
)

withCrossplane(
  'a change delivers the outputs that the composition derives from the changed resources',
  async t => {
    const { konor, deploy, view } = await start(t, 'slow')
    await deploy(0, 'size=small')
    slowHosts.add('medium.db.example')
    const [id] = /\b\w{26}\b/.exec(await konor(0, `deploy postgres ${DB} size=medium`)) ?? []
    const isPartReady = async () =>
      (await konor(0, `job log ${id}`)).includes('waiting for Crossplane') || (await view()).state === 'ready'
    await pollUntil('the runner has seen the changed Part', isPartReady, LONG)
    slowHosts.clear()
    await konor(0, `wait deployment/${DB.slice(1)} --for=ready`)
    t.like(await view(), { outputs: { host: 'medium.db.example' } })
  },
)

withCrossplane(
  'a failed change reports the error of the provider, the function or the API server',
  async t => {
    const { konor, deploy, view } = await start(t, 'broken')
    await deploy(0, 'size=small')
    t.regex(
      await deploy(JOB_FAILED, 'size=huge'),
      /Part\/\S+: Synced is False: ReconcileError: no room in eu-1/,
    )
    // The Part still has its error, but the function's error is what blocks this change.
    t.regex(
      await deploy(JOB_FAILED, 'size=unknown'),
      /Postgres\/\S+: Synced is False.*the size unknown is not on offer/,
    )
    t.regex(await deploy(JOB_FAILED, 'size=small image='), /containers\[0\]\.image: Required value/)
    t.like(await view(), { state: 'failed', outputs: { host: 'small.db.example' } })
    await deploy(0, 'size=large --unset image')
    await konor(0, `diff deployment ${DB}`)
  },
)

withCrossplane(
  'a composed Deployment whose new pod never starts fails a change of a Ready composite',
  async t => {
    const { deploy, composite } = await start(t, 'pods')
    await deploy(0, 'image=one')
    t.regex(await deploy(JOB_FAILED, 'image=missing'), /Deployment\/\S+: 1 of 2 pods are not available/)
    const { status } = (await api.call<KubeObject>('GET', composite)) ?? {}
    t.like(
      status?.conditions?.find(({ type }) => type === 'Ready'),
      { status: 'True' },
    )
    await deploy(0, 'image=two')
  },
)

withCrossplane(
  'a changed composite and changed connection details are drift, and a retry repairs both',
  async t => {
    const { konor, deploy, view, startProcess, composite, part, secret } = await start(t, 'drift')
    const until = (path: string, holds: (one?: KubeObject) => boolean) =>
      pollUntil(`Crossplane has updated ${path}`, async () => holds(await api.call('GET', path)), LONG)
    await deploy(0, 'size=small')
    const service = startProcess()
    await api.call('PATCH', part, { spec: { size: 'tiny' } })
    // Generation 2 is the manual change, and generation 3 reverts it.
    await until(part, one => one?.status?.conditions?.[0]?.observedGeneration === 3)
    await until(composite, one => one?.status?.['host'] === 'small.db.example')
    await konor(0, `diff deployment ${DB}`)

    await api.call('PATCH', composite, { spec: { size: 'large' } })
    await until(composite, one => one?.status?.['host'] === 'large.db.example')
    t.regex(await konor(1, `diff deployment ${DB}`), /\.spec\.size = "small"/)
    t.like(await view(), { state: 'drifted' })
    await konor(0, `rollout retry ${DB} --wait`)
    t.like(await view(), { state: 'ready', outputs: { host: 'small.db.example' } })

    await api.call('PATCH', `${part}/status`, { status: { password: 'rotated-by-the-provider' } })
    await until(secret, one => one?.data?.['password'] === btoa('rotated-by-the-provider'))
    t.regex(await konor(1, `diff deployment ${DB}`), /output\.password/)
    await konor(0, `rollout retry ${DB} --wait`)
    await service.waitForOutput(/connecting to small.db.example with rotated-by-the-provider/)
    await konor(0, `diff deployment ${DB}`)
  },
)

for (const kind of ['Postgres', 'LegacyPostgres'])
  withCrossplane(`${kind}: a deletion waits for a composed resource, and names it`, async t => {
    const { konor, deploy, composite, part } = await start(t, kind.toLowerCase(), kind)
    await deploy(0, 'size=small')
    await deploy(0, 'size=large')
    await konor(0, `diff deployment ${DB}`)
    await api.call('PATCH', part, { metadata: { annotations: { [PROTECTED]: 'true' } } })
    await konor(0, `delete deployment ${DB}`)
    await konor(1, `rollout status ${DB}`)
    t.regex(
      await konor(JOB_FAILED, `rollout promote ${DB} --wait`),
      /Part\/\S+: it still exists.*deletion protection is on/,
    )
    await api.call('PATCH', part, { metadata: { annotations: { [PROTECTED]: null } } })
    await konor(0, `rollout retry ${DB} --wait`)
    for (const path of [composite, part]) t.is(await api.call('GET', path), undefined)
  })
