// GitOps delivery and kube-sync against one real Argo CD.
import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import process from 'node:process'
import { promisify } from 'node:util'
import test, { type ExecutionContext } from 'ava'
import { parse } from 'yaml'
import {
  type Application,
  OWN_CLUSTER,
  REFRESH_ANNOTATION,
  SYNC_OPTIONS_ANNOTATION,
} from '../../agent/engines/deliver/application.ts'
import { HOOK, mapOf, POD, startArgoRunner } from '../../agent/engines/deliver/argo-runner.test.kit.ts'
import { APPLICATIONS, argoTests, LONG } from '../../agent/engines/deliver/argo.test.kit.ts'
import { errorOf } from '../../agent/engines/deliver/deliver.test.kit.ts'
import { teamRepository } from '../../agent/engines/deliver/repository.test.kit.ts'
import { finishJob } from '../../agent/engines/kubernetes/engines.test.kit.ts'
import type { KubeObject } from '../../agent/engines/kubernetes/objects.ts'
import {
  bindNamespace,
  CONTROLLERS,
  deployment,
  installPolicy,
} from '../../agent/kube-sync/bound-cluster.test.kit.ts'
import { referencesIn } from '../../agent/kube-sync/references.ts'
import { startGitDaemon } from '../kit/git-host.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { NAME, startDelivery } from './deliver.test.kit.ts'
import { DB } from './platform.test.kit.ts'

const GUIDE = new URL('../../../docs/guides/operate/kubernetes-workloads.md', import.meta.url)
const REFERENCE = new URL('../../../docs/reference/kube-sync.md', import.meta.url)
const { argo, withArgo, aloneWithArgo } = argoTests(test, CONTROLLERS)

aloneWithArgo(
  'an outage of Argo CD fails a drift check, and a retry runs the hook that it prevented',
  async t => {
    const { plan, order, deliver, sizeOf, untilStatus, repository } = startArgoRunner(t, argo, 'outage')
    const objects = (schema: string) => [mapOf('small'), mapOf(schema, 'migrate', HOOK)]
    t.teardown(() => argo.resume())
    await deliver(objects('v1'))
    await argo.withoutRepoServer(async () =>
      t.regex(errorOf(await plan(objects('v1'))), /Argo CD cannot compare it.*ComparisonError/),
    )
    argo.pause()
    const pausedAtMs = Date.now()
    t.regex(errorOf(await plan(objects('v1'), { timeout: '1s' })), /has not refreshed it.*controller/)
    const failed = await order(objects('v2'), { timeout: '1s' })
    t.regex(errorOf(failed), /its sync was cancelled/)
    t.true(Number(failed.delivery?.argocd?.seenAtMs) <= pausedAtMs)
    argo.resume()
    const commit = repository.head()
    await untilStatus('it is Synced', ({ sync }) => sync?.revision === commit && sync.status === 'Synced')
    t.is(await sizeOf('migrate'), 'v1')
    await deliver(objects('v2'), { isRepair: true })
    t.is(await sizeOf('migrate'), 'v2')
  },
)

aloneWithArgo('a sync that cannot fetch its commit is an outage, and the same plan syncs again', async t => {
  const outage = { result: { diagnostics: [{ isOutage: true }] } }
  const cut = startArgoRunner(t, argo, 'unreachable')
  // Argo CD has its own network, so only the runner reaches this host.
  const { url } = await startGitDaemon(t, cut.repository.url)
  const failed = await cut.order([mapOf('small')], { url })
  t.like(failed, outage, errorOf(failed))

  const { plan, apply, applyAgain, sizeOf, repository } = startArgoRunner(t, argo, 'repeated')
  await plan([mapOf('small')])
  await argo.withoutRepoServer(async () => t.like(await apply(), outage))
  await pollUntil('the repeated apply succeeds', async () => (await applyAgain()).result?.is === 'done', LONG)
  t.deepEqual([await sizeOf('map'), repository.authors()], ['small', ['Ana', 'Konorkestra']])
})

