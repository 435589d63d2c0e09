// Tracks how long each process has run a candidate without interruption, and how often it crashed.
// A policy waits for this evidence, so a crash loop cannot pass a bake by being up at the right moment.

import type { StoredBake } from '../store/group-record.ts'
import type { Liveness, Now } from './group-input.ts'
import { GONE_AFTER_MS } from './process-table.ts'
import { RECONNECT_MS, RESTART_MS } from './ack-round.ts'

/** A process that starts during the bake and exits cleanly within this time is a one-off command. */
export const ONE_OFF_MS = 5_000
/** A service that stops cleanly may be restarting for this long. */
export const STOP_GRACE_MS = 20_000
/** A process that names keys which need a restart, and stops within this time, stops because of the change. */
const REQUESTED_STOP_MS = 60_000
/** A process may be unhealthy for this long, even if the bake is shorter. */
export const UNHEALTHY_MIN_MS = 10_000
/** A process that served requests fails its node after this many unanswered polls. There is one per second. */
export const HUNG_AFTER_POLLS = 15
/** Maximum number of process names per bake. Bounds the stored record. */
export const TRACKED_MAX = 64

/** The bake of one activation. All times are monotonic milliseconds unless they are named `wall`. */
export interface Bake {
  readonly activation: number
  readonly rules: StoredBake['rules']
  readonly processes: ReadonlyMap<string, TrackedProcess>
  /** A process that served requests, and no longer answers. */
  readonly hung?: string
  /** The services outside `spec.processes` that have stopped cleanly at some time. */
  readonly ended?: readonly string[]
}

/** A process by name. It is up while at least one of its instances is connected, so a pool may replace workers. */
export interface TrackedProcess {
  /** The bake waits for a service to return. Any other process may be a one-off command. */
  readonly isService: boolean
  readonly restarts: number
  readonly crashes: number
  /** The counters when the process last finished a bake. */
  readonly bakedAt?: { readonly restarts: number; readonly crashes: number }
  readonly run: Run
}

type Run =
  /** Connected, and has not acknowledged the candidate yet. A replacement inherits the uptime of its pool. */
  | { readonly is: 'starting'; readonly dueMs: number; readonly poolUpSinceMs?: number }
  | { readonly is: 'baking' | 'baked'; readonly upSinceMs: number; readonly isLagging?: boolean }
  /** An instance is unhealthy. The uptime stays at `upMs`, and the node fails at `dueMs`. */
  | { readonly is: 'unhealthy'; readonly upMs: number; readonly dueMs: number }
  /** The connection is lost. The same run continues if the instance reconnects before `dueMs`. */
  | {
      readonly is: 'disconnected'
      readonly instance: string
      readonly upSinceMs: number | null
      readonly wallMs: number
      readonly dueMs: number
      /**
       * False on a stand-in, and if the crash of its pool is already counted. Also false after an agent restart, when
       * `exposure.ts` decides whether it crashed.
       */
      readonly isCrash: boolean
    }
  /** Not running. A process that is not a service is dropped at `dueMs`. For a service, the grace ends then. */
  | {
      readonly is: 'down'
      readonly instance: string
      readonly wallMs: number
      readonly dueMs: number
      /** `change`: it crashed, or stopped in response to the candidate. `unseen`: it ended while the agent was down. */
      readonly cause: 'stop' | 'change' | 'unseen'
    }

interface Instance {
  readonly process: string
  readonly instance: string
}

/**
 * @param connected the processes that are running when the bake starts, and whether each has acknowledged the
 * candidate.
 * @param earlier the crash counts of the services from an earlier activation of the candidate. The bake waits for them.
 */
export function startBake(
  activation: number,
  rules: Bake['rules'],
  connected: readonly { readonly process: string; readonly hasAcknowledged: boolean }[],
  earlier: ReadonlyMap<string, number>,
  now: Now,
): Bake {
  let bake: Bake = { activation, rules, processes: new Map() }
  for (const process of earlier.keys())
    bake = withProcess(bake, process, serviceProcess(unseenRun(null, now)))
  for (const { process } of connected)
    bake = withProcess(bake, process, serviceProcess(startingRun(bake, now)))
  for (const [process, crashes] of earlier) bake = withCrashesAdded(bake, process, crashes)
  for (const { process, hasAcknowledged } of connected)
    if (hasAcknowledged) bake = withAcknowledgement(bake, process, now)
  return bake
}

