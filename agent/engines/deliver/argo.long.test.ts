import process from 'node:process'
import test, { type ExecutionContext } from 'ava'
import type { ArgoOptions } from '../../../actors/vocabulary/delivery.ts'
import type { Target, Task } from '../../../runtime/network/links/runner-protocol.ts'
import {
  type KubernetesApi,
  missingForKubernetes,
  startKubernetes,
} from '../../../simulations/kit/kubernetes-api.test.kit.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { testWithout } from '../../../simulations/kit/test-with.test.kit.ts'
import { runnerOf } from '../conformance.test.kit.ts'
import { findOnPath } from '../engine-process.ts'
import { kubernetesEngine } from '../kubernetes/kubernetes.ts'
import { namesOf } from '../kubernetes/objects.ts'
import { recordingPlans } from '../plans.test.kit.ts'
import { APPLICATION_DEFINITION, APPLICATIONS, FakeArgo } from './argo.test.kit.ts'
import { errorOf } from './deliver.test.kit.ts'
import { delivering } from './delivering.ts'
import { renderFolder } from './render.ts'
import { teamRepository } from './repository.test.kit.ts'

const missing = missingForKubernetes()
const withCluster = missing === undefined ? test.serial : testWithout(missing)
const { name: NAME, namespace: HOME } = namesOf('/db')
const DONE = { result: { is: 'done' } }
const POD = { spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: 'job' }] } }
const teardowns: (() => void | Promise<void>)[] = []
let api: KubernetesApi

test.before(async () => {
  if (missing !== undefined) return
  api = await startKubernetes({ teardown: one => teardowns.unshift(one) }, [APPLICATION_DEFINITION])
  for (const name of ['argocd', 'unserved'])
    await api.call('POST', '/api/v1/namespaces', { metadata: { name } })
  process.env['KUBECONFIG'] = api.kubeconfig
})
test.after.always(async () => {
  for (const one of teardowns) await one()
})

interface Ordered extends Partial<Target> {
  readonly timeout?: string
  readonly argocd?: ArgoOptions
  readonly isDestroy?: boolean
}

function mapOf(size: string): object {
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'map' }, data: { size } }
}

function start(t: ExecutionContext) {
  const repository = teamRepository(t)
  const argo = new FakeArgo(t, api, repository.git)
  const kubectl = findOnPath('kubectl') ?? ''
  const plans = recordingPlans(delivering(kubernetesEngine(kubectl), kubectl, renderFolder))
  const runner = runnerOf(t, 'kubernetes', plans.engine)
  const plan = (objects: readonly object[], ordered: Ordered = {}) => {
    const { timeout = '2m', argocd = true, isDestroy = false, ...target } = ordered
    const job = `job ${runner.reports.length}`
    const task: Partial<Task> = {
      isDestroy,
      files: { 'db/all.yaml': Buffer.from(objects.map(one => JSON.stringify(one)).join('\n---\n')) },
      options: { timeout, deliver: { git: 'team', path: '{name}', argocd } },
      target: { url: repository.url, branch: 'main', path: 'apps', job, isRepair: false, ...target },
    }
    return runner.plan({}, task)
  }
  const order = async (...args: Parameters<typeof plan>) => {
    const planned = await plan(...args)
    return planned.result?.is === 'planned' ? runner.apply() : planned
  }
  const remove = async (ordered: Ordered = {}): Promise<void> => {
    t.like(await order([], { ...ordered, isDestroy: true }), DONE)
    t.deepEqual(await argo.applications(), [])
  }
  return { ...runner, ...plans, repository, argo, plan, order, remove }
}

withCluster('a sync that a window blocks ends with its operation, and does not block later ones', async t => {
  const { argo, order, remove, repository } = start(t)
  t.like(await order([mapOf('small')]), DONE)
  argo.window = { manualSync: false }
  t.regex(
    errorOf(await order([mapOf('large')], { timeout: '20s' })),
    /blocked by sync window[^]*will not run when the sync window opens/,
  )
  t.like(await argo.applications(), [
    { operation: undefined, status: { operationState: { phase: 'Failed' } } },
  ])
  argo.window = { manualSync: true }
  t.regex(
    errorOf(await order([mapOf('huge')], { timeout: '20s', isAutomatic: true })),
    /blocked by sync window/,
  )
  t.is(argo.syncs.length, 1)
  t.like(await order([mapOf('huge')], { isRepair: true }), DONE, "a user's sync is manual")
  t.deepEqual(argo.syncs.slice(1), [`Succeeded ${repository.head()}`])
  argo.window = { manualSync: false }
  await api.call('PATCH', `${APPLICATIONS}/${NAME}`, { operation: { sync: { revision: repository.head() } } })
  await pollUntil("another user's sync is blocked", async () =>
    JSON.stringify(await argo.applications()).includes('blocked by sync window'),
  )
  await remove()
})

withCluster('a sync that is still running at the timeout is terminated', async t => {
  const { argo, order, remove, repository } = start(t)
  t.regex(errorOf(await order([mapOf('stuck')], { timeout: '20s' })), /timeout[^]*its sync was cancelled/)
  t.deepEqual(argo.syncs, [`Failed ${repository.head()}`])
  await remove()
})

