// GitOps delivery and kube-sync against one real Argo CD.
import { readFileSync } from 'node:fs'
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

type Repository = ReturnType<typeof teamRepository>

/** Returns the YAML block of the manual that starts with `section`. */
function snippet(section: string): string {
  const blocks = [GUIDE, REFERENCE].flatMap(page => readFileSync(page, 'utf8').split(/```(?:yaml\n)?/))
  return blocks.find(text => text.startsWith(section))?.replaceAll('shop-', '') ?? ''
}

/** Syncs the folder `shop` through an Application with self-heal and the snippet that starts with `section`. */
async function startApplication(repository: Repository, namespace: string, section: string) {
  const { metadata, spec: setting = {} } = parse(snippet(section))
  const application = `${APPLICATIONS}/${namespace}`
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
  return { application, setting, untilCompared }
}

/** Deploys `web` through an Application. Its binding does not follow the ConfigMap. */
async function boundApplication(t: ExecutionContext, namespace: string, section: string) {
  const { call, set, start } = await bindNamespace(t, argo, namespace)
  const repository = teamRepository(t)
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
  commit({})
  const started = await startApplication(repository, namespace, section)
  return { ...started, call, set, start, web, references, from, commit }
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

/** Commits a release, which is `IMAGE MODE PASSWORD`. */
function commitRelease(repository: Repository, release: string): string {
  const [image, MODE, OTHER = ''] = release.split(' ')
  const web = deployment('web')
  Object.assign(web.spec.template.spec.containers[0] ?? {}, { image })
  const file = (kind: string, name: string, data: object) =>
    JSON.stringify({ apiVersion: 'v1', kind, metadata: { name }, data })
  return repository.edit({
    'shop/map.json': file('ConfigMap', 'config', { MODE }),
    'shop/secret.json': file('Secret', 'secrets', { OTHER: btoa(OTHER) }),
    'shop/web.json': JSON.stringify(web),
  })
}

/** Deploys the release `v1 first one` through an Application. Its binding follows the ConfigMap. */
async function followedApplication(t: ExecutionContext, namespace: string) {
  const policy = { uses: 'guarded', with: { waves: ['100%'], bake: '1s' } }
  const binding = { follow: '/shop', canary: { deployment: 'web', for: '1s' } }
  const bound = await bindNamespace(t, argo, namespace, policy, binding)
  const { cluster, call, list, modeOf } = bound
  const repository = teamRepository(t)
  commitRelease(repository, 'v1 first one')
  const { application, untilCompared } = await startApplication(repository, namespace, 'metadata:')
  await installPolicy(argo, namespace, [{ configMap: 'config', secret: 'secrets', follow: '/shop' }])
  const probe = () => call('PATCH', 'serviceaccounts/config-konor-current?dryRun=All', {})
  await pollUntil('the policy is loaded', async () => JSON.stringify(await probe()).includes('/cached'), LONG)
  const sync = bound.start({ KONOR_URL: cluster.control.url, KONOR_API_KEY: cluster.control.apiKey() })

  const releaseOf = async (pod: unknown): Promise<string> => {
    const [{ image, envFrom }] = Object(pod).spec.containers
    const secret = await call('GET', `secrets/${envFrom[1].secretRef.name}`)
    return `${image} ${await modeOf(pod)} ${atob(secret?.data?.['OTHER'] ?? '')}`
  }
  /** The release of every ReplicaSet with pods, and every status of the Application with its commit. */
  const seen = { served: new Set<string>(), statuses: new Set<string>() }
  let now = ''
  const observe = async (): Promise<void> => {
    const path = `/apis/apps/v1/namespaces/${namespace}/replicasets`
    for (const { spec } of (await argo.call<{ items: KubeObject[] }>('GET', path))?.items ?? [])
      if (spec?.['replicas'] !== 0) seen.served.add(await releaseOf(spec?.['template']))
    const { status, operation } = (await argo.call<Application>('GET', application)) ?? {}
    const summary = `${status?.sync?.status} ${status?.health?.status}`
    seen.statuses.add(`${status?.sync?.revision} ${summary}`)
    const pods = await Promise.all((await list('pods')).map(releaseOf))
    now = `${operation ? 'Syncing' : summary}: ${pods.sort().join(', ')}`
  }
  const until = (what: string, holds: () => boolean | Promise<boolean>) =>
    pollUntil(what, () => observe().then(holds), { ...LONG, onTimeout: () => `${now}\n${sync.stderr}` })
  /** Waits for the Application's status and the release of each pod, including the canary. */
  const untilSeen = (expected: string) => until(expected, () => now === expected)
  const untilEvent = (reason: string, count = 1) =>
    until(
      `${count} Events are ${reason}`,
      async () => (await list('events')).filter(one => Object(one).reason === reason).length >= count,
    )
  const push = async (release: string): Promise<string> => {
    const commit = commitRelease(repository, release)
    await untilCompared('Synced')
    return commit
  }
  await untilEvent('Committed')
  await until('the hold is armed, and the pods use the copies', async () => {
    const isArmed = JSON.stringify(await call('GET', 'deployments/web')).includes('konorkestra/released-')
    return isArmed && (await list('pods')).every(pod => JSON.stringify(pod.spec).includes('secrets-konor-'))
  })
  await untilSeen('Synced Healthy: v1 first one')
  return { ...bound, seen, push, until, untilSeen, untilEvent }
}

withArgo('a commit waits for its canary, and a rejected one is Progressing until its revert', async t => {
  const bound = await followedApplication(t, 'followed')
  const { call, statuses, seen, push, until, untilSeen, untilEvent } = bound
  statuses.set('second', { ready: false, state: { waiting: { reason: 'ContainerCreating' } } })
  await push('v2 second two')
  await untilSeen('Synced Progressing: v1 first one, v2 second two')
  t.deepEqual([...seen.served], ['v1 first one'])
  statuses.delete('second')
  await untilSeen('Synced Healthy: v2 second two')
  await untilEvent('Committed', 2)

  statuses.set('bad', { ready: false, restartCount: 3, state: { waiting: { reason: 'CrashLoopBackOff' } } })
  const rejected = await push('v3 bad three')
  await untilEvent('RolledBack')
  await untilSeen('Synced Progressing: v2 second two')
  // Scaling refreshes the status of a held Deployment, and makes self-heal write the rejected template again.
  await call('PATCH', 'deployments/web/scale', { spec: { replicas: 2 } })
  await until(
    'self-heal has run',
    async () => (await call('GET', 'deployments/web'))?.spec?.['replicas'] === 1,
  )
  await untilSeen('Synced Progressing: v2 second two')

  await push('v2 second two')
  await untilSeen('Synced Healthy: v2 second two')
  t.deepEqual(
    [...seen.statuses].filter(one => one.startsWith(rejected) && one.endsWith('Healthy')),
    [],
  )
  t.deepEqual([...seen.served], ['v1 first one', 'v2 second two'])
})
