// Tests the Helm chart and the Kubernetes examples. A real API server validates them, and the stored pod specs run as
// local processes.

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import test, { type ExecutionContext } from 'ava'
import type { NodeView, TokenView } from '../../runtime/core/contract/views.ts'
import { ChildProgram } from '../kit/child-program.test.kit.ts'
import { type KubernetesApi, missingForKubernetes, startKubernetes } from '../kit/kubernetes-api.test.kit.ts'
import { type LocalPod, LocalPods, type PodSpec } from '../kit/local-pods.test.kit.ts'
import { startNats } from '../kit/nats-servers.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { spawnKonor } from '../kit/spawn-konor.test.kit.ts'
import { findProgram, needSystemProgram } from '../kit/system-program.test.kit.ts'
import { testWithout } from '../kit/test-with.test.kit.ts'

const ROOT = fileURLToPath(new URL('../../..', import.meta.url))
const CHART = join(ROOT, 'docs/install/helm/konorkestra')
const EXAMPLES = join(ROOT, 'docs/examples/kubernetes')
const LONG = { timeoutMs: 120_000 }
const AGENTS = 'agents.enabled=true,agents.tokenSecret=machine-token'
const SEVERAL = 'central.replicas=3,central.clusterKeySecret=cluster,central.nats.url=nats://nats:4222'

const missing = missingForKubernetes()
const withCluster = missing === undefined ? test.serial : testWithout(missing)
const { path: nats, missing: noNats } = needSystemProgram('nats-server')
const withNats = noNats === undefined ? withCluster : testWithout(noNats)
const teardowns: (() => void | Promise<void>)[] = []
let api: KubernetesApi

test.before(async () => {
  if (missing !== undefined) return
  api = await startKubernetes({ teardown: one => teardowns.unshift(one) }, [])
  for (const name of ['restricted', 'privileged']) {
    const labels = { 'pod-security.kubernetes.io/enforce': name }
    await api.call('POST', '/api/v1/namespaces', { metadata: { name, labels } })
    await api.call('POST', `/api/v1/namespaces/${name}/serviceaccounts`, { metadata: { name: 'default' } })
  }
})
test.after.always(async () => {
  for (const one of teardowns) await one()
})

async function tool(t: ExecutionContext, name: string, ...args: readonly string[]): Promise<string> {
  const child = new ChildProgram(t, findProgram(name) ?? name, args, { env: { KUBECONFIG: api.kubeconfig } })
  if ((await child.exited).code !== 0) throw new Error(child.stderr)
  return child.stdout
}

/** No kubelet runs the hooks. */
function install(t: ExecutionContext, namespace: string, release: string, ...values: readonly string[]) {
  const set = values.flatMap(one => ['--set', one])
  return tool(
    t,
    'helm',
    'upgrade',
    '--install',
    release,
    CHART,
    '--namespace',
    namespace,
    '--no-hooks',
    ...set,
  )
}

/** Returns a workload's stored pod spec. Also submits a pod, because Pod Security validates only pods. */
async function admitted(namespace: string, workload: string, into = namespace): Promise<PodSpec> {
  const path = `/apis/apps/v1/namespaces/${namespace}/${workload}`
  const stored = await api.call<{ spec: { template: { spec: PodSpec } } }>('GET', path)
  if (stored === undefined) throw new Error(`there is no ${path}`)
  const { spec } = stored.spec.template
  const claim = { name: 'data', persistentVolumeClaim: { claimName: 'data' } }
  const volumes = [...(spec.volumes ?? []), ...(workload.startsWith('statefulsets/') ? [claim] : [])]
  const pod = { metadata: { name: 'pod' }, spec: { ...spec, volumes } }
  await api.call('POST', `/api/v1/namespaces/${into}/pods?dryRun=All`, pod)
  return spec
}

async function example(t: ExecutionContext, name: string, namespace = 'restricted'): Promise<PodSpec> {
  await tool(
    t,
    'kubectl',
    'apply',
    '--validate=strict',
    '-n',
    namespace,
    '-f',
    join(EXAMPLES, `${name}.yaml`),
  )
  return admitted(namespace, `deployments/shop-${name}`)
}

async function listed<Item>(central: LocalPod, ...args: readonly string[]): Promise<readonly Item[]> {
  const lines = (await central.konor([...args, '-o', 'jsonl'])).split('\n')
  return lines.filter(line => line !== '').map(line => JSON.parse(line) as Item)
}

function untilNodes(central: LocalPod, ...names: readonly string[]): Promise<unknown> {
  const areThere = async () =>
    (await listed<NodeView>(central, 'get', 'nodes')).map(({ name }) => name).join() === names.join()
  return pollUntil(`the nodes are [${names.join()}]`, areThere, LONG)
}

