import { randomInt } from 'node:crypto'
import { setTimeout } from 'node:timers/promises'
import type { Delivery } from '../../../actors/domain/delivery.ts'
import type { Diagnostic } from '../../../actors/domain/engine-plan.ts'
import { type Author, type FolderSnapshot } from '../../../runtime/lib/git/branch-folder.ts'
import { isOutage } from '../../../runtime/lib/git/remote-failure.ts'
import { EngineFailure } from '../engine.ts'
import type { ApplyProcess } from '../kubernetes/apply-process.ts'
import { Cluster } from '../kubernetes/cluster.ts'
import { owns, refuseForeign } from '../kubernetes/compare.ts'
import { addressOf, failure } from '../kubernetes/objects.ts'
import type { Wait } from '../kubernetes/readiness.ts'
import { ApplyProgress } from '../kubernetes/apply-progress.ts'
import { inspectCluster } from '../kubernetes/saved-apply.ts'
import {
  type Application,
  deletionText,
  isBlockedByWindow,
  isRefreshPending,
  reportsOutage,
  resourcesText,
  observedStatusOf,
  stepOf,
  unfinishedSync,
  whyUnsynced,
} from './application.ts'
import { Argo } from './argo.ts'
import { MERGE_EXIT_CODE, propose, type PushOptions, withdraw } from './proposal.ts'
import { readPermitted } from './preflight.ts'
import {
  type ArgoWork,
  recordObserved,
  readJson,
  shortCommit,
  type DeliveryState,
  type SavedDelivery,
  writeJson,
  branchOf,
  textsToWrite,
} from './saved-delivery.ts'

/**
 * How long a failed or stopped delivery waits for its sync to end. The runner kills a stopped delivery after a minute.
 */
const STOPPING_MS = 20_000
const DIFFERENCE_HELP =
  'The sync succeeded, so check for an unknown field or a controller that changes the object'

export interface DeliverContext extends Omit<ApplyProcess, 'saved'> {
  readonly author: Author
}

/** Each failed attempt lost to another push, so forty concurrent deployments all succeed. */
const PUSHES_MAX = 40
/** A push may also fail on the lock of another push that is still in progress. */
const PUSHES_ON_ONE_HEAD_MAX = 2
const PAUSE_MS_MAX = 500

/** Executes exactly one saved delivery. It is crash-safe: the next plan can detect any partial progress. */
export class DeliveryRun {
  readonly #work: SavedDelivery
  readonly #context: DeliverContext
  readonly #cluster: Cluster
  readonly #waiting: ApplyProgress
  #commit: string | undefined
  /** A failed Job expires too, which makes the Application healthy again. */
  #wasDegraded = false
  #needsMerge = false

  constructor(work: SavedDelivery, context: DeliverContext) {
    this.#work = work
    this.#context = context
    this.#cluster = new Cluster(work.kubectl, context.runUntil(context.stop))
    this.#waiting = new ApplyProgress(work.timeoutMs, context.stop, context.print)
  }

