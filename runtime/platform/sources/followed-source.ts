import { durationMs } from '../../../actors/vocabulary/duration.ts'
import { isKonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { SourceSpec, SyncView } from '../../core/contract/source-views.ts'
import { declaredDocument } from '../../core/leader/documents-to-changes.ts'
import { syncedOf } from '../../core/governance/synced.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import { INTERVAL_DEFAULT } from './kind.ts'
import { parseManifests, type ReadManifests } from '../../core/manifest/parse-manifests.ts'
import type { CancelTimer } from '../../lib/ports/clock.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import type { SourceDisk } from './disk/source-disk.ts'
import { unreadable } from './disk/source-folder.ts'
import type { WritesContext } from '../../server/central/writes/writes-context.ts'
import { type CheckedFiles, checkFiles } from './check-files.ts'
import { SyncRun } from './run-sync.ts'
import type { Seen } from './source-views.ts'
import { checkedDocuments } from '../../core/manifest/deferred-checks.ts'
import { withBlobs } from '../../server/central/writes/preview.ts'

/** How long Git may talk to a host in one look. */
export const FETCH_MS_MAX = 120_000

export interface Following {
  readonly context: WritesContext
  readonly disk: SourceDisk
  readonly logger: Logger
  /** Runs the syncs of all sources one after the other, so that two cannot both take one document. */
  inTurn<Result>(work: () => Promise<Result>): Promise<Result>
}

type Changes = SyncView['changes']

/** The looks of the leader at the source of one name: one at a time, and one more after each interval. */
export class FollowedSource {
  seen: Seen | undefined
  readonly #name: string
  readonly #following: Following
  #last: Promise<unknown> = Promise.resolve()
  #underWay: Promise<Changes> | undefined
  /** A look that has not begun yet: it serves all who ask before it does. */
  #waiting: Promise<Changes> | undefined
  #read:
    | { readonly mark: string; readonly commit: string | undefined; readonly files: CheckedFiles }
    | undefined
  /** Rises when what is under way is not wanted any more. */
  #turn = 0
  #isStopped = false
  #cancelTimer: CancelTimer = () => {}
  #endGit: (reason: string) => void = () => {}

  constructor(name: string, following: Following) {
    this.#name = name
    this.#following = following
  }

  /** The source is new, has another spec, or was deleted: nothing that was seen of it holds. */
  begin(): void {
    this.#interrupt()
    this.seen = undefined
    this.#read = undefined
    void this.look()
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.#interrupt()
    await this.#last
  }

  /** A look that begins after this call. Never rejects: a failure is in `seen`. */
  look(prunedBy?: string): Promise<Changes> {
    if (prunedBy === undefined && this.#waiting !== undefined) return this.#waiting
    const looking: Promise<Changes> = this.#last.then(async () => {
      if (this.#waiting === looking) this.#waiting = undefined
      this.#underWay = this.#lookNow(prunedBy)
      return this.#underWay.finally(() => (this.#underWay = undefined))
    })
    if (prunedBy === undefined) this.#waiting = looking
    this.#last = looking
    return looking
  }

  /** As `look`, with the changes of a look that it had to wait for. */
  async sync(prunedBy?: string): Promise<Changes> {
    return (await Promise.all([this.#underWay ?? Promise.resolve([]), this.look(prunedBy)])).flat()
  }

  #interrupt(): void {
    this.#turn++
    this.#cancelTimer()
    this.#endGit('the fetch was cancelled')
  }

  async #lookNow(prunedBy: string | undefined): Promise<Changes> {
    const { context, disk, logger } = this.#following
    const { leader, clock } = context
    const [source, turn] = [this.#name, this.#turn]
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
        turn !== this.#turn ||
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
      changes = await this.#following.inTurn(() => run.run())
    } catch (thrown) {
      if (!isKonorError(thrown) && !(thrown instanceof Error && 'syscall' in thrown))
        logger.error({ err: thrown, source }, 'polling a source failed')
      failure = (thrown as Error).message
    }
    if (turn !== this.#turn) return changes
    if (failure !== undefined && failure !== this.seen?.failure)
      logger.warn({ source, reason: failure }, 'cannot read a source; its resources are unchanged')
    this.seen = { atMs: clock.wallMs(), ...(failure !== undefined && { failure }) }
    this.#cancelTimer = clock.startTimer(
      durationMs(spec.interval ?? INTERVAL_DEFAULT),
      () => void this.look(),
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
    const owned = Object.values(syncedOf(leader.view, name).documents)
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
