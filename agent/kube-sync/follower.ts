// Submits each edit of an original ConfigMap to central, and reports the results as Events on it.

import { isDeepStrictEqual } from 'node:util'
import { digestOf } from '../../actors/domain/canonical/digest.ts'
import { listText } from '../engines/kubernetes/objects.ts'
import type { Binding, Source } from './copies.ts'
import {
  type FollowResult,
  type FollowState,
  FollowStore,
  type Submission,
  upgradeInProgress,
} from './follow-state.ts'
import { NamespaceApi, type SyncPorts } from './namespace-api.ts'
import { type Notice, notify } from './original-events.ts'
import { changedKeys, type Digests, releaseOf } from './release-record.ts'

const POLL_MS = 2_000
/** Someone may add the missing role or group, so a refused edit is offered again. */
const REFUSAL_PAUSE_MS = { first: 4_000, max: 300_000 }
const SUBMISSIONS_MAX = 20
const PENDING = { result: 'pending', message: '' } as const

type Entries = Readonly<Record<string, unknown>>

export interface Progress extends Notice {
  readonly result: FollowResult
  /** The job that published a request. */
  readonly next?: string
  /** The result is that of a later change, because the job itself did not succeed. */
  readonly isReplaced?: boolean
}

export type Answer =
  | { readonly is: 'accepted'; readonly name: string; readonly warnings: readonly string[] }
  /**
   * `unrecorded`: the ConfigSet has no record, and differs from the data. `overtaken`: the data would end a mitigation
   * that followed the edit.
   */
  | {
      readonly is: 'unrecorded' | 'overtaken' | 'refused' | 'unreachable'
      readonly why: string
      /** Central may have applied the data all the same. */
      readonly isOutcomeUnknown?: boolean
    }

const DEFERRED: Answer = { is: 'unreachable', why: 'the previous upgrade has not committed yet' }

/** The ConfigSet that a binding follows into. Only the reads throw. */
export interface FollowedSet {
  /**
   * Applies the data as a pipeline does. The keys in `kept` get the ConfigSet's own values. The data is sent only after
   * `beforeSend` has succeeded. With `isWhole`, it includes the values that were rejected before.
   */
  apply(
    data: Entries,
    kept: readonly string[],
    write: { message: string; startedMs: number; isWhole?: boolean; redeliver?: string | undefined },
    original: Pick<Binding, 'namespace' | 'configMap'>,
    beforeSend?: () => Promise<void>,
  ): Promise<Answer>
  /** Sealed values stay sealed. */
  head(): Promise<Entries>
  /** Returns undefined while there is nothing to report. */
  progress(name: string): Promise<Progress | undefined>
}

/** What the last pass over the workloads found. See `Upgrade`. */
export interface UpgradeStatus {
  readonly heldUpgrade?: string | undefined
  readonly defersEdits?: boolean
  readonly released?: Digests | undefined
}

/** Data that central has not accepted yet. */
interface Edit {
  readonly digest: string
  readonly editedMs: number
  readonly failure?: Progress
  readonly pauseMs?: number
  readonly retryAtMs?: number
}

/** Follows the original of one binding. */
export class Follower {
  readonly #binding: Binding
  readonly #path: string
  readonly #set: FollowedSet
  readonly #ports: SyncPorts
  readonly #namespace: NamespaceApi
  readonly #store: FollowStore
  readonly #upgrade: UpgradeStatus
  #state: FollowState | undefined
  #edit: Edit | undefined
  #problem: string | undefined

  constructor(
    binding: Binding,
    path: string,
    set: FollowedSet,
    ports: SyncPorts,
    upgrade: UpgradeStatus = {},
  ) {
    this.#upgrade = upgrade
    this.#binding = binding
    this.#path = path
    this.#set = set
    this.#ports = ports
    this.#namespace = new NamespaceApi(binding.namespace, ports.api)
    this.#store = new FollowStore(binding.configMap, this.#namespace, ports.api)
  }