withArgo(
  'a delivery through a protected branch becomes ready after a merge, and a deletion waits too',
  async t => {
    const deliver = { branch: 'konor/{name}', message: 'chore({name}): {message}' }
    const { repository, konor, waitsFor, inState, remove, isGone } = await startDelivery(t, true, deliver)
    const branch = `konor/${NAME}`
    const hasApplication = async () => (await argo.call('GET', `${APPLICATIONS}/${NAME}`)) !== undefined
    repository.protect()
    await konor(['deploy', 'web', DB, 'size=small', '--message', 'SHOP-7 $(id) {job}'])
    t.like(await waitsFor(/^the merge of branch/), {
      state: 'changing',
      delivery: { unmergedBranch: branch },
    })
    t.is(repository.git('log', '-1', '--format=%s', branch), `chore(${NAME}): SHOP-7 $(id) {job}`)
    t.false(await hasApplication())
    const commit = repository.merge(branch)
    const argocd = { sync: 'Synced', health: 'Healthy', revision: commit }
    t.like(await inState('ready'), { outputs: { size: 'small' }, delivery: { commit, argocd } })

    await remove()
    t.like(await waitsFor(/^the merge of branch/), { state: 'deleting' })
    t.true(await hasApplication())
    repository.merge(branch, 'commit')
    await isGone()
    t.deepEqual(
      [await hasApplication(), repository.files(), repository.branches()],
      [false, ['README.md'], ['main']],
    )
  },
)

withArgo('an unknown field or a foreign object stops a delivery before its commit', async t => {
  const { plan, apply, maps, repository, notes } = startArgoRunner(t, argo, 'foreign')
  t.regex(
    errorOf(await plan([mapOf('ours'), deployment('web', { replica: 3 })])),
    /Deployment\/web: unknown field \.spec\.replica$/,
  )
  t.like(await plan([mapOf('ours')]), { result: { counts: { add: 2 } } })
  await argo.call('POST', '/api/v1/namespaces', { metadata: { name: 'foreign' } })
  await argo.call('POST', maps, mapOf('theirs'))
  for (const report of [await apply(), await plan([mapOf('ours')])])
    t.regex(errorOf(report), /ConfigMap\/map: it already exists and does not belong/)
  t.deepEqual(repository.authors(), ['Ana'])
  await plan([mapOf('ours')], { argocd: { destination: 'prod' } })
  t.regex(notes(), /cannot read ConfigMap\/map\. .*Argo CD overwrites it/)
})

withArgo('an object that Argo CD excludes fails the delivery', async t => {
  const lease = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata: { name: 'lock' } }
  const failed = await startArgoRunner(t, argo, 'excluded').order([mapOf('small'), lease])
  t.regex(errorOf(failed), /Lease lock is excluded/)
  t.notRegex(errorOf(failed), /timed out/)
})

withArgo('plans name the objects that Argo CD keeps, and those are not drift', async t => {
  const { plan, deliver, remove, lastPlan, held, sizeOf, notes } = startArgoRunner(t, argo, 'kept')
  const annotated = {
    hook: HOOK,
    keep: { 'helm.sh/resource-policy': 'keep' },
    plain: {},
    unpruned: { [SYNC_OPTIONS_ANNOTATION]: 'Prune=false' },
  }
  const staying = [mapOf('map'), mapOf('last', 'last', { 'helm.sh/hook': 'post-delete' })]
  const existing = async () =>
    (await Promise.all([...Object.keys(annotated), 'last'].map(sizeOf))).filter(Boolean)
  await deliver([...staying, ...Object.entries(annotated).map(([name, marks]) => mapOf(name, name, marks))])
  await deliver(staying)
  t.like(
    lastPlan().changes.filter(one => one.action === 'destroy'),
    [{ address: 'ConfigMap/plain' }, undefined],
  )
  t.deepEqual(held(), ['ConfigMap/hook', 'ConfigMap/keep', 'ConfigMap/unpruned'])
  t.deepEqual(await existing(), ['hook', 'keep', 'unpruned'])
  await plan(staying)
  t.true(lastPlan().isEmpty)
  await remove()
  t.deepEqual(held(), ['ConfigMap/last'])
  t.regex(notes(), /ConfigMap\/unpruned left the offer earlier/)
  t.deepEqual(await existing(), ['keep', 'last'])
})

