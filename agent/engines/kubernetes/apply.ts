import type { ApplyLine } from './cluster-engine.ts'
import { Cluster, MANAGED_FIELDS, commandFailure, type RunCommand } from './cluster.ts'
import { conflictsOf, refuseForeign, type Step } from './compare.ts'
import { makeClaimsOutliveResources } from './composites.ts'
import {
  blockingConflicts,
  claimSharedFields,
  type ContestedObject,
  releaseFields,
} from './field-managers.ts'
import { HelmApply } from './helm-apply.ts'
import { addressOf, failure, idOf, type KubeObject, refOf } from './objects.ts'
import { digestsOf } from './outputs.ts'
import { type AwaitedObject, deletionWait, notReadyReason, type Wait } from './readiness.ts'
import { type Conflict, conflictsIn, conflictsText } from './api-errors.ts'
import { expansionPatch } from './volume-claims.ts'
import { ApplyProgress } from './apply-progress.ts'
import {
  type HelmWork,
  inspectCluster,
  readState,
  STALE,
  stepsOf,
  type SavedApply,
  writeState,
} from './saved-apply.ts'

/** The time for Crossplane to run a composition again after the status of a composed resource has changed. */
const RECOMPOSE_MS = 5_000

/** Fields of an object that the apply takes from other field managers. */
interface Takeover {
  readonly object: KubeObject
  readonly fields: readonly string[]
}

/** Executes exactly one saved plan. It is crash-safe: the next plan can detect any partial progress. */
export class ApplyRun {
  readonly #work: SavedApply
  readonly #run: RunCommand
  readonly #cluster: Cluster
  readonly #waiting: ApplyProgress
  /** As in the plan, but with the actual names of objects whose names Helm generates. */
  #awaited: readonly AwaitedObject[]
  /** The digests of the outputs at the last poll. */
  #outputs: Readonly<Record<string, string>> = {}

  constructor(work: SavedApply, run: RunCommand, stop: AbortSignal, print: (line: ApplyLine) => void) {
    this.#work = work
    this.#run = run
    this.#awaited = work.awaited
    this.#cluster = new Cluster(work.kubectl, run)
    this.#waiting = new ApplyProgress(work.timeoutMs, stop, print)
  }

  /** Returns false on failure. */
  run(): Promise<boolean> {
    return this.#waiting.reported(() => this.#execute())
  }

  async #execute(): Promise<void> {
    const work = this.#work
    const { steps, helm, record } = work
    const release = helm && this.#helmApply(helm)
    // The adoption flag applies to one operation only. Without this entry, a retry would install a second release.
    if (helm?.adoption !== undefined && (await readState(work.stateFile)).objects.length === 0)
      await writeState(work, { ...record, objects: [], isAdopting: true })
    const newest = await release?.refuseStale()
    await this.#refuseStale()
    const takeovers = await this.#refuseConflicts()
    await release?.adopt(newest)
    await this.#recordObjects()
    if (work.isNamespaceNew) await this.#makeNamespace()
    await this.#takeFields(takeovers)
    await this.#expandClaims()
    if (helm === undefined || (helm.first === 'nothing' && helm.upgrade === null))
      for (const step of steps.filter(one => one.action !== 'destroy')) await this.#applyStep(step)
    else await release?.run()
    await this.#claimFields()
    // Wait until replacements are ready before deleting the old objects.
    await this.#waiting.until(() => this.#pendingWaits())
    await this.#awaitRecomposition()
    await this.#remove(stepsOf(work, 'destroy'))
    await writeState(work, { ...record, objects: this.#objects(), outputs: this.#outputs })
  }

  /**
   * An updated composite stays Ready, and gets new connection details only after its resources report them. No status
   * shows that step. A later change of the outputs is drift.
   */
  async #awaitRecomposition(): Promise<void> {
    const { awaited, sources, steps } = this.#work
    const isNew = steps.some(({ action }) => action === 'add' || action === 'replace')
    if (isNew || sources.length === 0 || !awaited.some(({ isComposite }) => isComposite)) return
    this.#waiting.log('waiting for Crossplane to update the outputs')
    await this.#waiting.pause(RECOMPOSE_MS)
    await this.#waiting.until(() => this.#pendingWaits())
  }