/** Counts crashes that this bake did not observe. */
export function withCrashesAdded(bake: Bake, process: string, added: number): Bake {
  const known = bake.processes.get(process)
  if (known === undefined || added === 0) return bake
  return withProcess(bake, process, { ...known, isService: true, crashes: known.crashes + added })
}

/** A worker has failed while a sibling stays connected. The pool's uptime starts again. */
export function withWorkerFailure(bake: Bake, process: string, isCrash: boolean, now: Now): Bake {
  const known = bake.processes.get(process)
  if (known === undefined) return bake
  let { run } = known
  if (run.is === 'starting') run = { is: 'starting', dueMs: run.dueMs }
  else if (run.is === 'unhealthy') run = { ...run, upMs: 0 }
  else run = { is: 'baking', upSinceMs: now.monotonicMs }
  const crashes = known.crashes + Number(isCrash)
  return withProcess(bake, process, { ...known, isService: true, crashes, run })
}

/** Forgets the crashes of an excused process, which would otherwise fail the node as soon as it has recovered. */
export function withoutCrashes(bake: Bake, process: string): Bake {
  const known = bake.processes.get(process)
  if (known === undefined || known.crashes + known.restarts === 0) return bake
  return withProcess(bake, process, { ...known, crashes: 0, restarts: 0 })
}

/** Returns the processes that have just lost their connection, and whose crash is not counted yet. */
export function suspectedCrashes(bake: Bake | null): readonly string[] {
  return [...(bake?.processes ?? [])].flatMap(([process, { run }]) =>
    run.is === 'disconnected' && run.isCrash ? process : [],
  )
}

/** The next policy of the rollout may have other rules. Uptime and crashes carry over. */
export function withRules(bake: Bake, rules: Bake['rules']): Bake {
  const names = ['bakeMs', 'maxRestarts', 'applyTimeoutMs', 'watchRequests'] as const
  if (names.every(name => bake.rules[name] === rules[name])) return bake
  const reopened = [...bake.processes].map(
    ([process, { bakedAt: _bakedAt, ...known }]): [string, TrackedProcess] => [
      process,
      known.run.is === 'baked' ? { ...known, run: { ...known.run, is: 'baking' } } : known,
    ],
  )
  return { ...bake, rules, processes: new Map(reopened) }
}

/**
 * Records that an instance connected.
 * @param isReconnect the instance already holds this activation.
 * @param isAwaited the process is expected on this node, or has crashed here before.
 */
export function withConnect(
  bake: Bake,
  { process, instance }: Instance,
  { isReconnect, isAwaited }: { readonly isReconnect: boolean; readonly isAwaited: boolean },
  now: Now,
): Bake {
  const known = bake.processes.get(process)
  if (known === undefined)
    return withProcess(bake, process, isAwaited ? serviceProcess(startingRun(bake, now)) : NEW_PROCESS)
  const { run } = known
  if (run.is !== 'disconnected' && run.is !== 'down') return bake
  if (run.is === 'disconnected' && (isReconnect || run.instance === instance)) {
    const { upSinceMs } = run
    return withProcess(bake, process, {
      ...known,
      run: upSinceMs === null ? startingRun(bake, now) : { is: 'baking', upSinceMs },
    })
  }
  return withProcess(bake, process, {
    ...(run.is === 'disconnected' ? withRunEnded(known, run, now) : known),
    isService: true,
    restarts: known.restarts + 1,
    run: startingRun(bake, now),
  })
}

/**
 * Records an instance's response to the candidate. The first response of a run starts its uptime. A rejection fails
 * the node.
 */
export function withAcknowledgement(bake: Bake, process: string, now: Now): Bake {
  const known = bake.processes.get(process)
  if (known !== undefined && known.run.is !== 'starting') return bake
  const inherited = known?.run.is === 'starting' ? known.run.poolUpSinceMs : undefined
  const run = { is: 'baking', upSinceMs: inherited ?? now.monotonicMs } as const
  return withProcess(bake, process, { ...UNKNOWN, ...known, run })
}

/** An instance restarts for the candidate. The bake waits for its replacement, and discards the earlier uptime. */
export function withRestart(bake: Bake, process: string, now: Now): Bake {
  const { restarts, crashes } = bake.processes.get(process) ?? UNKNOWN
  return withProcess(bake, process, { isService: true, restarts, crashes, run: startingRun(bake, now) })
}