withArgo('an expired Job is not drift, unless it had failed', async t => {
  const { plan, order, lastPlan, reports, notes, untilStatus } = startArgoRunner(t, argo, 'jobs')
  const spec = { ttlSecondsAfterFinished: 60, template: POD }
  const objects = [{ apiVersion: 'batch/v1', kind: 'Job', metadata: { name: 'once' }, spec }]
  const job = '/apis/batch/v1/namespaces/jobs/jobs/once'
  const expire = () => argo.call('DELETE', `${job}?propagationPolicy=Background`)
  const untilLogged = (line: RegExp) =>
    pollUntil(`the log has ${line}`, () => line.test(reports.at(-1)?.log.at(-1) ?? ''), LONG)
  const first = order(objects)
  await untilLogged(/it is Progressing/)
  await finishJob(argo, job, 'Failed')
  await untilLogged(/it is Degraded: Job\/once/)
  await expire()
  t.regex(errorOf(await first), /Job\/once expired and may have failed/)
  const retry = order(objects, { isRepair: true })
  await untilLogged(/it is Progressing/)
  t.regex(notes(), /Job\/once runs again/)
  await finishJob(argo, job, 'Complete')
  t.like(await retry, { result: { is: 'done' } })
  await expire()
  await untilStatus('it is OutOfSync', ({ sync }) => sync?.status === 'OutOfSync')
  await plan(objects, { isRepair: true })
  t.true(lastPlan().isEmpty)
})

withArgo('a deployment with a misspelled project can be deleted', async t => {
  const { order, remove } = startArgoRunner(t, argo, 'project', { project: 'defualt' })
  t.regex(errorOf(await order([mapOf('small')])), /defualt/)
  await remove()
})

/** Returns the YAML block of the manual that starts with `section`. */
function snippet(section: string): string {
  const blocks = [GUIDE, REFERENCE].flatMap(page => readFileSync(page, 'utf8').split(/```(?:yaml\n)?/))
  return blocks.find(text => text.startsWith(section))?.replaceAll('shop-', '') ?? ''
}

/** Deploys `web` through an Application with self-heal and the snippet that starts with `section`. */
async function boundApplication(t: ExecutionContext, namespace: string, section: string) {
  const { metadata, spec: setting = {} } = parse(snippet(section))
  const { call, set, start } = await bindNamespace(t, argo, namespace)
  const repository = teamRepository(t)
  const application = `${APPLICATIONS}/${namespace}`
  const web = deployment('web')
  const references = async () => referencesIn(await call('GET', 'deployments/web')).map(({ name }) => name)
  const from = (name: string) => ({
    name: name.toUpperCase(),
    valueFrom: { configMapKeyRef: { name, key: 'MODE' } },
  })
  const commit = (container: object, other = 'other'): void => {
    const containers = [{ ...web.spec.template.spec.containers[0], env: [from('config')], ...container }]
    const volumes = [
      { name: 'a', configMap: { name: other } },
      { name: 'b', secret: { secretName: 'secrets' } },
    ]
    const template = { ...web.spec.template, spec: { containers, volumes } }
    repository.edit({ 'shop/web.json': JSON.stringify(deployment('web', { template })) })
  }
  const untilCompared = async (expected: string): Promise<void> => {
    const head = repository.head()
    let seen: Application | undefined
    const holds = async (): Promise<boolean> => {
      seen = await argo.call<Application>('GET', application)
      const { history, sync } = seen?.status ?? {}
      const isIdle = !seen?.operation && !seen?.metadata.annotations?.[REFRESH_ANNOTATION]
      return isIdle && history?.at(-1)?.revision === head && sync?.status === expected
    }
    await argo.call('PATCH', application, { metadata: { annotations: { [REFRESH_ANNOTATION]: 'normal' } } })
    await pollUntil(`it is ${expected}`, holds, { ...LONG, onTimeout: () => JSON.stringify(seen?.status) })
  }
  commit({})
  await argo.call('POST', APPLICATIONS, {
    apiVersion: 'argoproj.io/v1alpha1',
    kind: 'Application',
    metadata: { name: namespace, ...metadata },
    spec: {
      ...setting,
      project: 'default',
      source: { repoURL: `file://${repository.url}`, path: 'shop', targetRevision: 'main' },
      destination: { server: OWN_CLUSTER, namespace },
      syncPolicy: { ...setting.syncPolicy, automated: { selfHeal: true, prune: true } },
    },
  })
  await untilCompared('Synced')
  return { call, set, start, application, setting, web, references, from, commit, untilCompared }
}

