import { durationText } from '../../actors/domain/duration.ts'
import type { RevisionMark } from '../../actors/domain/revision-mark.ts'
import type { KubeObject } from '../engines/kubernetes/objects.ts'
import { Blame } from './blame.ts'
import { CanaryHealth } from './canary-health.ts'
import { CanaryRequests } from './canary-requests.ts'
import { CANARY_LABEL, canaryLabelOf, canaryPodOf, whyNoExtraPod } from './canary-template.ts'
import { type Binding, type CanarySettings, type Copy, refusal } from './copies.ts'
import { CopyLineage } from './copy-lineage.ts'
import { isUnschedulable, reportSkip } from './default-canary.ts'
import { NamespaceApi, type SyncPorts } from './namespace-api.ts'
import { isLive, isReady } from './pod-failures.ts'
import { scrapeWith } from './pod-scrape.ts'
import { outdatedIn, uses } from './references.ts'
import { type Blocker, isPodOf } from './workloads.ts'

/** A node may refuse each new pod at once, and a full quota refuses each request. */
const CREATE_EVERY_MS = 10_000
/** A cluster autoscaler may still add a node for a default canary. */
const SKIP_AFTER_MS = 60_000
/** The wait for the first responses gets this share of the spare time. The rolling update needs the rest. */
const ANSWERS_SHARE = 1 / 3
/** Under `follow`, a deploy may wait too. With the default `for`, the canary then ends inside Helm's timeout. */
const FOLLOWED_ANSWERS_WAIT_MS = 90_000

export interface TrialTerms {
  readonly revision: number
  readonly mark: RevisionMark
  /** The time for the acknowledgement, if a rollout waits for it. */
  readonly deadlineMs: number | undefined
}

/** The candidate's copies in one namespace. */
export interface StagedCopies {
  readonly copies: readonly Copy[]
  /** Those that exist in the cluster. */
  readonly targets: readonly Copy[]
  /** A deploy tool may still be writing an upgrade. */
  readonly isChanging?: boolean
  /** The IDs of the workloads that must not wait for a canary, each with the reason. */
  readonly untestable?: readonly (readonly [id: string, why: string])[]
  /** The held Deployments, with the template to test. `isUpgrade`: that template came with the candidate's edit. */
  readonly held?: readonly { readonly deployment: KubeObject; readonly isUpgrade: boolean }[]
}

/** The canary has passed, or was not needed. */
export interface Clearance {
  readonly notes?: readonly string[]
  readonly warnings?: readonly string[]
}

interface Watch {
  readonly uid: string | undefined
  readonly health: CanaryHealth
  requests?: CanaryRequests
}

/** Creates, judges and deletes the canary pod of one binding. */
export class Canary {
  readonly binding: Binding
  readonly settings: CanarySettings
  readonly #ports: SyncPorts
  readonly #namespace: NamespaceApi
  readonly #label: string
  readonly #deployment: string
  #watch: Watch | undefined
  #creation: { readonly name: string; readonly untilMs: number; readonly why: string } | undefined
  #sweepProblem: string | undefined
  /** Since when a trial has had no pod on a node. */
  #unplaced: { readonly terms: TrialTerms; readonly sinceMs: number } | undefined

  constructor(binding: Binding, settings: CanarySettings, ports: SyncPorts) {
    this.binding = binding
    this.settings = settings
    this.#ports = ports
    this.#namespace = new NamespaceApi(binding.namespace, ports.api)
    this.#label = canaryLabelOf(binding)
    this.#deployment = `Deployment ${binding.namespace}/${settings.deployment}`
  }

  /** Returns why the next trial would be refused, and whether it would try to count requests. */
  async preview(): Promise<{ readonly problem: string | undefined; readonly countsRequests: boolean }> {
    const [deployment] = await this.#namespace.named('Deployment', this.settings.deployment)
    const problem = this.#problemOf(deployment)
    const isRunnable =
      deployment !== undefined && problem === undefined && deployment.spec?.['replicas'] !== 0
    return { problem, countsRequests: isRunnable }
  }