/** An instance left, and no remaining sibling has acknowledged the candidate. One of them must now do so. */
export function withHandover(bake: Bake, process: string, now: Now): Bake {
  const known = bake.processes.get(process)
  if (known === undefined) return bake
  const last = resumeRun(known.run, now)
  if (last.is !== 'baking' && last.is !== 'baked') return bake
  const run = { ...startingRun(bake, now), poolUpSinceMs: last.upSinceMs }
  return withProcess(bake, process, { ...known, run })
}

/**
 * Stops the uptime of each process that has an unhealthy instance, and resumes that of the others. A process may stay
 * unhealthy for one bake time, and at most for the apply timeout. A blocked process has no deadline, and gets a new one
 * afterwards. Returns the same object if nothing changes.
 */
export function withHealth(
  bake: Bake,
  unhealthy: ReadonlyMap<string, string>,
  blocked: ReadonlySet<string>,
  now: Now,
): Bake {
  const { bakeMs, applyTimeoutMs } = bake.rules
  const dueMs = now.monotonicMs + Math.min(applyTimeoutMs, Math.max(bakeMs, UNHEALTHY_MIN_MS))
  let next = bake
  for (const [process, known] of bake.processes) {
    let { run } = known
    if (!unhealthy.has(process)) run = resumeRun(run, now)
    else if (run.is === 'baking' || run.is === 'baked')
      run = { is: 'unhealthy', upMs: now.monotonicMs - run.upSinceMs, dueMs }
    if (run.is === 'unhealthy' || (run.is === 'starting' && known.isService)) {
      const isStopped = run.dueMs === Infinity
      const newDueMs = run.is === 'starting' ? startingRun(bake, now).dueMs : dueMs
      if (blocked.has(process) !== isStopped) run = { ...run, dueMs: isStopped ? newDueMs : Infinity }
    }
    if (run !== known.run) next = withProcess(next, process, { ...known, run })
  }
  return next
}

/**
 * With `watchRequests`, an open connection does not prove uptime. A polled process finishes its bake only by answering
 * after the bake time. Returns the same object if nothing changes.
 */
export function withLiveness(bake: Bake, polled: ReadonlyMap<string, Liveness>, now: Now): Bake {
  let next = bake
  for (const [process, known] of bake.processes) {
    const { run } = known
    const { aliveMs = now.monotonicMs, isLagging = false, isSilent, isHung } = polled.get(process) ?? {}
    if (isHung) next = { ...next, hung: process }
    if (run.is !== 'baking' && run.is !== 'baked') continue
    const hasLasted = run.is === 'baked' || aliveMs >= run.upSinceMs + bake.rules.bakeMs
    const is = hasLasted && !isSilent ? 'baked' : 'baking'
    if (is !== run.is || isLagging !== (run.isLagging ?? false))
      next = withProcess(next, process, { ...known, run: { ...run, is, isLagging } })
  }
  return next
}

/** Returns when the next process will have been up for the whole bake, or infinity if none is baking. */
export function nextUptimeEndMs({ processes, rules }: Bake): number {
  const ends = [...processes.values()].flatMap(({ run }) =>
    run.is === 'baking' ? run.upSinceMs + rules.bakeMs : [],
  )
  return Math.min(Infinity, ...ends)
}

function resumeRun(run: Run, now: Now): Run {
  return run.is === 'unhealthy' ? { is: 'baking', upSinceMs: now.monotonicMs - run.upMs } : run
}

/**
 * Whether the process has crashed, or restarted twice, without finishing a bake. After a finished one it takes three
 * restarts, because in a large fleet a deploy and a reboot always coincide on some node.
 */
export function isUnstable({ restarts, crashes, bakedAt }: TrackedProcess): boolean {
  if (bakedAt === undefined) return crashes > 0 || restarts >= 2
  return crashes > bakedAt.crashes || restarts - bakedAt.restarts >= 3
}

interface Stop {
  /** `spec.processes` omits the process, so it may be a cron job that met the activation. */
  readonly isUnlisted: boolean
  /** The instance had named keys that need a restart. */
  readonly needsRestart: boolean
  readonly connectedAtMs: number
}