  /** Has its own loop, because a slow central must not delay a rollback. Never throws. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, print } = this.#ports
    while (!signal.aborted) {
      const problem = await this.pass().then(
        () => undefined,
        ({ message }: Error) => `cannot follow ${this.#binding.configMap}: ${message}`,
      )
      if (problem !== undefined && problem !== this.#problem) print(problem)
      this.#problem = problem
      await new Promise<void>(resolve => clock.startTimer(signal.aborted ? 0 : POLL_MS, resolve))
    }
  }

  async pass(): Promise<void> {
    const { api, clock } = this.#ports
    const path = this.#namespace.path('ConfigMap', this.#binding.configMap)
    const original: Source | undefined = await api('GET', path)
    if (original === undefined || original.metadata.deletionTimestamp) return
    const ageMs = this.#state === undefined ? ageOf(original, clock.wallMs()) : 0
    let state = (this.#state ??= await this.#load())
    const digest = digestOf(dataOf(original))
    if (digest === state.digest && (state.unconfirmedAtMs ?? state.redeliver) === undefined)
      this.#edit = undefined
    else if (digest !== this.#edit?.digest) this.#edit = { digest, editedMs: clock.monotonicMs() - ageMs }
    try {
      if (this.#edit && clock.monotonicMs() >= (this.#edit.retryAtMs ?? -Infinity))
        state = this.#state = await this.#submit(state, this.#edit, original)
      for (const one of state.submissions) state = this.#state = await this.#report(state, one, original)
      if (this.#edit === undefined) this.#state = this.#withUpgrade(state)
    } finally {
      const unsent = this.#edit && (this.#edit.failure ?? PENDING)
      await this.#store.write(this.#state, original, unsent)
    }
  }

  /** A canary can reject a good edit for the image or the Secret of its upgrade. */
  #withUpgrade(state: FollowState): FollowState {
    const upgrade = this.#upgrade.heldUpgrade
    if (upgrade === undefined || upgrade === state.upgrade) return state
    const last = state.submissions.at(-1)
    const isCorrected = state.upgrade !== undefined && last?.reported === 'RolledBack'
    return { ...state, upgrade, ...(isCorrected && { redeliver: last.name.slice('job/'.length) }) }
  }

  /** An edit during the canary of an upgrade waits for that job's rollback. It then delivers both edits as one. */
  #mustWait(state: FollowState): boolean {
    const { defersEdits = false, released = [] } = this.#upgrade
    const submitted = upgradeInProgress(state)
    return defersEdits || (submitted !== undefined && changedKeys(released, submitted).length > 0)
  }

  async #load(): Promise<FollowState> {
    const stored = await this.#store.read()
    if (stored?.path === this.#path) return stored
    return { path: this.#path, digest: '', differences: [], submissions: [], ...PENDING }
  }

  async #submit(state: FollowState, edit: Edit, original: Source): Promise<FollowState> {
    const { clock } = this.#ports
    const data = dataOf(original)
    const { namespace, configMap } = this.#binding
    const differences = state.differences.filter(([key, digest]) => digest === digestAt(data, key))
    const kept = differences.map(([key]) => key)
    const wallOffsetMs = clock.wallMs() - clock.monotonicMs()
    const editedAtMs = state.unconfirmedAtMs ?? edit.editedMs + wallOffsetMs
    // The response can be lost, and this process can end before it arrives.
    const sent = { ...state, differences, unconfirmedAtMs: editedAtMs }
    const answer = this.#mustWait(state)
      ? DEFERRED
      : await this.#set.apply(
          data,
          kept,
          {
            message: `ConfigMap ${namespace}/${configMap}, version ${original.metadata.resourceVersion}`,
            // Data that follows an unconfirmed edit must not end a mitigation that followed that edit.
            startedMs: Math.min(edit.editedMs, editedAtMs - wallOffsetMs),
            // Without a value of the edit, the held upgrade would be a mix.
            isWhole: this.#upgrade.heldUpgrade !== undefined,
            redeliver: edit.digest === state.digest ? state.redeliver : undefined,
          },
          this.#binding,
          () => this.#store.write(sent, original, edit.failure ?? PENDING),
        )
    const next = answer.is === 'unrecorded' ? await this.#keepDifferences(state, original) : state
    if (!isDeepStrictEqual(next, state)) return next
    const settled = { digest: edit.digest, unconfirmedAtMs: undefined, redeliver: undefined }
    if (answer.is === 'accepted') {
      const { name, warnings } = answer
      const message = `${name} applies the data to ${this.#path}`
      await notify(this.#ports, original, { reason: 'Submitted', message })
      const notes = kept.length === 0 ? [] : [`keeping the earlier edit of ${listText(kept)}`]
      for (const text of [...notes, ...warnings])
        await notify(this.#ports, original, {
          reason: 'Notice',
          message: `${name}: ${text}`,
          isWarning: true,
        })
      this.#edit = undefined
      const others = state.submissions.filter(one => one.name !== name)
      const submissions = [...others, { name }].slice(-SUBMISSIONS_MAX)
      const { digests } = releaseOf(original, undefined)
      return { ...sent, ...settled, digests, submissions, upgrade: undefined, result: 'pending', message }
    }
    const known = answer.isOutcomeUnknown === true ? sent : state
    const isRefused = answer.is !== 'unreachable'
    const failure: Progress = {
      reason: isRefused ? 'Refused' : 'Waiting',
      message: `the data is not applied to ${this.#path}: ${answer.why}`,
      result: isRefused ? 'failed' : 'pending',
      isWarning: true,
    }
    const isRepeated = isRefused ? edit.failure?.message === failure.message : edit.failure !== undefined
    if (!isRepeated) await notify(this.#ports, original, failure)
    if (answer.is === 'overtaken') {
      this.#edit = undefined
      return { ...known, ...settled, submissions: [], result: 'failed', message: failure.message }
    }
    const { first, max } = REFUSAL_PAUSE_MS
    const pauseMs = isRefused ? Math.min(Math.max(2 * (edit.pauseMs ?? 0), first), max) : 0
    this.#edit = { ...edit, failure, pauseMs, retryAtMs: clock.monotonicMs() + pauseMs }
    return known
  }

  /**
   * Central records only what a manifest submits. A key that differs therefore goes with the ConfigSet's own value,
   * until the original changes that key. These keys must be stored before the next pass submits them.
   */
  async #keepDifferences(state: FollowState, original: Source): Promise<FollowState> {
    const [data, head] = [dataOf(original), await this.#set.head()]
    const differences = [...new Set([...Object.keys(data), ...Object.keys(head)])]
      .filter(key => digestAt(data, key) !== digestAt(head, key))
      .map(key => [key, digestAt(data, key)] as const)
    const next = { ...state, differences }
    await this.#store.write(next, original, PENDING)
    return next
  }

  /** The newest submission stays until it commits, because a retry or an approval can follow its failure. */
  async #report(state: FollowState, submission: Submission, original: Source): Promise<FollowState> {
    const progress = await this.#set.progress(submission.name)
    if (progress === undefined) return state
    const { reason, result, message, next, isReplaced } = progress
    const isNewest = submission === state.submissions.at(-1)
    // A later edit that corrects a failure commits the earlier submission too.
    const isClosed = !isNewest && submission.hasFailed === true
    if (reason !== submission.reported && !isClosed) await notify(this.#ports, original, progress)
    const isOpen = !isClosed && (result === 'pending' || (isNewest && result === 'failed'))
    const after = next ? { name: next } : { ...submission, reported: reason, hasFailed: result === 'failed' }
    const submissions = state.submissions.flatMap(one => (one !== submission ? [one] : isOpen ? [after] : []))
    return { ...state, submissions, ...(isNewest && { result, message, isReplaced }) }
  }
}

function dataOf({ data, binaryData }: Source): Readonly<Record<string, string>> {
  return { ...data, ...binaryData }
}

function digestAt(entries: Entries, key: string): string {
  return Object.hasOwn(entries, key) ? digestOf(JSON.stringify(entries[key])).slice(0, 16) : ''
}

/** Dates an edit from before this process started. Kubernetes cuts the time to whole seconds. */
function ageOf({ metadata }: Source, wallMs: number): number {
  const writes: readonly { time?: string; fieldsV1?: object }[] = Object(metadata).managedFields ?? []
  const times = writes
    .filter(({ fieldsV1 = {} }) => 'f:data' in fieldsV1 || 'f:binaryData' in fieldsV1)
    .map(({ time = '' }) => Date.parse(time) + 1_000 || wallMs)
  return times.length === 0 ? 0 : Math.max(0, wallMs - Math.max(...times))
}
