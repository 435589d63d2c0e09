import { isDeepStrictEqual } from 'node:util'
import type { KubernetesApi } from '../../../simulations/kit/kubernetes-api.test.kit.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import type { TeardownContext } from '../../../simulations/kit/teardown-context.test.kit.ts'
import { documentsIn, type KubeObject } from '../kubernetes/objects.ts'
import type { Application } from './application.ts'

const GROUP = '/apis/argoproj.io/v1alpha1'
export const APPLICATIONS = `${GROUP}/namespaces/argocd/applications`
/** Argo CD's own CRD requires a start time. */
const STARTED_AT = '2026-01-01T00:00:00Z'
const FREE = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true }

/** Like Argo CD's CRD, it has no status subresource. */
export const APPLICATION_DEFINITION = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'applications.argoproj.io' },
  spec: {
    group: 'argoproj.io',
    scope: 'Namespaced',
    names: { kind: 'Application', plural: 'applications' },
    versions: [{ name: 'v1alpha1', served: true, storage: true, schema: { openAPIV3Schema: FREE } }],
  },
}

type Git = (...args: string[]) => string

const BLOCKED = 'Sync operation blocked by sync window'
const HEALTH_ORDER = ['Healthy', 'Suspended', 'Degraded']
const PLURALS = {
  ConfigMap: 'api/v1/configmaps',
  Job: 'apis/batch/v1/jobs',
  CronJob: 'apis/batch/v1/cronjobs',
}

/**
 * A fake Argo CD controller, modeled on `controller/appcontroller.go`, `sync.go` and `health.go`. It reads ConfigMaps,
 * Jobs and CronJobs from a Git commit, creates them in the cluster and writes the status. It runs no hooks. With
 * `size: stuck` a sync never ends, with `refused` it fails, and with `sick` the Application is Degraded.
 */
export class FakeArgo {
  /** The namespaces whose Applications it processes. */
  readonly namespaces = new Set(['argocd'])
  /** An active deny window. With `manualSync`, it allows manual syncs. */
  window: { readonly manualSync: boolean } | undefined
  /** The result of each sync, such as `Succeeded COMMIT`. */
  readonly syncs: string[] = []
  /** Pauses the controller, so its last status stays in place. */
  isPaused = false
  readonly #api: KubernetesApi
  readonly #git: Git
  readonly #read = new Map<string, readonly KubeObject[]>()

  constructor(t: TeardownContext, api: KubernetesApi, git: Git) {
    this.#api = api
    this.#git = git
    let isEnded = false
    const tick = async (): Promise<boolean> => {
      if (isEnded || this.isPaused) return isEnded
      for (const one of await this.applications())
        if (this.namespaces.has(one.metadata.namespace ?? '')) await this.#reconcile(one)
      return false
    }
    const running = pollUntil('the test has ended', tick, { timeoutMs: 30 * 60_000 })
    t.teardown(async () => void (await ((isEnded = true), running)))
  }

