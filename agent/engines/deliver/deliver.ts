import type { Author } from '../../../runtime/git/branch-folder.ts'
import type { ApplyProcess } from '../kubernetes/apply-process.ts'
import { Cluster } from '../kubernetes/cluster.ts'
import { owns } from '../kubernetes/compare.ts'
import { addressOf, failure } from '../kubernetes/objects.ts'
import type { Wait } from '../kubernetes/readiness.ts'
import { Waiting } from '../kubernetes/waiting.ts'
import { look } from '../kubernetes/work.ts'
import {
  type Application,
  deletionText,
  REFRESH_ANNOTATION,
  seenOf,
  stepOf,
  unsynced,
} from './application.ts'
import { Argo } from './argo.ts'
import { pushFiles } from './push.ts'
import { type ArgoWork, noteSeen, readJson, short, type State, type Work, writeJson } from './work.ts'

/** How long a delivery that was stopped waits for the end of its sync. The runner kills it after a minute. */
const STOPPING_MS = 20_000

export interface Surroundings extends Omit<ApplyProcess, 'saved'> {
  readonly author: Author
}

/** Carries out a saved delivery, and nothing else. Killed at any point, it leaves what the next plan can see. */
export class Deliver {
  readonly #work: Work
  readonly #around: Surroundings
  readonly #cluster: Cluster
  readonly #waiting: Waiting
  #commit: string | undefined

  constructor(work: Work, around: Surroundings) {
    this.#work = work
    this.#around = around
    this.#cluster = new Cluster(work.kubectl, around.runUntil(around.stop))
    this.#waiting = new Waiting(work.timeoutMs, around.stop, around.print)
  }

  /** False where it has failed. */
  async run(): Promise<boolean> {
    const isThrough = await this.#waiting.reported(() => this.#carryOut())
    if (!isThrough && this.#around.stop.aborted) await this.#stopSync()
    return isThrough
  }

  async #carryOut(): Promise<void> {
    const { conflicts, isDestroy, argo, owner, stateFile, home, noted } = this.#work
    if (conflicts.length > 0) throw failure(...conflicts)
    const before = await readJson<State>(stateFile)
    this.#commit = before?.commit
    const steered = argo && new Argo(this.#cluster, owner, argo.application)
    // Argo CD may need the files to take the objects away.
    if (isDestroy && steered) await this.#remove(steered)
    await this.#push(before)
    const commit = this.#commit
    if (!isDestroy && steered && commit !== undefined) await this.#follow(steered, argo, commit)
    await this.#waiting.until(async () => {
      const { waits, secrets } = await look(this.#cluster, this.#work)
      this.#waiting.secrets.add(secrets)
      return waits
    })
    const staying = Object.entries(noted).filter(([, { ids }]) => ids[0] !== null)
    await writeJson(stateFile, { home, commit, files: Object.fromEntries(staying) } satisfies State)
  }