/** The last instance of a process sent `bye`. */
export function withStop(
  bake: Bake,
  { process, instance }: Instance,
  { isUnlisted, needsRestart, connectedAtMs }: Stop,
  now: Now,
): Bake {
  const known = bake.processes.get(process)
  if (known === undefined) return bake
  const upMs = now.monotonicMs - (upSince(known.run) ?? now.monotonicMs)
  const isRequested = needsRestart && upMs < REQUESTED_STOP_MS
  const hasEnded = known.isService && isUnlisted && !isRequested && !isUnstable(known)
  const next = hasEnded ? withEnded(bake, process) : bake
  const isService = known.isService && !hasEnded
  const lifeMs = hasEnded ? Math.max(upMs, now.monotonicMs - connectedAtMs) : upMs
  if (!isService && lifeMs < ONE_OFF_MS && known.restarts === 0) return withProcess(next, process, undefined)
  // A supervisor restarts a service within `RESTART_MS`, which distinguishes it from a long one-off command.
  const dueMs = now.monotonicMs + (isService ? STOP_GRACE_MS : RESTART_MS)
  const cause = isRequested || known.run.is === 'starting' ? 'change' : 'stop'
  const run = { is: 'down', instance, wallMs: now.wallMs, dueMs, cause } as const
  return withProcess(next, process, { ...known, isService, run })
}

/** Stops waiting for the services that stopped cleanly and are no longer listed, as after a rename. */
export function withoutUnlisted(bake: Bake, isUnlisted: (process: string) => boolean): Bake {
  let next = bake
  for (const [process, known] of bake.processes) {
    const { isService, run } = known
    if (isService && run.is === 'down' && run.cause === 'stop' && !isUnstable(known) && isUnlisted(process))
      next = withProcess(withEnded(next, process), process, undefined)
  }
  return next
}

function withEnded(bake: Bake, process: string): Bake {
  return { ...bake, ended: [...new Set(bake.ended).add(process)].slice(0, TRACKED_MAX) }
}

/** The last instance of a process lost its connection without `bye`. */
export function withDisconnect(bake: Bake, { process, instance }: Instance, now: Now, isCrash = true): Bake {
  const known = bake.processes.get(process)
  const upSinceMs = known === undefined ? null : upSince(known.run)
  const dueMs = now.monotonicMs + GONE_AFTER_MS
  const run = { is: 'disconnected', instance, upSinceMs, wallMs: now.wallMs, dueMs, isCrash } as const
  return withProcess(bake, process, { ...UNKNOWN, ...known, run })
}

/** Applies the transitions that are due. Returns the same object if there are none. */
export function withBakeTime(bake: Bake, now: Now): Bake {
  let next = bake
  for (const [process, known] of bake.processes) {
    const { run } = known
    if (dueMsOf(bake, run) > now.monotonicMs) continue
    if (run.is === 'baking') next = withProcess(next, process, { ...known, run: { ...run, is: 'baked' } })
    if (run.is === 'down')
      next = withProcess(
        next,
        process,
        known.isService ? { ...known, run: { ...run, dueMs: Infinity } } : undefined,
      )
    if (run.is === 'disconnected') {
      const isOneOff = !run.isCrash && !known.isService
      next = withProcess(next, process, isOneOff ? undefined : withRunEnded(known, run, now))
    }
  }
  return next
}

/** Returns the next time at which the result of `withBakeTime` or `bakeFailure` changes. */
export function bakeDueAtMs(bake: Bake): number {
  return Math.min(Infinity, ...[...bake.processes.values()].map(({ run }) => dueMsOf(bake, run)))
}

/** Whether some process has not yet been up for the whole bake. */
export function isBaking(bake: Bake | null): boolean {
  return bake !== null && [...bake.processes.values()].some(({ run }) => run.is !== 'baked')
}

export type BakeFailure =
  | { readonly process: string; readonly is: 'crash-loop'; readonly crashes: number }
  | { readonly process: string; readonly is: 'unacknowledged' | 'unhealthy' | 'hung' }

/** Returns the first process that fails the node, because it crashed too often, hangs or stays unhealthy. */
export function bakeFailure({ processes, rules, hung }: Bake, now: Now): BakeFailure | undefined {
  if (hung !== undefined) return { process: hung, is: 'hung' }
  for (const [process, { crashes, run }] of processes) {
    if (crashes > rules.maxRestarts) return { process, is: 'crash-loop', crashes }
    if (run.is === 'starting' && run.dueMs <= now.monotonicMs) return { process, is: 'unacknowledged' }
    if (run.is === 'unhealthy' && run.dueMs <= now.monotonicMs) return { process, is: 'unhealthy' }
  }
  return undefined
}