  #helmApply(helm: HelmWork): HelmApply {
    return new HelmApply(helm, {
      work: this.#work,
      run: this.#run,
      cluster: this.#cluster,
      waiting: this.#waiting,
      apply: object => this.#apply(object),
      remove: steps => this.#remove(steps),
      waits: () => this.#pendingWaits(),
      expect: awaited => {
        this.#awaited = awaited
        return this.#recordObjects()
      },
    })
  }

  /** Records the objects that the apply may create, before it creates them (write-ahead). */
  async #recordObjects(): Promise<void> {
    const { isAdopting: _isAdopting, ...state } = await readState(this.#work.stateFile)
    const { record, steps, awaited } = this.#work
    const started = new Set(
      steps.filter(({ action }) => action !== 'change').map(({ object }) => idOf(object)),
    )
    const untouched = new Set(awaited.map(({ object }) => idOf(object)).filter(id => !started.has(id)))
    const jobs = this.#awaited.filter(
      ({ object, expires }) => expires === true && !untouched.has(idOf(object)),
    )
    await writeState(this.#work, {
      ...state,
      ...(record?.release !== undefined && { release: record.release }),
      objects: [...state.objects, ...this.#objects()],
      unfinishedJobs: [
        ...new Set([...(state.unfinishedJobs ?? []), ...jobs.map(({ object }) => idOf(object))]),
      ],
    })
  }

  /** A plan may have awaited approval for days. */
  async #refuseStale(): Promise<void> {
    const { steps, owner } = this.#work
    const live = await this.#cluster.get(steps.map(({ object }) => object))
    refuseForeign(owner, live.values())
    for (const { object, action, uid } of steps) {
      const now = live.get(idOf(object))?.metadata.uid
      if (now !== uid && (now !== undefined || action === 'change'))
        throw failure({ address: this.#address(object), summary: STALE })
    }
  }

  /** Fails on a conflict before anything has changed. Returns the fields that the plan may take from other managers. */
  async #refuseConflicts(): Promise<readonly Takeover[]> {
    const { steps, owner } = this.#work
    // A plan that an older version saved has no `contested`.
    const contested: readonly ContestedObject[] =
      this.#work.contested ??
      steps.filter(one => 'hasConflicts' in one).map(({ object }) => ({ object, forced: [] }))
    const takeovers: Takeover[] = []
    for (const one of contested) {
      const conflicts = conflictsOf(owner, await this.#cluster.dryRun([one.object], owner.manager))
      this.#failOn(one.object, await blockingConflicts(this.#cluster, owner, one, conflicts))
      takeovers.push({ object: one.object, fields: conflicts.flatMap(({ fields }) => fields) })
    }
    return takeovers
  }

  #failOn(object: KubeObject, conflicts: readonly Conflict[]): void {
    if (conflicts.length === 0) return
    const summary = `conflict: ${conflictsText(conflicts)}`
    const detail =
      'To keep that value, deploy it. To overwrite it, run konor deploy again with --force-conflicts'
    throw failure({ address: this.#address(object), summary, detail })
  }

  async #takeFields(takeovers: readonly Takeover[]): Promise<void> {
    for (const { object, fields } of takeovers)
      for (const live of (await this.#cluster.get([object], [MANAGED_FIELDS])).values())
        await releaseFields(this.#cluster, this.#work.owner, live, fields)
  }

  /** No value changes here, so a failure does not fail the apply. The next apply tries again. */
  async #claimFields(): Promise<void> {
    const { owner, reapplied = [] } = this.#work
    if (reapplied.length > 0) await this.#cluster.apply(reapplied, owner.manager)
    try {
      for (const live of (await this.#cluster.get(this.#objects(), [MANAGED_FIELDS])).values())
        await claimSharedFields(this.#cluster, owner, live)
    } catch (thrown) {
      this.#waiting.log(
        `warning: fields stay shared with another field manager: ${(thrown as Error).message}`,
      )
    }
  }

  async #expandClaims(): Promise<void> {
    for (const expansion of this.#work.expansions ?? []) {
      const address = this.#address(expansion.claim)
      this.#waiting.log(`expand ${address} to ${expansion.storage}`)
      const ran = await this.#cluster.patch(expansion.claim, expansionPatch(expansion))
      if (ran.code !== 0) throw commandFailure('kubectl patch', ran, address)
    }
  }

  /** Deployments share the namespace, so another one may have just created it, and none deletes it. */
  async #makeNamespace(): Promise<void> {
    const { home } = this.#work.owner
    this.#waiting.log(`add Namespace/${home}`)
    const ran = await this.#cluster.exec(['create', 'namespace', home])
    if (ran.code !== 0 && !ran.stderr.includes('(AlreadyExists)')) throw commandFailure('kubectl create', ran)
  }

  async #applyStep(step: Step): Promise<void> {
    const { action, object } = step
    const address = this.#address(object)
    if (action === 'replace') await this.#remove([step])
    this.#waiting.log(`${action === 'change' ? 'change' : 'add'} ${address}`)
    await this.#apply(object)
    if (object.kind !== 'CustomResourceDefinition') return
    await this.#waiting.until(async () => {
      const wait = notReadyReason((await this.#cluster.get([object])).get(idOf(object)) ?? refOf(object), [])
      return wait === undefined ? [] : [{ address, ...wait }]
    })
    this.#cluster.forgetKinds()
  }

  async #apply(object: KubeObject): Promise<void> {
    const { owner } = this.#work
    let ran = await this.#cluster.apply([object], owner.manager)
    this.#failOn(object, conflictsOf(owner, ran))
    // The server treats Helm's client-side updates as a different manager, although the name is the same.
    if (conflictsIn(ran.stderr).length > 0) ran = await this.#cluster.apply([object], owner.manager, true)
    if (ran.code !== 0) throw commandFailure('kubectl apply', ran, this.#address(object))
  }

  /** Uses foreground deletion, so an object disappears only after its dependents. */
  async #remove(steps: readonly Step[]): Promise<void> {
    const remainingObjects = async (): Promise<readonly KubeObject[]> => {
      const live = await this.#cluster.get(steps.map(({ object }) => object))
      return [...live.values()].filter(one => steps.some(({ uid }) => uid === one.metadata.uid))
    }
    for (const { object } of steps) this.#waiting.log(`destroy ${this.#address(object)}`)
    const remaining = await remainingObjects()
    if (remaining.length === 0) return
    await makeClaimsOutliveResources(this.#cluster, remaining)
    const orphaning = new Set(steps.filter(one => one.keepsDependents).map(({ uid }) => uid))
    for (const cascade of ['orphan', 'foreground']) {
      const some = remaining.filter(one => orphaning.has(one.metadata.uid) === (cascade === 'orphan'))
      const args = ['delete', `--cascade=${cascade}`, '--wait=false', '--ignore-not-found']
      if (some.length > 0) await this.#cluster.execOrThrow(args, some.map(refOf))
    }
    await this.#waiting.until(async () => {
      const waits = []
      for (const one of await remainingObjects())
        waits.push(await deletionWait(this.#cluster, one, this.#work.owner.home))
      return waits
    })
  }

  async #pendingWaits(): Promise<readonly Wait[]> {
    const { waits, secrets, outputs } = await inspectCluster(this.#cluster, {
      ...this.#work,
      awaited: this.#awaited,
    })
    this.#waiting.secrets.add(secrets)
    this.#outputs = digestsOf(outputs)
    return waits
  }

  #objects(): readonly KubeObject[] {
    return this.#awaited.map(({ object }) => object)
  }

  #address(object: KubeObject): string {
    return addressOf(object, this.#work.owner.home)
  }
}