withArgo('with the admission policy, an Application stays Synced, and a commit keeps the copies', async t => {
  const { call, set, start, references, commit, untilCompared } = await boundApplication(
    t,
    'admitted',
    'metadata:',
  )
  await installPolicy(argo, 'admitted')
  const sync = start()
  await sync.waitForOutput(/policy serves/, LONG)
  t.like(await set('MODE=second'), { code: 0 })
  t.like(await set('PASSWORD=horse', '--seal'), { code: 0 })
  await sync.stop()
  await untilCompared('Synced')
  t.is((await argo.syncsOf('admitted')).length, 1)
  const { annotations } = (await call('GET', 'deployments/web'))?.metadata ?? {}
  t.is(annotations?.['deployment.kubernetes.io/revision'], '3', 'each change causes one update')

  commit({
    image: 'app:2',
    envFrom: [{ secretRef: { name: 'added' } }, { configMapRef: { name: 'config' } }],
  })
  await untilCompared('Synced')
  await call('PATCH', 'deployments/web', { spec: { replicas: 0 } })
  await pollUntil(
    'self-heal has run',
    async () => (await call('GET', 'deployments/web'))?.spec?.['replicas'] === 1,
    LONG,
  )
  await untilCompared('Synced')
  t.deepEqual((await references()).filter(name => !name.includes('-konor-')).sort(), ['added', 'other'])
})

withArgo(
  "without the policy, the guide's setting keeps the references through self-heal and new commits",
  async t => {
    const { call, set, start, application, setting, web, references, from, commit, untilCompared } =
      await boundApplication(t, 'shop', 'spec:')
    const sync = start()
    await sync.waitForOutput(/applied revision/, LONG)
    t.like(await set('MODE=second'), { code: 0 })
    t.like(await set('PASSWORD=horse', '--seal'), { code: 0 })
    // A running kube-sync would restore a reference that Argo CD has reset.
    await sync.stop()
    await untilCompared('Synced')
    t.is((await argo.syncsOf('shop')).length, 1)
    const copies = async () => (await references()).filter(name => name.includes('-konor-'))
    const before = await copies()
    t.is(before.length, 4)

    const next = { image: 'app:2', env: [from('extra'), from('config')] }
    commit(next, 'config-two')
    await untilCompared('Synced')
    t.deepEqual((await references()).filter(name => !before.includes(name)).sort(), ['config-two', 'extra'])
    await call('PATCH', 'deployments/web', { spec: { replicas: 0 } })
    await pollUntil(
      'self-heal has run',
      async () => (await call('GET', 'deployments/web'))?.spec?.['replicas'] === 1,
      LONG,
    )
    await untilCompared('Synced')
    t.like(await call('GET', 'deployments/web'), {
      spec: { template: { spec: { containers: [{ image: 'app:2' }] } } },
    })
    t.deepEqual(await copies(), before)

    // Argo CD keeps the whole live `envFrom`, so the guide prescribes one sync without the option.
    const envFrom = [
      { secretRef: { name: 'added' } },
      ...(web.spec.template.spec.containers[0]?.envFrom ?? []),
    ]
    commit({ ...next, envFrom })
    await untilCompared('OutOfSync')
    t.deepEqual([await copies(), (await references()).includes('added')], [before, false])
    await argo.call('PATCH', application, { spec: { syncPolicy: { syncOptions: null } } })
    await untilCompared('Synced')
    await argo.call('PATCH', application, { spec: setting })
    await start().waitForOutput(/applied revision/, LONG)
    await untilCompared('Synced')
    t.deepEqual([await copies(), (await references()).includes('added')], [before, true])
  },
)