  async #push(before: State | undefined): Promise<void> {
    const { stateFile, home, noted, files, commit } = this.#work
    if (commit === undefined && Object.keys(files).length > 0) {
      const both = Object.entries(noted).map(([name, file]) => {
        const ids = [...new Set([...(before?.files[name]?.ids ?? [null]), ...file.ids])]
        return [name, { ...file, ids }] as const
      })
      await writeJson(stateFile, {
        home,
        commit: before?.commit,
        files: Object.fromEntries(both),
      } satisfies State)
      this.#commit = await pushFiles(this.#work, { ...this.#around, say: text => this.#waiting.say(text) })
    } else this.#commit = commit ?? this.#commit
    await writeJson(stateFile, { home, commit: this.#commit, files: noted } satisfies State)
    if (this.#commit !== before?.commit || this.#work.isDestroy) await noteSeen(this.#work, this.#commit)
  }

  async #follow(argo: Argo, { isSyncNeeded, isForced }: ArgoWork, commit: string): Promise<void> {
    const gone = { why: 'somebody has deleted it', isFinal: true }
    if (isSyncNeeded) {
      await this.#until(argo, live => (live?.metadata.deletionTimestamp ? unsynced(live, commit) : undefined))
      await argo.pointAt(commit, isForced)
      await this.#until(argo, async live => (live ? this.#begin(argo, live, commit) : gone))
      await this.#until(argo, live => (live?.operation ? unsynced(live, commit) : undefined))
      // The health that it has now may be from before the sync.
      await argo.refresh(Date.now())
    }
    await this.#until(argo, live => {
      if (live === undefined) return gone
      const wait = unsynced(live, commit)
      const isOld = live.metadata.annotations?.[REFRESH_ANNOTATION] !== undefined
      return isOld && wait?.isFinal !== true ? { why: 'Argo CD has not looked again yet' } : wait
    })
    this.#waiting.say(`${argo.address} is Synced at ${short(commit)} and Healthy`)
  }

  /** A sync of this very job is from before a kill, and goes on. Any other is ended: it may be stuck for ever. */
  async #begin(argo: Argo, live: Application, commit: string) {
    const step = this.#step()
    if (stepOf(live.operation ?? live.status?.operationState?.operation) === step) return undefined
    if (live.operation !== undefined) {
      await argo.terminate(live)
      return { why: 'an earlier sync is being ended' }
    }
    return (await argo.sync(live, commit, step)) ? undefined : { why: 'it has just changed' }
  }

  async #remove(argo: Argo): Promise<void> {
    const { noted, owner, home } = this.#work
    await this.#until(argo, async live => {
      if (live === undefined) return undefined
      await argo.terminate(live)
      if (live.metadata.deletionTimestamp === undefined) await argo.delete(live)
      return { why: deletionText(live) }
    })
    if (home.destination !== '') return
    // Somebody may have deleted the Application alone. A runner that may not read the objects takes Argo CD's word.
    const objects = Object.values(noted).flatMap(({ object, isKept }) => (isKept === true ? [] : [object]))
    await this.#waiting.until(async () => {
      const live = await this.#cluster.get(await this.#cluster.served(objects)).catch((thrown: Error) => {
        if (thrown.message.includes('(Forbidden)')) return new Map<string, never>()
        throw thrown
      })
      const why = 'it is still there, and its Application is gone: delete it by hand'
      return [...live.values()].flatMap(one =>
        owns(owner, one) ? { address: addressOf(one, owner.home), why } : [],
      )
    })
  }

  /** After a stop no program runs under its signal any more, so this has a signal of its own. */
  async #stopSync(): Promise<void> {
    const { argo: planned, owner, kubectl, isDestroy } = this.#work
    if (planned === undefined || isDestroy) return
    const late = AbortSignal.timeout(STOPPING_MS)
    const argo = new Argo(new Cluster(kubectl, this.#around.runUntil(late)), owner, planned.application)
    const waiting = new Waiting(STOPPING_MS, late, this.#around.print)
    const ended = async (live: Application | undefined) => {
      if (live === undefined || stepOf(live.operation) !== this.#step()) return undefined
      await argo.terminate(live)
      return { why: 'its sync is being ended' }
    }
    await this.#until(argo, ended, waiting).catch(() =>
      waiting.say(`the sync of ${argo.address} may still run`),
    )
  }

  #until(
    argo: Argo,
    waitOf: (live: Application | undefined) => Found | Promise<Found>,
    waiting = this.#waiting,
  ): Promise<void> {
    return waiting.until(async () => {
      const live = await argo.get()
      await noteSeen(this.#work, this.#commit, live && seenOf(live, this.#commit, Date.now()))
      const wait = await waitOf(live)
      return wait === undefined ? [] : [{ address: argo.address, ...wait }]
    })
  }

  #step(): string {
    return `${this.#work.job} ${this.#commit}`
  }
}

type Found = Omit<Wait, 'address'> | undefined