  /** Returns the exit code. */
  async run(): Promise<number> {
    const isSuccess = await this.#waiting.reported(async () => {
      try {
        await this.#execute()
      } catch (thrown) {
        // A sync that outlived its operation would change the cluster later, even during a freeze.
        const ended = await this.#stopSync()
        throw thrown instanceof EngineFailure ? failure(...thrown.diagnostics, ...ended) : thrown
      }
    })
    if (!isSuccess) return 1
    return this.#needsMerge ? MERGE_EXIT_CODE : 0
  }

  async #execute(): Promise<void> {
    const { conflicts, isDestroy, argo, owner, stateFile, home, noted, proposalBranch } = this.#work
    if (conflicts.length > 0) throw failure(...conflicts)
    // The plan may have awaited approval for days.
    refuseForeign(owner, (await readPermitted(this.#cluster, argo?.claimed ?? [])).found)
    const before = await readJson<DeliveryState>(stateFile)
    this.#commit = before?.commit
    const application = argo && new Argo(this.#cluster, owner, argo)
    this.#needsMerge = proposalBranch !== undefined && (await this.#propose(proposalBranch, before))
    if (this.#needsMerge) return
    // Argo CD may need the files to delete the objects. After a merged removal, its pinned commit still has them.
    if (isDestroy && application) await this.#remove(application)
    await this.#push(before)
    const commit = this.#commit
    if (!isDestroy && application && commit !== undefined) await this.#follow(application, argo, commit)
    await this.#waiting.until(async () => {
      const { waits, secrets } = await inspectCluster(this.#cluster, this.#work)
      this.#waiting.secrets.add(secrets)
      return waits
    })
    const retained = Object.entries(noted).filter(([, { ids }]) => ids[0] !== null)
    await writeJson(stateFile, { home, commit, files: Object.fromEntries(retained) } satisfies DeliveryState)
  }

  /** Pushes the files that the source's branch lacks to `name`. Returns false if it lacks none. */
  async #propose(name: string, before: DeliveryState | undefined): Promise<boolean> {
    const { stateFile, home } = this.#work
    const state = { ...before, home, files: this.#filesInDoubt(before) }
    const record = (proposal: DeliveryState['proposal']) =>
      writeJson(stateFile, { ...state, proposal } satisfies DeliveryState)
    const proposal = await propose(this.#work, name, before?.proposal, { ...this.#pushOptions(), record })
    if (proposal === undefined) return false
    const seen = await readJson<Delivery>(this.#work.seenFile)
    await recordObserved(this.#work, this.#commit, seen?.argocd, proposal)
    return true
  }

  #filesInDoubt(before: DeliveryState | undefined): DeliveryState['files'] {
    const both = Object.entries(this.#work.noted).map(([name, file]) => {
      const ids = [...new Set([...(before?.files[name]?.ids ?? [null]), ...file.ids])]
      return [name, { ...file, ids }] as const
    })
    return Object.fromEntries(both)
  }

  #pushOptions(): PushOptions {
    return { ...this.#context, log: text => this.#waiting.log(text) }
  }

  async #push(before: DeliveryState | undefined): Promise<void> {
    const { stateFile, home, noted, files, commit, argo } = this.#work
    if (before?.proposal) await withdraw(this.#work, before.proposal, this.#pushOptions())
    const progress =
      argo?.isSyncNeeded === true || before?.isUnfinished ? ({ isUnfinished: true } as const) : {}
    if (commit === undefined && Object.keys(files).length > 0) {
      await writeJson(stateFile, {
        home,
        commit: before?.commit,
        files: this.#filesInDoubt(before),
        ...progress,
      } satisfies DeliveryState)
      this.#commit = await pushFiles(this.#work, this.#pushOptions())
    } else this.#commit = commit ?? this.#commit
    await writeJson(stateFile, {
      home,
      commit: this.#commit,
      files: noted,
      ...progress,
    } satisfies DeliveryState)
    if (this.#commit !== before?.commit || this.#work.isDestroy || before?.proposal)
      await recordObserved(this.#work, this.#commit)
  }

  async #follow(
    argo: Argo,
    { isSyncNeeded, isForced, foreignFields = [] }: ArgoWork,
    commit: string,
  ): Promise<void> {
    const gone = { why: 'it was deleted outside Konorkestra', isFinal: true }
    if (isSyncNeeded) {
      await this.#until(argo, live =>
        live?.metadata.deletionTimestamp ? whyUnsynced(live, commit) : undefined,
      )
      await argo.removeFields(foreignFields)
      await argo.pinToCommit(commit, isForced)
      await this.#until(argo, async live => (live ? this.#startSync(argo, live, commit) : gone))
      await this.#until(argo, live => (live?.operation ? whyUnsynced(live, commit) : undefined))
      // The current health status may predate the sync.
      await argo.refresh(Date.now())
    }
    await this.#until(argo, live => (live ? this.#whyUnready(live, commit) : gone))
    this.#waiting.log(`${argo.address} is Synced at ${shortCommit(commit)} and ready`)
  }

  #whyUnready(live: Application, commit: string): WaitReason {
    const { expiredJobs = [], status } = live
    if (isRefreshPending(live))
      return unfinishedSync(live, commit) ?? { why: 'Argo CD has not refreshed it yet' }
    if (this.#wasDegraded && expiredJobs.length > 0)
      return {
        why: `it was Degraded, and ${resourcesText(expiredJobs)} expired and may have failed`,
        isFinal: true,
      }
    this.#wasDegraded =
      status?.health?.status === 'Degraded' &&
      (this.#work.argo?.health?.expiringJobs ?? []).length > expiredJobs.length
    const wait = whyUnsynced(live, commit)
    // The health `Missing` of an expired Job hides that of a workload which is still progressing.
    if (wait === undefined && live.hasUnknownHealth === true)
      return {
        why: `${resourcesText(expiredJobs)} expired, and the runner cannot read the health of the other objects. Raise its ttlSecondsAfterFinished`,
      }
    return wait?.hasDifference === true ? { why: `${wait.why}. ${DIFFERENCE_HELP}` } : wait
  }

  /**
   * A sync from this same job predates a kill and may continue. Any other sync is terminated, because it may be stuck
   * forever.
   */
  async #startSync(argo: Argo, live: Application, commit: string) {
    const step = this.#step()
    const { operation, message = '' } = live.status?.operationState ?? {}
    // A sync that an outage ended must start again. If the host hung, the runner has terminated it.
    const wasCutShort = reportsOutage(message) || /operation terminated/i.test(message)
    if (stepOf(live.operation ?? (wasCutShort ? undefined : operation)) === step) return undefined
    if (live.operation !== undefined) {
      await argo.terminate(live)
      const blocked = isBlockedByWindow(live) ? ', and a sync window blocks it' : ''
      return { why: `an earlier sync is terminating${blocked}` }
    }
    return (await argo.sync(live, commit, step)) ? undefined : { why: 'it has just changed' }
  }

  async #remove(argo: Argo): Promise<void> {
    const { noted, owner, home } = this.#work
    await this.#until(argo, async live => {
      if (live === undefined) return undefined
      await argo.terminate(live)
      if (live.metadata.deletionTimestamp === undefined) await argo.delete(live)
      else await argo.releaseUnaccepted(live)
      return { why: deletionText(live) }
    })
    if (home.destination !== '') return
    // A user may have deleted only the Application. A runner that cannot read the objects trusts Argo CD.
    const objects = Object.values(noted).flatMap(({ object, isKept }) => (isKept === true ? [] : [object]))
    await this.#waiting.until(async () => {
      const { found } = await readPermitted(this.#cluster, objects)
      const why = 'it still exists, but its Application was deleted: delete it manually'
      return found.flatMap(one => (owns(owner, one) ? { address: addressOf(one, owner.home), why } : []))
    })
  }

  /**
   * Terminates this operation's sync and returns the outcome. Uses its own signal, because the operation's may have
   * aborted.
   */
  async #stopSync(): Promise<readonly Diagnostic[]> {
    const { argo: planned, owner, kubectl, isDestroy } = this.#work
    if (planned === undefined || isDestroy) return []
    const late = AbortSignal.timeout(STOPPING_MS)
    const argo = new Argo(new Cluster(kubectl, this.#context.runUntil(late)), owner, planned)
    const waiting = new ApplyProgress(STOPPING_MS, late, this.#context.print)
    let summary: string | undefined
    const ended = async (live: Application | undefined): Promise<WaitReason> => {
      if (live === undefined || stepOf(live.operation) !== this.#step()) return undefined
      const isBlocked = isBlockedByWindow(live)
      summary = isBlocked
        ? 'its sync was cancelled and will not run when the sync window opens. Retry the deployment while the window is open'
        : 'its sync was cancelled'
      // In a closed window, the controller stays in this phase and applies nothing more afterwards.
      const hasApplied = (live.status?.operationState?.syncResult?.resources ?? []).length > 0
      if (isBlocked && hasApplied && live.status?.operationState?.phase === 'Terminating') return undefined
      await argo.terminate(live)
      return { why: 'its sync is terminating' }
    }
    await this.#until(argo, ended, waiting).catch(() => {
      summary = 'its sync could not be cancelled, and may still run'
      waiting.log(`the sync of ${argo.address} may still run`)
    })
    return summary === undefined ? [] : [{ address: argo.address, summary }]
  }

  #until(
    argo: Argo,
    waitOf: (live: Application | undefined) => WaitReason | Promise<WaitReason>,
    waiting = this.#waiting,
  ): Promise<void> {
    return waiting.until(async () => {
      const live = await argo.get()
      await recordObserved(this.#work, this.#commit, live && observedStatusOf(live, this.#commit, Date.now()))
      const wait = await waitOf(live)
      return wait === undefined ? [] : [{ address: argo.address, ...wait }]
    })
  }

  #step(): string {
    return `${this.#work.job} ${this.#commit}`
  }
}