/** Serializes the bake, so that an agent restart resets neither uptime nor crash counts. */
export function storedBake({ activation, rules, processes }: Bake, now: Now): StoredBake {
  const stored = [...processes].map(([process, { run, ...counters }]) => {
    const upSinceMs = upSince(run)
    const upSinceWallMs = upSinceMs === null ? null : Math.ceil(now.wallMs - (now.monotonicMs - upSinceMs))
    return { process, ...counters, upSinceWallMs }
  })
  return { activation, rules, processes: stored }
}

/** Each process counts as disconnected until it reconnects and shows that it kept running. */
export function restoredBake({ activation, rules, processes }: StoredBake, now: Now): Bake {
  const restored = processes.map(({ process, upSinceWallMs, ...counters }) => {
    const upSinceMs =
      upSinceWallMs === null ? null : now.monotonicMs - Math.max(0, now.wallMs - upSinceWallMs)
    return [process, { ...counters, run: unseenRun(upSinceMs, now) }] as const
  })
  return { activation, rules, processes: new Map(restored) }
}

/** Whether two bakes store the same services, uptimes and counters. */
export function isSameStoredBake(one: Bake, other: Bake): boolean {
  const storedFields = ({ rules, processes }: Bake): string =>
    JSON.stringify([
      rules,
      [...processes].flatMap(([process, { isService, restarts, crashes, run }]) =>
        isService ? [[process, restarts, crashes, upSince(run)]] : [],
      ),
    ])
  return one === other || storedFields(one) === storedFields(other)
}

const UNKNOWN = { isService: false, restarts: 0, crashes: 0 } as const
/**
 * A new process blocks the bake from the moment it starts. It has no deadline, because it may be a busy one-off
 * command.
 */
const NEW_PROCESS: TrackedProcess = { ...UNKNOWN, run: { is: 'starting', dueMs: Infinity } }
const UNKNOWN_INSTANCE = 'unknown'

function serviceProcess(run: Run): TrackedProcess {
  return { ...UNKNOWN, isService: true, run }
}

function startingRun({ rules }: Bake, now: Now): Extract<Run, { readonly is: 'starting' }> {
  return { is: 'starting', dueMs: now.monotonicMs + rules.applyTimeoutMs }
}

function unseenRun(upSinceMs: number | null, { monotonicMs, wallMs }: Now): Run {
  const dueMs = monotonicMs + RECONNECT_MS
  return { is: 'disconnected', instance: UNKNOWN_INSTANCE, upSinceMs, wallMs, dueMs, isCrash: false }
}

/** The disconnected instance did not reconnect, so its run is over. */
function withRunEnded(
  known: TrackedProcess,
  { instance, isCrash }: Extract<Run, { readonly is: 'disconnected' }>,
  now: Now,
): TrackedProcess {
  const dueMs = isCrash ? Infinity : now.monotonicMs + STOP_GRACE_MS
  const run = {
    is: 'down',
    instance,
    wallMs: now.wallMs,
    dueMs,
    cause: isCrash ? 'change' : 'unseen',
  } as const
  return { ...known, isService: true, run, crashes: known.crashes + Number(isCrash) }
}

function upSince(run: Run): number | null {
  return 'upSinceMs' in run ? run.upSinceMs : null
}

function dueMsOf({ rules }: Bake, run: Run): number {
  if ('dueMs' in run) return run.dueMs
  return run.is === 'baking' && rules.watchRequests !== true ? run.upSinceMs + rules.bakeMs : Infinity
}

function withProcess(bake: Bake, process: string, tracked: TrackedProcess | undefined): Bake {
  const processes = new Map(bake.processes)
  if (tracked === undefined) processes.delete(process)
  else if (processes.has(process) || processes.size < TRACKED_MAX)
    processes.set(process, withBakeRecorded(tracked))
  return { ...bake, processes }
}

function withBakeRecorded(tracked: TrackedProcess): TrackedProcess {
  const { run, restarts, crashes } = tracked
  return run.is === 'baked' ? { ...tracked, bakedAt: { restarts, crashes } } : tracked
}