/** Step 2 of the chart's notes. */
async function declareShop(pods: LocalPods, central: LocalPod): Promise<void> {
  const manifest = readFileSync(join(EXAMPLES, 'shop.konor.yaml'), 'utf8')
  // `pods.long.test.ts` covers the example's waves, which take a minute for each change.
  await central.konor(['apply', '--wait', '-f', '-'], manifest.replace('policy: rolling', 'policy: eventual'))
  const token = await central.konor(['token', 'create', 'shop', '--ephemeral'])
  pods.secrets.set('shop-token', { token }).set('machine-token', { token })
}

async function rollOut(central: LocalPod, greeting: string, programs: readonly LocalPod[]): Promise<void> {
  await central.konor(['config', 'set', '/shop', `greeting=${greeting}`])
  for (const pod of programs) await pod.container('shop').waitForOutput(new RegExp(greeting), LONG)
}

withCluster(
  'every variant of the Helm chart is accepted, and central meets Pod Security "restricted"',
  async t => {
    const variants = {
      one: [],
      three: [SEVERAL],
      password: [
        SEVERAL,
        'central.nats.user=konor,central.nats.passwordSecret=password',
        'central.nats.tlsSecret=client,central.nats.tlsFirst=true',
      ],
      secured: [SEVERAL, 'central.tlsSecret=tls,central.nats.credsSecret=creds,central.nats.caSecret=ca'],
      tuned: [
        'ipv6=true,imagePullSecrets[0].name=pull,central.storage.className=fast,central.nodeSelector.pool=system',
        'central.extraArgs={--keep-history=400d},central.extraEnv[0].name=TZ,central.extraEnv[0].value=UTC',
        'central.advertise=konor.example:7601,central.service.type=LoadBalancer,central.tolerations[0].operator=Exists',
        'networkPolicy.agentsFrom[0].ipBlock.cidr=10.1.0.0/16',
      ],
    }
    for (const [release, values] of Object.entries(variants)) {
      t.regex(await install(t, 'restricted', release, ...values), /Run your first rollout/)
      await admitted('restricted', `statefulsets/${release}`)
    }
    const budget = (name: string) =>
      api.call('GET', `/apis/policy/v1/namespaces/restricted/poddisruptionbudgets/${name}`)
    t.deepEqual([await budget('one'), (await budget('three')) !== undefined], [undefined, true])
    await install(t, 'privileged', 'machines', AGENTS, 'central.enabled=false')
    await admitted('privileged', 'daemonsets/machines-agent')
    const refused = admitted('privileged', 'daemonsets/machines-agent', 'restricted')
    await t.throwsAsync(refused, { message: /violates PodSecurity.*hostPath/ })
  },
)

withCluster("konor in the pod uses central's data directory, however it is configured", async t => {
  const ways = [
    'central.dataDir=/data/other',
    'central.extraArgs={--data=/data/other}',
    'central.extraArgs={--data,/data/other}',
    'central.extraEnv[0].name=KONOR_DATA,central.extraEnv[0].value=/data/other',
  ]
  for (const [index, values] of ways.entries()) {
    await install(t, 'restricted', `data-${index}`, values)
    const { containers } = await admitted('restricted', `statefulsets/data-${index}`)
    const variables = containers[0]?.env?.filter(({ name }) => name === 'KONOR_DATA')
    t.deepEqual(variables, [{ name: 'KONOR_DATA', value: '/data/other' }], values)
  }
})

withCluster('only a canary adds rights on pods, and the cluster may assign the user', async t => {
  const render = (more: object, values = 'ipv6=false') => {
    const bindings = JSON.stringify([{ group: 'shop', namespace: 'shop', configMap: 'config', ...more }])
    return tool(
      t,
      'helm',
      'template',
      CHART,
      `--set=sync.tokenSecret=token,${values}`,
      `--set-json=sync.bindings=${bindings}`,
    )
  }
  const plain = await render({ canary: false }, 'sync.replaceStuckPods=false')
  t.notRegex(plain, /resources: \[pods\]/)
  t.regex(plain, /"runAsUser":1000/)
  const canary = await render(
    { canary: { deployment: 'web' } },
    'podSecurityContext.runAsNonRoot=true,sync.replaceStuckPods=false',
  )
  t.regex(canary, /\[pods\], verbs: \[create, delete\].*--keep-stuck-pods/s)
  t.notRegex(canary, /runAsUser/)
  for (const invalid of [{ scrape: 'http/metrics' }, { for: '2min' }])
    await t.throwsAsync(render({ canary: { deployment: 'web', ...invalid } }), {
      message: /does not match pattern/i,
    })
})

