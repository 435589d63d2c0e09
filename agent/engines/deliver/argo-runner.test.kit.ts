import type { ExecutionContext } from 'ava'
import type { ArgoOptions } from '../../../actors/domain/delivery.ts'
import { noteText } from '../../../actors/domain/engine-plan.ts'
import type { Target, Task } from '../../../runtime/network/links/runner-protocol.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { runnerOf } from '../conformance.test.kit.ts'
import { findOnPath } from '../engine-process.ts'
import { kubernetesEngine } from '../kubernetes/kubernetes.ts'
import { type KubeObject, namesOf } from '../kubernetes/objects.ts'
import { recordingPlans } from '../plans.test.kit.ts'
import type { Application } from './application.ts'
import { APPLICATIONS, type ArgoCluster, LONG } from './argo.test.kit.ts'
import { errorOf } from './deliver.test.kit.ts'
import { withGitOpsDelivery } from './gitops-delivery.ts'
import { renderFolder } from './render.ts'
import { teamRepository } from './repository.test.kit.ts'

export const POD = { spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: 'job' }] } }
export const HOOK = { 'helm.sh/hook': 'pre-install' }

interface Ordered extends Partial<Target> {
  readonly timeout?: string
  readonly argocd?: ArgoOptions
  readonly isDestroy?: boolean
}

export function mapOf(size: string, name = 'map', annotations: object = {}): object {
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, annotations }, data: { size } }
}

/** Starts a runner that delivers objects to the namespace `home`, which no other test may use. */
export function startArgoRunner(t: ExecutionContext, argo: ArgoCluster, home: string, options?: ArgoOptions) {
  const { path, name } = namesOf(`/${home}`)
  const repository = teamRepository(t)
  const kubectl = findOnPath('kubectl') ?? ''
  const plans = recordingPlans(withGitOpsDelivery(kubernetesEngine(kubectl), kubectl, renderFolder))
  const runner = runnerOf(t, 'kubernetes', plans.engine)
  const plan = (objects: readonly object[], ordered: Ordered = {}) => {
    const { timeout = '3m', argocd = options ?? true, isDestroy = false, ...target } = ordered
    const job = `job ${runner.reports.length}`
    const task: Partial<Task> = {
      path,
      isDestroy,
      files: { 'db/all.yaml': Buffer.from(objects.map(one => JSON.stringify(one)).join('\n---\n')) },
      options: { timeout, namespace: home, deliver: { git: 'team', path: '{name}', argocd } },
      target: { url: repository.url, branch: 'main', path: 'apps', job, isRepair: false, ...target },
    }
    return runner.plan({}, task)
  }
  const order = async (...args: Parameters<typeof plan>) => {
    const planned = await plan(...args)
    return planned.result?.is === 'planned' ? runner.apply() : planned
  }
  const deliver = async (...args: Parameters<typeof plan>): Promise<void> => {
    const report = await order(...args)
    t.is(report.result?.is, 'done', errorOf(report))
  }
  const application = async () => (await argo.applications()).find(one => one.metadata.name === name)
  const maps = `/api/v1/namespaces/${home}/configmaps`
  return {
    ...runner,
    ...plans,
    repository,
    maps,
    plan,
    order,
    deliver,
    application,
    syncs: () => argo.syncsOf(name),
    patch: (change: object) => argo.call('PATCH', `${APPLICATIONS}/${name}`, change),
    sizeOf: async (map: string) => (await argo.call<KubeObject>('GET', `${maps}/${map}`))?.data?.['size'],
    notes: (): string => (plans.lastPlan().notes ?? []).map(noteText).join('\n'),
    untilStatus: (what: string, holds: (status: NonNullable<Application['status']>) => boolean) =>
      pollUntil(what, async () => holds((await application())?.status ?? {}), LONG),
    async remove(): Promise<void> {
      await deliver([], { isDestroy: true })
      t.is(await application(), undefined)
    },
  }
}