withArgo('the hook of the guide fails the sync of an edit that rolls back', async t => {
  const namespace = 'followed'
  const policy = { uses: 'guarded', with: { waves: ['100%'], bake: '1s' } }
  const binding = { follow: '/shop', canary: { deployment: 'web', for: '1s' } }
  const { cluster, statuses, start } = await bindNamespace(t, argo, namespace, policy, binding)
  statuses.set('bad', { ready: false, restartCount: 3, state: { waiting: { reason: 'CrashLoopBackOff' } } })
  await installPolicy(argo, namespace)
  const { metadata, spec } = parse(snippet('metadata:'))
  const hook = parse(snippet('apiVersion: batch/v1'))
  const repository = teamRepository(t)
  const commit = (MODE: string): void => {
    const map = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'config' }, data: { MODE } }
    const files = Object.entries({ map, hook, web: deployment('web') })
    repository.edit(
      Object.fromEntries(files.map(([name, one]) => [`shop/${name}.json`, JSON.stringify(one)])),
    )
  }
  const application = `${APPLICATIONS}/${namespace}`
  const jobs = `/apis/batch/v1/namespaces/${namespace}/jobs`
  /** Runs the hook's script as the kubelet would. Returns its output and the phase of the sync. */
  const sync = async (): Promise<string> => {
    await argo.call('PATCH', application, { operation: { sync: { revision: repository.head() } } })
    const openJob = async (): Promise<string | undefined> => {
      const { items = [] } = (await argo.call<{ items: KubeObject[] }>('GET', jobs)) ?? {}
      return items.find(({ status }) => status?.conditions === undefined)?.metadata.name
    }
    const job = `${jobs}/${await pollUntil('the hook starts', openJob, LONG)}`
    const script = `kubectl() { command kubectl --namespace ${namespace} "$@"; }\n${hook.spec.template.spec.containers[0].command[2]}`
    const env = { ...process.env, KUBECONFIG: argo.kubeconfig }
    const output = await promisify(execFile)('sh', ['-c', script], { env, timeout: LONG.timeoutMs }).then(
      () => undefined,
      ({ stdout }: { stdout: string }) => stdout,
    )
    await finishJob(argo, job, output === undefined ? 'Complete' : 'Failed')
    const phase = async (): Promise<string> =>
      Object((await argo.call<Application>('GET', application))?.status).operationState?.phase
    await pollUntil('the sync ends', async () => (await phase()) !== 'Running', LONG)
    return `${await phase()} ${output ?? ''}`
  }
  commit('first')
  await argo.call('POST', APPLICATIONS, {
    apiVersion: 'argoproj.io/v1alpha1',
    kind: 'Application',
    metadata: { name: namespace, ...metadata },
    spec: {
      ...spec,
      project: 'default',
      source: { repoURL: `file://${repository.url}`, path: 'shop', targetRevision: 'main' },
      destination: { server: OWN_CLUSTER, namespace },
    },
  })
  const kubeSync = start({ KONOR_URL: cluster.control.url, KONOR_API_KEY: cluster.control.apiKey() })
  t.is(await sync(), 'Succeeded ')
  await kubeSync.waitForOutput(/applied revision/, LONG)
  commit('bad')
  t.regex(await sync(), /^Failed failed job\S+ was rolled back.*CrashLoopBackOff/)
})