withCluster('a binding of four lines gets every protection, and explicit values win', async t => {
  const bindings = [{ group: 'shop', namespace: 'shop', configMap: 'config', follow: '/shop' }]
  const render = (...flags: readonly string[]) =>
    tool(t, 'helm', 'template', CHART, `--set-json=sync.bindings=${JSON.stringify(bindings)}`, ...flags)
  const served = '--api-versions=admissionregistration.k8s.io/v1/MutatingAdmissionPolicy'
  const defaults = await render(served, '--set=central.storage.className=fast')
  const explicit = await render(
    '--set=sync.admission=false,sync.replaceStuckPods=false,backup.schedule=',
    '--set=sync.tokenSecret=token,sync.keySecret=key',
  )
  for (const part of [
    /kind: MutatingAdmissionPolicy/,
    /kube-setup/,
    /schedule: "0 3 \* \* \*"/,
    /kind: PersistentVolumeClaim(?:(?!---).)*storageClassName: "fast"/s,
    /bindings\.yaml\n(?!.*--keep-stuck-pods)/,
  ])
    t.deepEqual([part.test(defaults), part.test(explicit)], [true, false], String(part))
  await t.throwsAsync(render(), { message: /on by default if a binding has follow.*sync\.admission=false/ })
})

withCluster('invalid values are rejected with an error that names what is missing', async t => {
  for (const [values, message] of [
    ['central.replicas=3', /needs central\.nats\.url/],
    ['central.nats.url=nats://nats:4222', /needs central\.clusterKeySecret/],
    ['central.clusterKeySecret=key,central.nats.url=nats://a:b@nats:4222', /without credentials/],
    ['agents.enabled=true', /needs agents\.tokenSecret/],
    ['central.replica=3', /replica/],
    ['agents.dataDir=/var', /dataDir/],
    ['central.dataDir=/srv/restored', /dataDir/],
    ['central.dataDir=/data/a,central.extraArgs={--data=/data/b}', /set only central\.dataDir/],
  ] as const)
    await t.throwsAsync(install(t, 'restricted', 'wrong', values), { message })
})

withCluster(
  'a rollout reaches processes in all three modes, also after an upgrade, and stopped pods are removed',
  async t => {
    t.timeout(600_000)
    const pods = await LocalPods.open(t)
    await install(t, 'restricted', 'konor')
    const spec = await admitted('restricted', 'statefulsets/konor')
    t.true(spec.containers[0]?.args?.includes('--advertise=konor.restricted.svc:7601'))
    const first = await pods.start('konor-0', spec)
    await first.ready()
    await declareShop(pods, first)
    const programs: LocalPod[] = []
    for (const way of ['files', 'run', 'sdk']) programs.push(await pods.start(way, await example(t, way)))
    for (const pod of programs) await pod.container('shop').waitForOutput(/hello/, LONG)
    await rollOut(first, 'second', programs)

    await install(t, 'restricted', 'konor', 'central.extraArgs={--keep-history=400d}')
    t.deepEqual(await first.end(), { central: 0 })
    const central = await pods.start('konor-0', await admitted('restricted', 'statefulsets/konor'))
    await central.ready()
    await rollOut(central, 'third', programs)
    await untilNodes(central, 'files.shop', 'run.shop', 'sdk.shop')

    for (const pod of programs) t.is((await pod.end())['konor-agent'], 0)
    await untilNodes(central)
    t.like(await listed<TokenView>(central, 'token', 'ls'), [{ used: 0, ephemeral: true }])
    t.deepEqual(await listed(central, 'get', 'alerts'), [])
  },
)

withCluster(
  "a DaemonSet agent is replaced while a process runs, and rejoins with its predecessor's data",
  async t => {
    t.timeout(600_000)
    const pods = await LocalPods.open(t)
    await install(t, 'privileged', 'konor', AGENTS)
    const central = await pods.start('konor-0', await admitted('privileged', 'statefulsets/konor'))
    await central.ready()
    await declareShop(pods, central)
    const spec = await admitted('privileged', 'daemonsets/konor-agent')
    const agent = await pods.start('agent-1', spec)
    await agent.ready()
    const program = await pods.start('shop', await example(t, 'on-daemonset', 'privileged'))
    await program.container('shop').waitForOutput(/hello/, LONG)
    t.deepEqual(await agent.end(), { agent: 0 })
    await untilNodes(central)
    await (await pods.start('agent-2', spec)).ready()
    await untilNodes(central, 'machine-1')
    await rollOut(central, 'second', [program])
  },
)

withNats('three centrals share a journal on NATS, and survive the loss of one pod', async t => {
  t.timeout(600_000)
  const pods = await LocalPods.open(t)
  const { url } = await startNats(t, nats ?? '', 1)
  const key = spawnKonor(t, ['cluster-key'])
  await key.exited
  pods.secrets.set('cluster', { 'cluster.key': key.stdout })
  await install(t, 'restricted', 'shared', SEVERAL, `central.nats.url=${url}`)
  const spec = await admitted('restricted', 'statefulsets/shared')
  // This pod starts first, so it becomes the leader.
  const leader = await pods.start('shared-2', spec)
  await leader.ready()
  const [one, other] = await Promise.all([pods.start('shared-0', spec), pods.start('shared-1', spec)])
  await Promise.all([one.ready(), other.ready()])
  await declareShop(pods, other)
  const program = await pods.start('sdk', await example(t, 'sdk'))
  await rollOut(one, 'second', [program])
  t.deepEqual(await leader.end(), { central: 0 })
  await rollOut(other, 'third', [program])
})