type WaitReason = Omit<Wait, 'address'> | undefined

/** Commits the planned files in one commit and returns it. Detects an earlier push whose response was lost. */
async function pushFiles(
  work: SavedDelivery,
  { stop, author, log }: PushOptions,
): Promise<string | undefined> {
  const branch = branchOf(work, stop)
  const { source, folder } = work.delivery
  const lost: { readonly head: FolderSnapshot['head']; readonly thrown: unknown }[] = []
  for (;;) {
    const at = await branch.fetchHead()
    const texts = await textsToWrite(work, branch, at)
    if (texts.size === 0) return branch.deepen(at).then(async () => (await branch.lastChange(at))?.commit)
    if (work.proposalBranch !== undefined)
      throw failure({ summary: `the files in ${folder} changed again just after the merge` })
    const onThisHead = lost.filter(({ head }) => head === at.head)
    if (onThisHead.length >= PUSHES_ON_ONE_HEAD_MAX || lost.length >= PUSHES_MAX) throw lost.at(-1)?.thrown
    if (lost.length > 0 && onThisHead.length === 0 && at.head !== undefined)
      log(`the branch moved to ${shortCommit(at.head)}: retrying`)
    try {
      const commit = await branch.push(at, texts, work.message, author)
      log(`committed ${shortCommit(commit)} to ${folder} of ${source}`)
      return commit
    } catch (thrown) {
      if (isOutage(thrown)) throw thrown
      lost.push({ head: at.head, thrown })
    }
    await setTimeout(randomInt(PAUSE_MS_MAX), undefined, { signal: stop })
  }
}