  async applications(): Promise<readonly Application[]> {
    return (await this.#api.call<{ items: Application[] }>('GET', `${GROUP}/applications`))?.items ?? []
  }

  async #reconcile(application: Application): Promise<void> {
    const { metadata, operation, status } = application
    const write = (change: object, more: object = {}) =>
      this.#api.call('PATCH', `${GROUP}/namespaces/${metadata.namespace}/applications/${metadata.name}`, {
        ...change,
        metadata: { resourceVersion: metadata.resourceVersion, ...more },
      })
    if (operation === undefined && metadata.deletionTimestamp !== undefined) {
      await this.#make(application, [])
      return void (await write({}, { finalizers: null }))
    }
    const phase = status?.operationState?.phase
    if (operation !== undefined && phase !== 'Running' && phase !== 'Terminating')
      return void (await write({
        status: {
          operationState: {
            operation,
            phase: 'Running',
            message: 'waiting for a hook',
            startedAt: STARTED_AT,
          },
        },
      }))
    const isAutomated = Object(status?.operationState?.operation).initiatedBy?.automated === true
    if (operation !== undefined && this.window !== undefined && (isAutomated || !this.window.manualSync)) {
      if (phase === 'Running' && status?.operationState?.message !== BLOCKED)
        await write({ status: { operationState: { message: BLOCKED, syncResult: operation.sync } } })
      return
    }
    const ended = operation && (await this.#sync(application))
    if (ended !== undefined) {
      await write({ operation: null, status: { operationState: ended } })
      return void this.syncs.push(`${ended.phase} ${operation?.sync?.revision}`)
    }
    const found = await this.#compare(application)
    const isKnown = isDeepStrictEqual([found.sync, found.health], [status?.sync, status?.health])
    if (!isKnown || metadata.annotations?.['argocd.argoproj.io/refresh'] !== undefined)
      await write({ status: found }, { annotations: { 'argocd.argoproj.io/refresh': null } })
  }

  async #sync(application: Application) {
    if (application.status?.operationState?.phase === 'Terminating')
      return { phase: 'Failed', message: 'Operation terminated' }
    // Argo CD resumes a running operation from the status, regardless of the current `operation` field.
    const revision = application.status?.operationState?.operation?.sync?.revision ?? ''
    const wanted = this.#objectsAt(application, revision)
    if (hasSize(wanted, 'stuck')) return undefined
    if (hasSize(wanted, 'refused'))
      return { phase: 'Failed', message: 'no room in eu-1', syncResult: { revision } }
    if (wanted.some(isTooLargeToApply))
      return { phase: 'Failed', message: 'metadata.annotations: Too long', syncResult: { revision } }
    await this.#make(application, wanted)
    return { phase: 'Succeeded', message: 'successfully synced', syncResult: { revision } }
  }

  async #compare(application: Application) {
    const revision = String(Object(application.spec?.['source']).targetRevision)
    const [wanted, live] = [this.#objectsAt(application, revision), await this.#live(application)]
    const contents = (all: readonly KubeObject[]) => new Map(all.map(one => [one.metadata.name, one.data]))
    const healths = live.map(healthOf)
    return {
      sync: {
        revision,
        status: isDeepStrictEqual(contents(wanted), contents(live)) ? 'Synced' : 'OutOfSync',
      },
      // Argo CD 3.0 to 3.5 writes neither a message nor the health of each object.
      health: { status: HEALTH_ORDER.findLast(one => healths.includes(one)) ?? 'Healthy' },
    }
  }

  #objectsAt({ spec }: Application, revision: string): readonly KubeObject[] {
    const tree = `${revision}:${Object(spec?.['source']).path}`
    const objects =
      this.#read.get(tree) ??
      this.#git('ls-tree', '--name-only', tree)
        .split('\n')
        .flatMap(name => documentsIn(this.#git('show', `${tree}/${name}`), name) as KubeObject[])
        .filter(({ metadata }) => metadata.annotations?.['helm.sh/hook'] === undefined)
    this.#read.set(tree, objects)
    return objects
  }

  async #live(application: Application): Promise<readonly KubeObject[]> {
    const all: KubeObject[] = []
    for (const kind of Object.keys(PLURALS)) {
      const at = `${listOf(application, kind)}?labelSelector=tracked-by%3D${application.metadata.name}`
      const { items = [] } = (await this.#api.call<{ items: KubeObject[] }>('GET', at)) ?? {}
      all.push(...items.map(one => ({ ...one, kind })))
    }
    return all
  }

  async #make(application: Application, wanted: readonly KubeObject[]): Promise<void> {
    const name = String(Object(application.spec?.['destination']).namespace)
    if ((await this.#api.call('GET', `/api/v1/namespaces/${name}`)) === undefined)
      await this.#api.call('POST', '/api/v1/namespaces', { metadata: { name } })
    for (const { kind, metadata } of await this.#live(application))
      await this.#api.call(
        'DELETE',
        `${listOf(application, kind)}/${metadata.name}?propagationPolicy=Background`,
      )
    const labels = { 'tracked-by': application.metadata.name }
    for (const one of wanted)
      await this.#api.call('POST', listOf(application, one.kind), {
        ...one,
        metadata: { ...one.metadata, labels },
      })
  }
}

function listOf({ spec }: Application, kind: string): string {
  const namespace = String(Object(spec?.['destination']).namespace)
  return `/${String(Reflect.get(PLURALS, kind)).replace(/\w+$/, `namespaces/${namespace}/$&`)}`
}

function healthOf(object: KubeObject): string {
  const { kind, metadata, spec, status = {} } = object
  if (metadata.annotations?.['argocd.argoproj.io/ignore-healthcheck'] === 'true') return 'Healthy'
  const hasFailedRun = String(status['lastSuccessfulTime'] ?? '~') < String(status['lastScheduleTime'] ?? '')
  const hasFailed = status.conditions?.some(({ type }) => type === 'Failed') === true
  if (hasFailedRun || hasFailed || hasSize([object], 'sick')) return 'Degraded'
  return kind === 'Job' && spec?.['suspend'] === true ? 'Suspended' : 'Healthy'
}

/** A client-side apply stores the object in an annotation, and annotations are limited to 256 KiB. */
function isTooLargeToApply(object: KubeObject): boolean {
  const options = object.metadata.annotations?.['argocd.argoproj.io/sync-options'] ?? ''
  return JSON.stringify(object).length > 256 * 1024 && !options.includes('ServerSideApply=true')
}

function hasSize(objects: readonly KubeObject[], size: string): boolean {
  return objects.some(({ data }) => data?.['size'] === size)
}
