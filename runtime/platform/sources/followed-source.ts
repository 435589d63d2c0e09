import { durationMs } from '../../../actors/domain/duration.ts'
import { isKonorError } from '../../../actors/domain/errors/konor-error.ts'
import { INTERVAL_DEFAULT, type SourceSpec, type SyncView } from '../../core/contract/source-views.ts'
import { syncStateOf } from '../../core/governance/sync-state.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import { parseManifests, type ReadManifests } from '../../core/manifest/parse-manifests.ts'
import type { CancelTimer } from '../../lib/ports/clock.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import type { SourceDisk } from './disk/source-disk.ts'
import { unreadable } from './disk/source-folder.ts'
import type { WritesContext } from '../../server/central/writes/writes-context.ts'
import { type CheckedFiles, checkFiles } from './check-files.ts'
import { SyncRun } from './run-sync.ts'
import type { LastPoll } from './source-views.ts'
import { checkedDocuments } from '../../core/manifest/deferred-checks.ts'
import { withBlobs } from '../../server/central/writes/preview.ts'
import { declaredDocument } from '../../core/leader/state-queries.ts'

/** Timeout of the Git fetch in one poll. */
const FETCH_MS_MAX = 120_000

export interface FollowOptions {
  readonly context: WritesContext
  readonly disk: SourceDisk
  readonly logger: Logger
  /** Serializes the syncs of all sources, so that two cannot claim the same document. */
  serialize<Result>(work: () => Promise<Result>): Promise<Result>
}

type Changes = SyncView['changes']

/** Polls one source on the leader at a fixed interval, one poll at a time. */
export class FollowedSource {
  seen: LastPoll | undefined
  readonly #name: string
  readonly #following: FollowOptions
  #last: Promise<unknown> = Promise.resolve()
  #inProgress: Promise<Changes> | undefined
  /** A queued poll. All requests that arrive before it starts share it. */
  #waiting: Promise<Changes> | undefined
  #read:
    | { readonly mark: string; readonly commit: string | undefined; readonly files: CheckedFiles }
    | undefined
  /** Generation counter. It increases to invalidate the poll in progress. */
  #generation = 0
  #isStopped = false
  #cancelTimer: CancelTimer = () => {}
  #endGit: (reason: string) => void = () => {}

  constructor(name: string, following: FollowOptions) {
    this.#name = name
    this.#following = following
  }

  /** Discards cached state and polls again. Call when the source is created, changed or deleted. */
  restart(): void {
    this.#interrupt()
    this.seen = undefined
    this.#read = undefined
    void this.poll()
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.#interrupt()
    await this.#last
  }

  /** Runs a poll that starts after this call. Never rejects. A failure is stored in `seen`. */
  poll(prunedBy?: string): Promise<Changes> {
    if (prunedBy === undefined && this.#waiting !== undefined) return this.#waiting
    const polling: Promise<Changes> = this.#last.then(async () => {
      if (this.#waiting === polling) this.#waiting = undefined
      this.#inProgress = this.#pollNow(prunedBy)
      return this.#inProgress.finally(() => (this.#inProgress = undefined))
    })
    if (prunedBy === undefined) this.#waiting = polling
    this.#last = polling
    return polling
  }

  /** Like `poll`, but also returns the changes of a poll that was already running. */
  async sync(prunedBy?: string): Promise<Changes> {
    return (await Promise.all([this.#inProgress ?? Promise.resolve([]), this.poll(prunedBy)])).flat()
  }

  #interrupt(): void {
    this.#generation++
    this.#cancelTimer()
    this.#endGit('the fetch was cancelled')
  }

  async #pollNow(prunedBy: string | undefined): Promise<Changes> {
    const { context, disk, logger } = this.#following
    const { leader, clock } = context
    const [source, turn] = [this.#name, this.#generation]
    if (this.#isStopped) return []
    this.#cancelTimer()
    const declared = declaredDocument(leader.view, 'source', source)
    if (declared === undefined || declared.spec['target'] === true) {
      await disk
        .forget(source)
        .catch((err: unknown) => logger.warn({ err, source }, 'could not delete the local copy of a source'))
      return []
    }
    const spec = declared.spec as unknown as SourceSpec
    const refuseOutdated = (view: StateView): void => {
      if (
        turn !== this.#generation ||
        declaredDocument(view, 'source', source)?.head.version !== declared.head.version
      )
        throw unreadable('the source was changed during the read')
    }
    let changes: Changes = []
    let failure: string | undefined
    try {
      const read = await this.#readNow(spec)
      refuseOutdated(leader.view)
      this.#read = read
      const run = new SyncRun(context, { source, ...read, prunedBy, refuseOutdated })
      changes = await this.#following.serialize(() => run.run())
    } catch (thrown) {
      if (!isKonorError(thrown) && !(thrown instanceof Error && 'syscall' in thrown))
        logger.error({ err: thrown, source }, 'polling a source failed')
      failure = (thrown as Error).message
    }
    if (turn !== this.#generation) return changes
    if (failure !== undefined && failure !== this.seen?.failure)
      logger.warn({ source, reason: failure }, 'cannot read a source; its resources are unchanged')
    this.seen = { atMs: clock.wallMs(), ...(failure !== undefined && { failure }) }
    this.#cancelTimer = clock.startTimer(
      durationMs(spec.interval ?? INTERVAL_DEFAULT),
      () => void this.poll(),
    )
    return changes
  }

  async #readNow(spec: SourceSpec) {
    const { context, disk } = this.#following
    const {
      leader,
      clock,
      readManifests = async sources => parseManifests(sources, leader.registry.kinds),
    } = context
    const [name, before] = [this.#name, this.#read]
    const owned = Object.values(syncStateOf(leader.view, name).documents)
    const known = new Set(owned.flatMap(({ file, gone }) => (gone === undefined ? [file] : [])))
    const stalled = new Promise<string>(resolve => (this.#endGit = resolve))
    const cancel = clock.startTimer(FETCH_MS_MAX, () =>
      this.#endGit(`the fetch timed out after ${FETCH_MS_MAX / 1_000} s`),
    )
    const found = await disk.read({ name, spec, has: before?.mark, known, stalled }).finally(cancel)
    const read: ReadManifests = async sources => {
      const documents = await readManifests(sources)
      return withBlobs(leader, ({ evaluate }) => checkedDocuments(evaluate, documents), `source/${name}`)
    }
    if (found !== undefined)
      return { mark: found.mark, commit: found.commit, files: await checkFiles(found.files, read) }
    if (before === undefined) throw new TypeError('a source that was never read has not changed')
    return before
  }
}