withCluster(
  'a plan with a sync lists the hooks, and needs approval for one that deletes a claim',
  async t => {
    const { plan, order, remove, lastPlan, held } = start(t)
    const hook = (apiVersion: string, kind: string) => ({
      apiVersion,
      kind,
      metadata: { name: 'seed', annotations: { 'helm.sh/hook': 'pre-install' } },
    })
    const hooks = [hook('batch/v1', 'Job'), hook('v1', 'PersistentVolumeClaim')]
    t.like(await order([mapOf('small'), ...hooks]), DONE)
    t.deepEqual([lastPlan().notes?.length, held()], [2, []])
    await plan([mapOf('small'), ...hooks])
    t.like(lastPlan(), { isEmpty: true, notes: [] })
    await plan([mapOf('large'), ...hooks])
    t.deepEqual([lastPlan().notes?.length, held()], [2, ['PersistentVolumeClaim/seed']])
    await remove()
  },
)

withCluster('a field added to the Application by hand is drift, and a retry removes it', async t => {
  const { argo, plan, apply, order, remove, lastPlan } = start(t)
  const patch = (spec: object) => api.call('PATCH', `${APPLICATIONS}/${NAME}`, { spec })
  await order([mapOf('small')])
  await patch({ revisionHistoryLimit: 3, source: { directory: { jsonnet: {}, recurse: false } } })
  await plan([mapOf('small')])
  t.true(lastPlan().isEmpty)
  await patch({
    syncPolicy: { automated: {} },
    ignoreDifferences: [{ kind: 'ConfigMap', jsonPointers: ['/data'] }],
    source: { directory: { exclude: '*' } },
  })
  const fields = /\.ignoreDifferences, \.spec\.source\.directory\.exclude, \.spec\.syncPolicy\.automated/
  await plan([mapOf('small')])
  t.regex(lastPlan().changes[0]?.why ?? '', fields)
  t.regex(errorOf(await order([mapOf('large')])), /conflict: another field manager set/)
  t.like(await plan([mapOf('large')], { isRepair: true }), { result: { counts: { replace: 1 } } })
  t.like(await apply(), DONE)
  t.notRegex(JSON.stringify((await argo.applications())[0]?.spec), /automated|ignoreDifferences|exclude/)
  await remove()
})

withCluster(
  'a suspended Job, a failed CronJob and a large object are ready, and a failed Job is reported',
  async t => {
    const { argo, plan, order, remove, lastPlan } = start(t)
    const batch = `/apis/batch/v1/namespaces/${HOME}`
    const of = (kind: string, spec: object) => ({
      apiVersion: 'batch/v1',
      kind,
      metadata: { name: 'nightly' },
      spec,
    })
    const cron = of('CronJob', { schedule: '@daily', jobTemplate: { spec: { template: POD } } })
    const resting = [mapOf('x'.repeat(300_000)), cron, of('Job', { suspend: true, template: POD })]
    t.like(await order(resting), DONE)
    const status = { lastSuccessfulTime: '2026-01-01T00:00:00Z', lastScheduleTime: '2026-01-02T00:00:00Z' }
    await api.call('PATCH', `${batch}/cronjobs/nightly/status`, { status })
    t.like(await order(resting, { isRepair: true }), DONE)
    t.true(lastPlan().isEmpty)

    const running = [cron, of('Job', { template: POD })]
    t.like(await order(running), DONE)
    const hasHealth = (health: string) =>
      pollUntil(
        `it is ${health}`,
        async () => (await argo.applications())[0]?.status?.health?.status === health,
      )
    await api.call('PATCH', `${batch}/cronjobs/nightly/status`, { status })
    await api.call('PATCH', `${batch}/jobs/nightly`, { spec: { suspend: true } })
    await hasHealth('Suspended')
    await plan(running)
    t.is(
      lastPlan().changes[0]?.why,
      'it is Suspended: Job/nightly (it is suspended)',
      'it was suspended by hand',
    )
    const conditions = ['FailureTarget', 'Failed'].map(type => ({
      type,
      status: 'True',
      reason: 'BackoffLimit',
    }))
    await api.call('PATCH', `${batch}/jobs/nightly/status`, {
      status: { conditions, startTime: status.lastScheduleTime },
    })
    await hasHealth('Degraded')
    await api.call('PATCH', `${batch}/jobs/nightly`, { spec: { suspend: false } })
    await plan(running)
    t.regex(lastPlan().changes[0]?.why ?? '', /^it is Degraded: Job\/nightly \(.*BackoffLimit/)
    await remove()
  },
)

withCluster('an Application without a controller is reported, and can be deleted', async t => {
  const { order, remove } = start(t)
  const argocd = { namespace: 'unserved' }
  t.regex(
    errorOf(await order([mapOf('small')], { argocd, timeout: '1s' })),
    /no controller has processed it.*namespace unserved.*application\.namespaces/,
  )
  await remove({ argocd })
})