  get #isDefault(): boolean {
    return this.binding.defaultCanary !== undefined
  }

  /** No user asked for a default canary, so one that cannot start must not stop a change. */
  async #refuse(why: string): Promise<Clearance> {
    if (!this.#isDefault) throw refusal(why)
    return { warnings: [await reportSkip(this.binding, this.#ports, why)] }
  }

  #problemOf(deployment: KubeObject | undefined): string | undefined {
    const { configMap, secret = '' } = this.binding
    const advice = this.#isDefault ? '' : ': change or remove canary in the binding'
    const text = (why: string): string => `no canary pod can run, because ${this.#deployment} ${why}${advice}`
    if (deployment === undefined) return text('does not exist')
    const isBound =
      uses(deployment, { kind: 'ConfigMap', original: configMap }) ||
      uses(deployment, { kind: 'Secret', original: secret })
    const why = isBound ? whyNoExtraPod(deployment) : `does not use ${configMap}`
    return why && text(why)
  }

  /** Makes one pass of a trial. Throws `KONOR_KUBE_REFUSED` if a canary that the binding names cannot run. */
  async pass(terms: TrialTerms, staged: StagedCopies): Promise<Blocker | Clearance> {
    const { revision, deadlineMs = Infinity } = terms
    const { forMs } = this.settings
    const { deployment, isUpgrade } = await this.#deploymentIn(staged)
    if (deployment?.spec?.['replicas'] === 0)
      return { warnings: [`no canary pod ran, because ${this.#deployment} has no replicas`] }
    const why = new Map(staged.untestable).get(`Deployment/${this.settings.deployment}`)
    if (why !== undefined) return { warnings: [await reportSkip(this.binding, this.#ports, why)] }
    const problem = this.#problemOf(deployment)
    if (deployment === undefined || problem !== undefined) return this.#refuse(problem ?? '')
    if (outdatedIn(deployment, staged.copies).length === 0)
      return { notes: [`${this.#deployment} needs no canary pod, because it has the values that it reads`] }
    if (forMs >= deadlineMs)
      return this.#refuse(
        `canary.for is ${durationText(forMs)}, but the policy leaves ${durationText(1_000 * Math.ceil(deadlineMs / 1_000))} for the canary and the update: shorten canary.for, or raise the policy's progressTimeout and any applyTimeout or silenceTimeout`,
      )
    // Its template may have an image that is not released yet.
    if (deployment.spec?.['paused'] === true) {
      await this.sweep()
      return { why: `the canary pod: ${this.#deployment} is paused`, isFinal: false, isExternal: true }
    }
    const wanted = canaryPodOf(deployment, staged, { label: this.#label, revision, forMs })
    const pods = await this.#namespace.selectedBy('Pod', [deployment])
    const pod = pods.find(({ metadata }) => metadata.name === wanted.metadata.name)
    // A replacement could get only the first objects of the next upgrade.
    const hasEarlier = pods.some(one => one.metadata.labels?.[CANARY_LABEL] === this.#label && isLive(one))
    if (pod === undefined && hasEarlier && staged.isChanging === true)
      return { why: 'the canary pod: its upgrade has just changed', isFinal: false, isExternal: true }
    const ready = pods.filter(one => isPodOf(deployment, one) && isLive(one) && isReady(one))
    // A pod that was drained, preempted or has expired is replaced.
    await this.sweep(pod === undefined || isLive(pod) ? wanted.metadata.name : undefined)
    const found =
      pod === undefined
        ? await this.#create(wanted)
        : this.#judge(terms, staged, { pod, deployment, ready, isUpgrade })
    const nowMs = this.#ports.clock.monotonicMs()
    if (pod !== undefined && !isUnschedulable(pod)) this.#unplaced = undefined
    else if (this.#unplaced?.terms !== terms) this.#unplaced = { terms, sinceMs: nowMs }
    if (this.#isDefault && 'why' in found && nowMs - (this.#unplaced?.sinceMs ?? nowMs) >= SKIP_AFTER_MS)
      return this.#refuse(
        `${this.#nameOf(wanted)} did not start in ${durationText(SKIP_AFTER_MS)}: ${found.why}`,
      )
    return 'why' in found ? { ...found, why: `${this.#nameOf(wanted)}: ${found.why}` } : found
  }

  async #deploymentIn({
    held = [],
  }: StagedCopies): Promise<{ deployment: KubeObject | undefined; isUpgrade: boolean }> {
    const name = this.settings.deployment
    const views = held.filter(({ deployment }) => deployment.metadata.name === name)
    const view = views.find(({ isUpgrade }) => isUpgrade) ?? views[0]
    return view ?? { deployment: (await this.#namespace.named('Deployment', name))[0], isUpgrade: false }
  }

  #nameOf({ metadata }: KubeObject): string {
    return `canary pod ${this.binding.namespace}/${metadata.name}`
  }

  async #create(pod: KubeObject): Promise<Blocker> {
    const { api, clock } = this.#ports
    const { name } = pod.metadata
    if (this.#creation?.name !== name || clock.monotonicMs() >= this.#creation.untilMs) {
      const why = await api('POST', this.#namespace.path('Pod'), pod).then(
        () => 'it is starting',
        ({ message }: Error) => `cannot create it: ${message}`,
      )
      this.#creation = { name, why, untilMs: clock.monotonicMs() + CREATE_EVERY_MS }
    }
    return { why: this.#creation.why, isFinal: false, isExternal: true }
  }

  #judge(
    { mark, deadlineMs = Infinity }: TrialTerms,
    { copies }: StagedCopies,
    seen: {
      readonly pod: KubeObject
      readonly deployment: KubeObject
      readonly ready: readonly KubeObject[]
      readonly isUpgrade: boolean
    },
  ): Blocker | Clearance {
    const { pod, deployment, ready, isUpgrade } = seen
    const { forMs } = this.settings
    const { api, clock } = this.#ports
    const { uid, deletionTimestamp } = pod.metadata
    if (deletionTimestamp)
      return { why: 'it was deleted, and will be replaced', isFinal: false, isExternal: true }
    if (this.#watch === undefined || this.#watch.uid !== uid)
      this.#watch = { uid, health: new CanaryHealth(forMs) }
    const [watch, nowMs] = [this.#watch, clock.monotonicMs()]
    const blame = new Blame(new Map(copies.map(({ original }) => [original, new CopyLineage()])))
    // An upgrade is rejected as a whole, whichever of its parts fails.
    const changed = isUpgrade ? undefined : blame.otherCause(deployment, ready, pod)
    const otherCause = ready.length === 0 ? 'no other pod is ready either' : changed
    const blocker = watch.health.judge({ ...seen, otherCause, nowMs })
    if (blocker?.isFinal === true || (blocker !== undefined && !isReady(pod))) return blocker
    const waiting =
      blocker ??
      (watch.health.upMs < forMs
        ? { why: `it must stay ready for ${durationText(forMs)}`, isFinal: false }
        : undefined)
    const passed = `${this.#nameOf(pod)} passed`
    if (mark.ignoreRequests) return waiting ?? { notes: [`${passed}: its requests were ignored`] }

    const { onRefusals } = mark
    const waitMsMax = this.binding.follow === undefined ? Infinity : FOLLOWED_ANSWERS_WAIT_MS
    const progressTimeoutMs = Math.min(ANSWERS_SHARE * (deadlineMs - forMs), waitMsMax)
    const rules = { ...this.settings, bakeMs: forMs, onRefusals, progressTimeoutMs }
    watch.requests ??= new CanaryRequests(rules, { scrape: scrapeWith(clock), api }, nowMs)
    const { verdict, text, isUnjudged = false, warnings = [] } = watch.requests.finding
    if (verdict === 'failed')
      return {
        why: `${text}. If that is intended, run konor rollout retry ${this.binding.group} --ignore-requests`,
        isFinal: true,
      }
    // A slow pod must not delay the next pass, which may bring an undo.
    void watch.requests.collect(pod, ready, nowMs)
    if (verdict !== 'passed')
      return blocker ?? { why: text, isFinal: false, isExternal: verdict === 'unknown' }
    const texts = [`${passed}: ${text}`, ...warnings]
    return waiting ?? { [isUnjudged || texts.length > 1 ? 'warnings' : 'notes']: texts }
  }

  /** Deletes the binding's canary pods, except for the one named `kept`. Never throws. */
  async sweep(kept?: string): Promise<void> {
    const { api, print } = this.#ports
    try {
      for (const pod of await this.#namespace.list(
        ['Pod'],
        `?labelSelector=${CANARY_LABEL}%3D${this.#label}`,
      )) {
        const { name, uid, deletionTimestamp } = pod.metadata
        if (name === kept || deletionTimestamp) continue
        await api('DELETE', this.#namespace.path('Pod', name), { preconditions: { uid } })
        print(`deleted ${this.#nameOf(pod)}`)
      }
      this.#sweepProblem = undefined
    } catch (thrown) {
      const problem = `cannot delete old canary pods: ${(thrown as Error).message}`
      if (problem !== this.#sweepProblem) print(problem)
      this.#sweepProblem = problem
    }
  }
}
