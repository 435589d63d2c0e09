import { setTimeout } from 'node:timers/promises'
import { type Cluster, type CommandOutput, commandFailure, type RunCommand } from './cluster.ts'
import { withNamespaceAndOwner, type Step } from './compare.ts'
import { managerOf } from './helm-adoption.ts'
import { matchRenamed } from './helm-names.ts'
import {
  flagsOf,
  isKept,
  objectsOf,
  releaseIn,
  renderUpgrade,
  type Revision,
  revisionsOf,
  revisionText,
  rewrite,
  keepOtherObjects,
  storedObjects,
  unlock,
} from './helm-release.ts'
import { addressOf, failure, idOf, type KubeObject, listText, refOf, secretsIn } from './objects.ts'
import type { AwaitedObject, Wait } from './readiness.ts'
import { POLL_MS_MAX, POLL_MS_MIN, type ApplyProgress } from './apply-progress.ts'
import { type HelmWork, STALE, stepsOf, type SavedApply } from './saved-apply.ts'

/** The parts of the generic apply that `HelmApply` depends on. */
export interface ApplyContext {
  readonly work: SavedApply
  readonly run: RunCommand
  readonly cluster: Cluster
  readonly waiting: ApplyProgress
  apply(object: KubeObject): Promise<void>
  remove(steps: readonly Step[]): Promise<void>
  waits(): Promise<readonly Wait[]>
  /** Replaces the awaited objects, and records them in the state. */
  expect(awaited: readonly AwaitedObject[]): Promise<void>
}

/** The Helm-specific part of an apply. */
export class HelmApply {
  readonly #helm: HelmWork
  readonly #host: ApplyContext
  readonly #work: SavedApply
  readonly #run: RunCommand
  readonly #cluster: Cluster
  readonly #waiting: ApplyProgress

  constructor(helm: HelmWork, host: ApplyContext) {
    this.#helm = helm
    this.#host = host
    this.#work = host.work
    this.#run = host.run
    this.#cluster = host.cluster
    this.#waiting = host.waiting
  }

