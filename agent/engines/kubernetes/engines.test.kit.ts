import process from 'node:process'
import type { ExecutionContext, TestFn } from 'ava'
import { diagnosticText, type EngineOptions } from '../../../actors/domain/engine-plan.ts'
import {
  type KubernetesApi,
  missingForKubernetes,
  startKubernetes,
} from '../../../simulations/kit/kubernetes-api.test.kit.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { testWithout } from '../../../simulations/kit/test-with.test.kit.ts'
import { runnerOf } from '../conformance.test.kit.ts'
import { findOnPath } from '../engine-process.ts'
import type { Engine, EnginePlan } from '../engine.ts'
import type { Report } from '../task-execution.ts'
import { helmEngine } from './helm.ts'
import { crossplaneEngine, kubernetesEngine } from './kubernetes.ts'
import { namesOf } from './objects.ts'
import { DEFINITIONS, startOperator } from './operator.test.kit.ts'

export const [helm, kubectl] = [findOnPath('helm') ?? '', findOnPath('kubectl') ?? '']
export const ENGINES = {
  helm: helmEngine(helm, kubectl),
  kubernetes: kubernetesEngine(kubectl),
  crossplane: crossplaneEngine(kubectl),
}
export const NAME = namesOf('/db').name
export const LONG = { timeoutMs: 120_000 }

/** Starts one API server for the tests of a file. */
export function clusterTests(test: TestFn) {
  const missing = missingForKubernetes()
  const teardowns: (() => void | Promise<void>)[] = []
  const api = {} as KubernetesApi
  test.before(async () => {
    if (missing !== undefined) return
    Object.assign(api, await startKubernetes({ teardown: one => teardowns.unshift(one) }, DEFINITIONS))
    process.env['KUBECONFIG'] = api.kubeconfig
  })
  test.after.always(async () => {
    for (const one of teardowns) await one()
  })
  return {
    api,
    withCluster: missing === undefined ? test.serial : testWithout(missing),
    start: (t: ExecutionContext, name: keyof typeof ENGINES, more: readonly string[] = []) =>
      startRunner(t, api, name, more),
  }
}

/** Starts a runner and its Kubernetes operator. `more` holds objects in addition to the module's Database. */
async function startRunner(
  t: ExecutionContext,
  api: KubernetesApi,
  name: keyof typeof ENGINES,
  more: readonly string[],
) {
  const log = (): string => runner.reports.flatMap(one => one.log).join('\n')
  const world = await startOperator(t, api, log)
  const folder = name === 'helm' ? 'db/templates' : 'db'
  let lastPlan: EnginePlan | undefined
  const engine: Engine = {
    ...ENGINES[name],
    plan: async (engineContext, isDestroy) => (lastPlan = await ENGINES[name].plan(engineContext, isDestroy)),
  }
  const runner = runnerOf(t, name, engine, { [`${folder}/more.yaml`]: more.join('\n---\n') }, world)
  const logged = (what: RegExp) =>
    pollUntil(`the log has ${what}`, () => what.test(runner.reports.at(-1)?.log.join('\n') ?? ''), {
      ...LONG,
      onTimeout: log,
    })
  const having = (objects: readonly string[], options: EngineOptions = {}) => ({
    files: { ...runner.files, [`${folder}/more.yaml`]: Buffer.from(objects.join('\n---\n')) },
    options: { ...world.options(), ...options },
  })
  /** Like `having`, but without the Database. */
  const only = (objects: readonly string[], options: EngineOptions = {}) => ({
    files: { ...having(objects).files, [`${folder}/db.yaml`]: Buffer.from('') },
    options: { namespace: world.namespace, timeout: '2m', ...options },
  })
  /** The notes of the last plan, each as `KIND ADDRESS`, with `!` if it needs approval. */
  const notes = (): readonly string[] =>
    (lastPlan?.notes ?? []).map(
      one => `${one.kind} ${one.address ?? one.text}${one.needsApproval ? '!' : ''}`,
    )
  return { ...runner, world, logged, having, only, notes, lastPlan: () => lastPlan }
}

/** Summarizes a report in one line: the planned changes, the diagnostics, or the result. */
export async function summarize(report: Promise<Report>): Promise<string> {
  const { result } = await report
  if (result?.is === 'failed') return result.diagnostics.map(diagnosticText).join('; ')
  if (result?.is !== 'planned') return result?.is ?? ''
  return result.changes.map(({ action, address }) => `${action} ${address.replace(NAME, 'NAME')}`).join(', ')
}

export function map(name: string, data = '{ color: blue }'): string {
  return `{ apiVersion: v1, kind: ConfigMap, metadata: { name: ${name} }, data: ${data} }`
}

export function secret(name: string, annotations = '{}'): string {
  const metadata = `{ name: ${name}, annotations: ${annotations} }`
  return `{ apiVersion: v1, kind: Secret, metadata: ${metadata}, stringData: { key: hush-hush } }`
}

/** No controller runs the Job, so the test writes its status. */
export function job(name: string, fields = ''): string {
  const template = '{ spec: { restartPolicy: Never, containers: [{ name: c, image: none }] } }'
  return `{ apiVersion: batch/v1, kind: Job, metadata: { name: ${name} }, spec: { template: ${template}, ${fields} } }`
}

/** Writes the final status of a Job, as its controller would. */
export async function finishJob(api: KubernetesApi, path: string, end: 'Complete' | 'Failed'): Promise<void> {
  const time = '2026-01-01T00:00:00Z'
  const types = [end === 'Complete' ? 'SuccessCriteriaMet' : 'FailureTarget', end]
  const conditions = types.map(type => ({ type, status: 'True' }))
  const result = end === 'Complete' ? { completionTime: time, succeeded: 1 } : { failed: 1 }
  await api.call('PATCH', `${path}/status`, { status: { startTime: time, conditions, ...result } })
}
