import { isDeepStrictEqual } from 'node:util'
import { isKonorError } from '../../actors/domain/errors/konor-error.ts'
import type { KubeObject } from '../engines/kubernetes/objects.ts'
import { annotationsOf, deletedJobs, recordIn, settingsOf, withUpgrade } from './admission-parameter.ts'
import type { Binding, Copy } from './copies.ts'
import { MANAGER } from './kube-api.ts'
import type { NamespaceApi, SyncPorts } from './namespace-api.ts'
import { uses } from './references.ts'
import { MANAGED_BY } from './stored-copies.ts'
import type { HoldRecord, Upgrade } from './upgrade-hold.ts'

const POLICY_BINDINGS = 'mutatingadmissionpolicybindings?labelSelector=app.kubernetes.io/name%3Dkonorkestra'
/** How often an idle binding checks for the policy, and lists the Jobs. */
const REFRESH_MS = 30_000
/** The API server reads the parameter from a cache, which usually lags by milliseconds. */
const CACHE_WAIT = { attempts: 3, pauseMs: 100 }

/** `lagging`: the policy still uses an earlier version of the parameter. */
export type PolicyState = 'absent' | 'lagging' | 'active'

export interface Publication {
  readonly revision: number
  readonly committedRevision: number | undefined
  readonly copies: readonly Copy[]
  /** The copies that exist in the cluster. */
  readonly targets: readonly Copy[]
  readonly workloads: readonly KubeObject[]
  readonly upgrade?: Upgrade | undefined
}

/** Detects the chart's admission policy, and maintains its parameter for one binding. */
export class Admission {
  state: PolicyState = 'absent'
  /** The Jobs and CronJobs of the namespace, if the policy serves them. */
  jobs: readonly KubeObject[] = []
  readonly #binding: Binding
  readonly #namespace: NamespaceApi
  readonly #ports: SyncPorts
  readonly #name: string
  #parameter: KubeObject | undefined
  #refreshed = { activation: 0, atMs: -Infinity }

  constructor(binding: Binding, namespace: NamespaceApi, ports: SyncPorts) {
    this.#binding = binding
    this.#namespace = namespace
    this.#ports = ports
    this.#name = `${binding.configMap}-konor-current`
  }

  /** Whether the policy may point a workload or a Job at this copy. */
  names(copy: string): boolean {
    return Object.values(this.#parameter?.metadata.annotations ?? {}).includes(copy)
  }

  get record(): HoldRecord | undefined {
    return recordIn(this.#parameter?.metadata.annotations ?? {})
  }

  /** Starts a pass. With `isShared`, another instance writes the parameter. */
  async read(activation: number, isShared = false): Promise<void> {
    const atMs = this.#ports.clock.monotonicMs()
    const isFresh = activation === this.#refreshed.activation && atMs < this.#refreshed.atMs + REFRESH_MS
    if (isFresh && this.state !== 'lagging') return isShared ? this.#probe(false) : undefined
    await this.#probe(false)
    if (this.#parameter === undefined && (await this.#create().catch(ignoreRefusal))) await this.#probe(true)
    const jobs = this.state === 'absent' ? [] : await this.#namespace.list(['CronJob', 'Job'])
    const own = jobs.filter(({ metadata }) => metadata.ownerReferences?.[0]?.kind !== 'CronJob')
    const { annotations = {} } = this.#parameter?.metadata ?? {}
    this.jobs = this.state === 'absent' ? [] : [...own, ...deletedJobs(this.#binding, annotations, own)]
    this.#refreshed = { activation, atMs }
  }

  /** Also writes the parameter without a policy, so that a new policy starts with the right names. */
  async publish(publication: Publication): Promise<void> {
    const { revision, committedRevision, copies, targets, workloads, upgrade } = publication
    if (this.#parameter === undefined) return
    const current: Record<string, string> = { revision: String(revision) }
    for (const copy of copies) {
      Object.assign(current, settingsOf(copy, targets.includes(copy), workloads, copies))
      if (this.jobs.some(one => uses(one, copy)) && !workloads.some(one => uses(one, copy)))
        current[`${copy.kind}.onlyJobs`] = 'true'
    }
    const { annotations = {} } = this.#parameter.metadata
    const value = withUpgrade(annotationsOf(annotations, current, committedRevision), upgrade, copies)
    if (isDeepStrictEqual(value, annotations)) return
    const writing = this.#namespace.patch(this.#parameter, [
      { op: 'add', path: '/metadata/annotations', value },
    ])
    const hasPolicy = this.state !== 'absent'
    // If a request fails, the next pass must read the parameter again.
    if (hasPolicy) this.state = 'lagging'
    await (hasPolicy ? writing : writing.catch(ignoreRefusal))
    await this.#probe(false)
    if (this.state === 'active' && !isDeepStrictEqual(value, this.#parameter.metadata.annotations))
      this.state = 'lagging'
  }

  /** The chart creates the parameter. This is for a cluster that has only the chart's policy. */
  async #create(): Promise<KubeObject | undefined> {
    const { api } = this.#ports
    for (const version of ['v1', 'v1beta1', 'v1alpha1']) {
      const list = await api('GET', `/apis/admissionregistration.k8s.io/${version}/${POLICY_BINDINGS}`)
      if (list === undefined) continue
      const wanted = (list.items ?? []).map(({ spec }) => Object(spec?.['paramRef']))
      if (!wanted.some(one => one.name === this.#name && one.namespace === this.#binding.namespace)) break
      const metadata = { name: this.#name, labels: { [MANAGED_BY]: MANAGER } }
      return api('POST', this.#namespace.path('ServiceAccount'), { metadata })
    }
    return undefined
  }

  /** Reads the parameter with a dry run. The policy adds the version that it has cached, once it has any. */
  async #probe(isNew: boolean): Promise<void> {
    const { api, clock, print } = this.#ports
    const path = `${this.#namespace.path('ServiceAccount', this.#name)}?dryRun=All`
    let state: PolicyState = 'absent'
    for (let count = 0; count < CACHE_WAIT.attempts; count++) {
      if (count > 0) await new Promise<void>(resolve => clock.startTimer(CACHE_WAIT.pauseMs, resolve))
      const answer = await api('PATCH', path, []).catch(ignoreRefusal)
      this.#parameter = answer
      const cached = answer?.metadata.labels?.['konorkestra/cached']
      if (cached !== undefined) state = cached === answer?.metadata.resourceVersion ? 'active' : 'lagging'
      if (state === 'active' || (state === 'absent' && !isNew)) break
    }
    if (this.state === 'absent' && state !== 'absent')
      print(`the admission policy serves ${this.#binding.namespace}/${this.#binding.configMap}`)
    this.state = state
  }
}

/** A Role that was written for use without the policy lacks the permissions for the parameter. */
function ignoreRefusal(thrown: unknown): undefined {
  const isRefused =
    isKonorError(thrown) && (thrown.code === 'KONOR_KUBE_REFUSED' || thrown.message.includes('is forbidden'))
  if (!isRefused) throw thrown
  return undefined
}
