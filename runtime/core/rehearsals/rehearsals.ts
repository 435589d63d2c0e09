import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { isoTime } from '../../lib/text/iso-time.ts'
import type { ManifestSource } from '../manifest/manifest-document.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import {
  REHEARSAL_HORIZON_MS,
  REHEARSAL_NODES_MAX,
  type RehearsalChange,
  type RehearsalSpec,
  type RehearsalTopology,
  SLOW_P99_MS_DEFAULT,
  type FaultProfile,
  type InjectedFault,
} from './rehearsal-spec.ts'
import type { Rehearser } from './rehearsal-outcome.ts'
import { buildRehearsalReport, assumptionNotes } from './build-report.ts'
import {
  defaultFaults,
  processNotes,
  refuseUntargetedFaults,
  refuseWithoutProcesses,
} from './injected-faults.ts'
import { Tally } from './tally.ts'
import type { RehearsalState, RehearsalView } from '../contract/rehearsal-views.ts'
import type { RehearsalLimits } from './rehearsal-limits.ts'

/** Maximum number of concurrent rehearsals on a central, each in its own thread. Each caller may run one. */
export const REHEARSALS_RUNNING_MAX = 3
/** Maximum number of retained rehearsals per caller. The oldest are evicted first. */
export const REHEARSALS_KEPT_MAX = 20
/** Maximum number of retained rehearsals in total. Eviction starts with the caller that has the most. */
const REHEARSALS_KEPT_TOTAL_MAX = 200
/** Maximum number of seeds per rehearsal on central. Offline rehearsals allow more. */
export const CENTRAL_SEEDS_MAX = 1_000
/** Wall-clock time after which a rehearsal is canceled. */
export const REHEARSAL_WALL_MS_MAX = 10 * 60_000
const SEEDS_DEFAULT = 100

/**
 * The part of the cluster that a change affects, without values, and notes on where it differs from the rehearsal's
 * assumptions.
 */
export interface RehearsalSetup {
  readonly topology: RehearsalTopology
  readonly change: RehearsalChange
  readonly notes: readonly string[]
}

/** The caller behind a principal. */
export interface RehearsalCaller {
  /** Principals with the same identity share their rehearsals and their limits. */
  readonly identity: string
  /** An operator may read and cancel every rehearsal. */
  readonly isOperator: boolean
}

export interface RehearsalsOptions {
  readonly callerOf: (principal: string) => RehearsalCaller
  readonly rehearser: Rehearser
  /** Returns the current state of the cluster that these manifests affect. Throws the same errors as applying them. */
  readonly setupOf: (sources: readonly ManifestSource[], principal: string) => Promise<RehearsalSetup>
  readonly newId: () => string
  readonly clock: Clock
  readonly logger: Logger
  readonly version: string
}

interface TrackedRehearsal {
  view: RehearsalView
  /** The identity of the caller that started it. */
  readonly owner: string
  readonly tally: Tally
  readonly stop: AbortController
  readonly finished: Promise<void>
}

/** The parameters of a rehearsal. Omitted fields use defaults. */
export interface RehearsalRequest {
  /** Number of seeds, starting at `seed`. */
  readonly seeds?: number
  readonly seed?: number
  readonly faults?: FaultProfile
  /** Injected faults, in addition to the random ones from `faults`. */
  readonly strikes?: readonly InjectedFault[]
  readonly rejectShare?: number
  readonly slowP99Ms?: number
  readonly limits?: RehearsalLimits
}

/**
 * Runs and tracks a central's rehearsals. They change nothing, so they are not journaled and a restart loses them.
 * Worker threads receive only structure, never configuration values.
 */
export class Rehearsals {
  readonly #options: RehearsalsOptions
  readonly #tracked = new Map<string, TrackedRehearsal>()
  readonly #listeners = new Map<string, Set<() => void>>()
  /** Callers whose rehearsal is being prepared. These count as running. */
  readonly #preparing = new Set<string>()

  constructor(options: RehearsalsOptions) {
    this.#options = options
  }

