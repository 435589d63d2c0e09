import type { CanaryState } from '../../actors/domain/report.ts'
import { type KubeObject, listText } from '../engines/kubernetes/objects.ts'
import { BindingSync, blockerFrom, type Delivery } from './binding-sync.ts'
import { Canary, type Clearance, type StagedCopies, type TrialTerms } from './canary.ts'
import { hasCanary } from './canary-template.ts'
import type { Binding } from './copies.ts'
import type { SyncPorts } from './namespace-api.ts'
import { type Blocker, worstBlocker } from './workloads.ts'

const NO_CANARY = 'no canary pod: all pods change in one rolling update, and no requests are counted'
const UNTESTED = 'these workloads change without a canary pod, and their requests are not counted'
const NO_TRIAL =
  'no canary pod runs for this revision: that needs an ordinary change, and a policy with a bake'

/** The progress of one activation through a group's canaries. */
export interface Trial extends TrialTerms {
  readonly cleared: Map<Canary, Clearance>
  /** The workloads that it has updated without a canary. */
  readonly untested: Set<string>
  rejection?: Blocker
}

export interface CanarySummary {
  readonly notes: readonly string[]
  readonly warnings: readonly string[]
  readonly state: CanaryState | undefined
}

/** The canaries of one group. None of its bindings gets a trial's values before all of them have passed. */
export class GroupCanaries {
  readonly #bindings: readonly Binding[]
  readonly #ports: SyncPorts
  /** Also has those that are no longer chosen, because their pods may remain. */
  readonly #known = new Map<Binding, Canary>()
  /** A canary pod gets the copies of every binding in its namespace. */
  readonly #stagers: ReadonlyMap<Binding, BindingSync>
  #previews: readonly Awaited<ReturnType<Canary['preview']>>[] = []

  /** @param ports Its `api` must not cache, because a pass reads what it has written. */
  constructor(bindings: readonly Binding[], ports: SyncPorts) {
    this.#bindings = bindings
    this.#ports = ports
    const quiet = { ...ports, print: (): void => undefined }
    this.#stagers = new Map(bindings.map(one => [one, new BindingSync(one, quiet)]))
  }

  /** A default canary can change between two passes. */
  get #canaries(): readonly Canary[] {
    return this.#bindings.flatMap(one => {
      if (one.canary === undefined) return []
      const known = this.#known.get(one)
      const canary = known?.settings === one.canary ? known : new Canary(one, one.canary, this.#ports)
      this.#known.set(one, canary)
      return [canary]
    })
  }

  /** Whether the workloads must keep their values. Other nodes can commit a revision before its canaries end. */
  holds(trial: Trial, committedRevision: number | undefined): boolean {
    const isOpen = trial.revision !== committedRevision && trial.cleared.size < this.#canaries.length
    return isOpen || trial.rejection !== undefined
  }

  /** Returns undefined once every canary has passed. Never throws. */
  async pass(trial: Trial, delivery: Delivery): Promise<Blocker | undefined> {
    const blocker = trial.rejection ?? (await this.#pass(trial, delivery).catch(blockerFrom))
    if (blocker?.isFinal === true) trial.rejection = blocker
    const ended = this.#canaries.filter(one => trial.rejection !== undefined || trial.cleared.has(one))
    await Promise.all(ended.map(one => one.sweep()))
    return blocker
  }

  async #pass(trial: Trial, delivery: Delivery): Promise<Blocker | undefined> {
    const staged = new Map<string, StagedCopies>()
    for (const [{ namespace }, sync] of this.#stagers) {
      if (!this.#canaries.some(({ binding }) => binding.namespace === namespace)) continue
      const {
        copies = [],
        targets = [],
        held = [],
        untestable = [],
        isChanging,
      } = staged.get(namespace) ?? {}
      const own = await sync.stage(delivery)
      staged.set(namespace, {
        copies: [...copies, ...own.copies],
        targets: [...targets, ...own.targets],
        held: [...held, ...(own.held ?? [])],
        isChanging: isChanging === true || own.isChanging === true,
        untestable: [...untestable, ...(own.untestable ?? [])],
      })
    }
    const passes = this.#canaries.map(async canary => {
      const copies = staged.get(canary.binding.namespace)
      if (copies === undefined || trial.cleared.has(canary)) return []
      const found = await canary.pass(trial, copies).catch(blockerFrom)
      if ('why' in found) return [found]
      trial.cleared.set(canary, found)
      return []
    })
    return worstBlocker((await Promise.all(passes)).flat())
  }

  /** Records the workloads that a trial updates. */
  recordUpdates(trial: Trial, workloads: readonly KubeObject[]): void {
    for (const one of workloads)
      if (!this.#canaries.some(({ binding }) => hasCanary(binding, one)))
        trial.untested.add(`${one.kind} ${one.metadata.namespace}/${one.metadata.name}`)
  }

  /** Deletes every canary pod. Never throws. */
  async sweep(): Promise<void> {
    await Promise.all([...new Set([...this.#canaries, ...this.#known.values()])].map(one => one.sweep()))
  }

  /** Reads the Deployments for `summaryOf`. The bindings' own passes report a failure of the API. */
  async refresh(): Promise<void> {
    this.#previews = await Promise.all(this.#canaries.map(one => one.preview())).catch(() => this.#previews)
  }

  summaryOf(trial: Trial | undefined, isCandidate: boolean): CanarySummary {
    // A policy with a bake suggests a protection that the cluster lacks, so the writer gets a warning.
    if (this.#canaries.length === 0)
      return { notes: trial ? [] : [NO_CANARY], warnings: trial ? [NO_CANARY] : [], state: undefined }
    const cleared = [...(trial?.cleared.values() ?? [])]
    const untested = [...(trial?.untested ?? [])]
    const isReady = this.#previews.length > 0 && this.#previews.every(one => one.countsRequests)
    return {
      notes: trial === undefined && isCandidate ? [NO_TRIAL] : cleared.flatMap(({ notes = [] }) => notes),
      warnings: [
        ...this.#previews.flatMap(({ problem }) => problem ?? []),
        ...(untested.length > 0 && isCandidate ? [`${UNTESTED}: ${listText(untested)}`] : []),
        ...cleared.flatMap(({ warnings = [] }) => warnings),
      ],
      state: isReady ? 'ready' : undefined,
    }
  }
}