  /** Throws if the release or the resource policies changed since the plan. Returns the newest revision. */
  async refuseStale(): Promise<Revision | undefined> {
    const { release, seen, adoption, first, kept = [], unprotected = [] } = this.#helm
    const { home } = this.#work.owner
    const revisions = await revisionsOf(this.#cluster, release, home)
    if (revisionText(revisions[0]) !== seen || (adoption && managerOf(revisions) !== adoption.manager))
      throw failure({ address: `release/${release}`, summary: STALE })
    const keptIds = new Set(kept.map(idOf))
    for (const live of (await this.#cluster.get([...kept, ...unprotected])).values())
      if (isKept(live, first === 'uninstall') !== keptIds.has(idOf(live)))
        throw failure({
          address: addressOf(live, home),
          summary: STALE,
          detail: 'Its resource policy has changed',
        })
    return revisions[0]
  }

  /** Labels the release as owned by this deployment if the plan adopts it. This creates no new revision. */
  async adopt(newest: Revision | undefined): Promise<void> {
    const { release, adoption } = this.#helm
    if (adoption === undefined || newest === undefined) return
    this.#waiting.log(`adopt release/${release}`)
    await rewrite(this.#cluster, newest, adoption.labels)
  }

  async run(): Promise<void> {
    const { file, release, first, upgrade } = this.#helm
    const { owner } = this.#work
    const [newest] = await revisionsOf(this.#cluster, release, owner.home)
    if (first === 'unlock' && newest !== undefined) {
      this.#waiting.log(`mark revision ${newest.number} of release/${release} as failed`)
      await unlock(this.#cluster, newest)
    }
    if (first === 'uninstall' && newest !== undefined) await this.#uninstall(newest)
    if (upgrade === null) return
    if (first === 'uninstall') await this.#host.remove(stepsOf(this.#work, 'replace'))
    // Helm renders the chart again, and a chart that queries the cluster may now produce different objects.
    await this.#matchPlan(
      await withNamespaceAndOwner(
        this.#cluster,
        owner,
        objectsOf(await renderUpgrade(this.#run, file, upgrade)),
      ),
    )
    if (first !== 'uninstall') await this.#host.remove(stepsOf(this.#work, 'replace'))
    const { wait } = await flagsOf(this.#run, file)
    // Helm fails if a Job is deleted while it waits. The apply waits for such Jobs itself.
    const jobs = this.#work.awaited.some(({ expires }) => expires) ? [] : ['--wait-for-jobs']
    this.#waiting.log(`helm upgrade --install ${release}`)
    const running = this.#run(file, [...upgrade, ...wait, ...jobs, this.#timeLeft()])
    await this.#watch(running, first === 'uninstall' ? 1 : (newest?.number ?? 0) + 1)
  }

  async #uninstall(newest: Revision): Promise<void> {
    const { file, release } = this.#helm
    const { owner } = this.#work
    const idsToDelete = [...stepsOf(this.#work, 'destroy'), ...stepsOf(this.#work, 'replace')].map(
      ({ object }) => idOf(object),
    )
    await keepOtherObjects(this.#cluster, owner, newest, new Set(idsToDelete))
    this.#waiting.log(`helm uninstall ${release}`)
    const flags = [`--namespace=${owner.home}`, '--cascade=foreground', this.#timeLeft()]
    const ran = await this.#run(file, ['uninstall', release, ...flags])
    if (ran.code !== 0) throw commandFailure('helm uninstall', ran, `release/${release}`)
  }

  /**
   * Returns the awaited objects under their names in this rendering. Throws if the rendered objects differ from the
   * plan.
   */
  async #matchPlan(objects: readonly KubeObject[]): Promise<readonly AwaitedObject[]> {
    const { awaited } = this.#work
    const planned = awaited.map(({ object }) => object)
    const { names, unmatched } = matchRenamed(
      planned,
      stepsOf(this.#work, 'add').map(({ object }) => object),
      objects,
    )
    if (unmatched.length > 0) {
      const detail = `The chart now renders these objects differently: ${listText(unmatched.map(one => addressOf(one, this.#work.owner.home)))}`
      throw failure({ address: `release/${this.#helm.release}`, summary: STALE, detail })
    }
    return awaited.map(one => ({ ...one, object: refOf(names.get(idOf(one.object)) ?? one.object) }))
  }

  /**
   * Polls the cluster for progress, because Helm does not report what it waits for. Helm's notes may contain passwords
   * and are not printed.
   */
  async #watch(running: Promise<CommandOutput>, number: number): Promise<void> {
    let made: Revision | undefined
    const followRevision = async (): Promise<void> => {
      if (made !== undefined) return
      const revisions = await revisionsOf(this.#cluster, this.#helm.release, this.#work.owner.home)
      const revision = revisions.find(one => one.number === number)
      if (revision === undefined) return
      const objects = await storedObjects(this.#cluster, this.#work.owner, revision)
      this.#waiting.secrets.add(secretsIn(objects))
      await this.#host.expect(await this.#matchPlan(objects))
      made = revision
    }
    // A failed Job may be deleted before Helm exits.
    const failedJobs = new Map<string, string>()
    const waits = async (): Promise<readonly Wait[]> => {
      const all = await followRevision()
        .then(() => this.#host.waits())
        .catch(() => [])
      for (const { address, why, isFinal } of all)
        if (isFinal && address.startsWith('Job/')) failedJobs.set(address, why)
      return all
    }
    let ran: CommandOutput | undefined
    for (let pauseMs = 5 * POLL_MS_MIN; ran === undefined; pauseMs = Math.min(2 * pauseMs, POLL_MS_MAX)) {
      ran = await Promise.race([running, setTimeout(pauseMs, undefined, { ref: false })])
      if (ran === undefined) this.#waiting.reportWaits(await waits())
    }
    if (ran.code !== 0) {
      const reasons = (await waits()).filter(({ isAbsent }) => isAbsent !== true)
      const { diagnostics } = commandFailure('helm upgrade', ran, `release/${this.#helm.release}`)
      throw failure(...diagnostics, ...reasons.map(({ address, why }) => ({ address, summary: why })))
    }
    await followRevision()
    if (failedJobs.size > 0)
      throw failure(...[...failedJobs].map(([address, summary]) => ({ address, summary })))
    if (made !== undefined) await this.#overwriteForced(made)
  }

  /** Client-side Helm patches a custom resource only where the chart changed, so a manual change would stay. */
  async #overwriteForced(revision: Revision): Promise<void> {
    const { contested = [], owner } = this.#work
    const forced = new Set(contested.filter(one => one.forced.length > 0).map(({ object }) => idOf(object)))
    if (forced.size === 0 || releaseIn(revision).apply_method === 'ssa') return
    for (const object of await storedObjects(this.#cluster, owner, revision))
      if (forced.has(idOf(object))) await this.#host.apply(object)
  }

  #timeLeft(): string {
    return `--timeout=${Math.max(1, Math.ceil(this.#waiting.leftMs() / 1_000))}s`
  }
}