  /**
   * Starts a rehearsal. Rejects with `KONOR_REHEARSAL_BUSY` at the concurrency limit, with
   * `KONOR_REHEARSAL_TOO_LARGE`, `KONOR_REHEARSAL_NOTHING`, `KONOR_REHEARSAL_NO_PROCESS` or `KONOR_REHEARSAL_STRIKE`,
   * or with any error of applying the manifests.
   */
  async start(
    sources: readonly ManifestSource[],
    request: RehearsalRequest,
    principal: string,
  ): Promise<RehearsalView> {
    const { identity } = this.#options.callerOf(principal)
    this.#refuseBusy(identity)
    const seeds = seedsOf(request)
    this.#preparing.add(identity)
    try {
      const scene = await this.#options.setupOf(sources, principal)
      refuseTooLarge(scene.topology)
      return this.#launch(scene, seeds, request, { by: principal, owner: identity })
    } finally {
      this.#preparing.delete(identity)
    }
  }

  /** The rehearsals that a principal may read, newest first. */
  list(principal: string): readonly RehearsalView[] {
    const caller = this.#options.callerOf(principal)
    const visible = [...this.#tracked.values()].filter(tracked => isVisibleTo(caller, tracked))
    return visible.map(({ view }) => view).toReversed()
  }

  /** Throws `KONOR_ENGINE_NOT_FOUND` if the rehearsal does not exist or belongs to another caller. */
  get(id: string, principal: string): RehearsalView {
    return this.#find(id, principal).view
  }

  /** Cancels a rehearsal, unless it has already ended. Resolves when its threads have exited. */
  async cancel(id: string, principal: string): Promise<RehearsalView> {
    const tracked = this.#find(id, principal)
    tracked.stop.abort()
    await tracked.finished
    return tracked.view
  }

  /** Calls `listener` on every update. Returns an unsubscribe function. */
  watch(id: string, listener: () => void): () => void {
    const listeners = this.#listeners.get(id) ?? new Set()
    this.#listeners.set(id, listeners.add(listener))
    return () => {
      listeners.delete(listener)
      if (listeners.size === 0) this.#listeners.delete(id)
    }
  }

  async close(): Promise<void> {
    for (const { stop } of this.#tracked.values()) stop.abort()
    await Promise.all([...this.#tracked.values()].map(({ finished }) => finished))
  }

  #launch(
    { topology, change, notes }: RehearsalSetup,
    seeds: readonly number[],
    request: RehearsalRequest,
    { by, owner }: { readonly by: string; readonly owner: string },
  ): RehearsalView {
    const { newId, clock } = this.#options
    const { strikes: injectedFaults = [], faults = defaultFaults(injectedFaults) } = request
    const { rejectShare = 0, slowP99Ms = SLOW_P99_MS_DEFAULT } = request
    const horizonMs = REHEARSAL_HORIZON_MS
    const spec: RehearsalSpec = {
      topology,
      change,
      faults,
      strikes: injectedFaults,
      rejectShare,
      slowP99Ms,
      horizonMs,
    }
    refuseUntargetedFaults(injectedFaults, topology)
    refuseWithoutProcesses(spec)
    const id = newId()
    const tally = new Tally()
    const view: RehearsalView = {
      id,
      state: 'running',
      by,
      createdAt: isoTime(clock.wallMs()),
      wanted: seeds.length,
      runs: 0,
      ends: tally.ends,
      notes: [...notes, ...assumptionNotes(spec), ...processNotes(spec)],
    }
    const stop = new AbortController()
    const tracked: TrackedRehearsal = { view, owner, tally, stop, finished: Promise.resolve() }
    const finished = this.#run(tracked, spec, seeds, request)
    this.#tracked.set(id, Object.assign(tracked, { finished }))
    this.#evictOldest(owner)
    return view
  }

  async #run(
    tracked: TrackedRehearsal,
    spec: RehearsalSpec,
    seeds: readonly number[],
    { limits = {} }: RehearsalRequest,
  ): Promise<void> {
    const { rehearser, clock, logger, version } = this.#options
    const { stop, tally } = tracked
    const cancelTimer = clock.startTimer(REHEARSAL_WALL_MS_MAX, () => stop.abort())
    let failure: unknown
    try {
      await rehearser.run(spec, seeds, {
        signal: stop.signal,
        onOutcome: outcome => {
          tally.add(outcome)
          this.#update(tracked, { runs: tally.runs, ends: tally.ends })
        },
      })
    } catch (error) {
      failure = error
      logger.error({ err: error, rehearsal: tracked.view.id }, 'rehearsal failed')
    }
    cancelTimer()
    const report = buildRehearsalReport(tally, { spec, seeds, version, limits, notes: tracked.view.notes })
    const ended = failure === undefined && tally.runs === seeds.length ? 'done' : 'cancelled'
    const state: RehearsalState = failure === undefined ? ended : 'failed'
    const error = failure === undefined ? {} : { error: errorOf(failure) }
    this.#update(tracked, { state, finishedAt: isoTime(clock.wallMs()), report, ...error })
  }

  #update(tracked: TrackedRehearsal, changes: Partial<RehearsalView>): void {
    tracked.view = { ...tracked.view, ...changes }
    for (const listener of this.#listeners.get(tracked.view.id) ?? []) listener()
  }

  #find(id: string, principal: string): TrackedRehearsal {
    const tracked = this.#tracked.get(id)
    if (tracked !== undefined && isVisibleTo(this.#options.callerOf(principal), tracked)) return tracked
    throw new KonorError('KONOR_ENGINE_NOT_FOUND', `rehearsal ${id} not found on this central`, {
      details: { id },
    })
  }

  #refuseBusy(identity: string): void {
    const running = [...this.#tracked.values()].filter(({ view }) => view.state === 'running')
    const own = running.find(({ owner }) => owner === identity)
    if (own !== undefined || this.#preparing.has(identity)) {
      const which = own?.view.id ?? 'one that is about to start'
      throw new KonorError('KONOR_REHEARSAL_BUSY', `a rehearsal is already running: ${which}`, {
        details: { bound: 'REHEARSALS_RUNNING_MAX', max: 1 },
      })
    }
    if (running.length + this.#preparing.size < REHEARSALS_RUNNING_MAX) return
    const message = `other callers are running ${REHEARSALS_RUNNING_MAX} rehearsals: try again in a few minutes`
    throw new KonorError('KONOR_REHEARSAL_BUSY', message, {
      details: { bound: 'REHEARSALS_RUNNING_MAX', max: REHEARSALS_RUNNING_MAX },
    })
  }

  /** Evicts an old rehearsal if the new one exceeds a retention limit. */
  #evictOldest(identity: string): void {
    const all = [...this.#tracked.values()]
    const counts = new Map<string, number>()
    for (const { owner } of all) counts.set(owner, (counts.get(owner) ?? 0) + 1)
    const countOf = (owner: string): number => counts.get(owner) ?? 0
    if (countOf(identity) <= REHEARSALS_KEPT_MAX && all.length <= REHEARSALS_KEPT_TOTAL_MAX) return
    // The sort is stable, so this is the oldest rehearsal of the caller that has the most.
    const [oldest] = all
      .filter(({ view }) => view.state !== 'running')
      .sort((a, b) => countOf(b.owner) - countOf(a.owner))
    if (oldest !== undefined) this.#tracked.delete(oldest.view.id)
  }
}

function isVisibleTo({ identity, isOperator }: RehearsalCaller, { owner }: TrackedRehearsal): boolean {
  return isOperator || owner === identity
}

function seedsOf({ seeds = SEEDS_DEFAULT, seed = 1 }: RehearsalRequest): readonly number[] {
  if (seeds > CENTRAL_SEEDS_MAX) throw tooLarge('CENTRAL_SEEDS_MAX', CENTRAL_SEEDS_MAX, 'seeds')
  return Array.from({ length: seeds }, (_, index) => seed + index)
}

function refuseTooLarge({ nodes }: RehearsalTopology): void {
  if (nodes.length > REHEARSAL_NODES_MAX) throw tooLarge('REHEARSAL_NODES_MAX', REHEARSAL_NODES_MAX, 'nodes')
}

function tooLarge(bound: string, max: number, what: string): KonorError {
  const message = `a rehearsal on central supports at most ${max} ${what}`
  return new KonorError('KONOR_REHEARSAL_TOO_LARGE', message, { details: { bound, max } })
}

function errorOf(failure: unknown): { code: string; message: string } {
  const message = failure instanceof Error ? failure.message : String(failure)
  return { code: isKonorError(failure) ? failure.code : 'KONOR_REHEARSAL_WORKER', message }
}
