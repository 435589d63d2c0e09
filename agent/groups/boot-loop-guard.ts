/** Crashes within this time after an activation count against the revision. */
export const BOOT_LOOP_WINDOW_MS = 30_000
/** The number of instances of one process that must crash before the revision is blamed. */
export const BOOT_LOOP_CRASHES = 3

/**
 * Tracks crashes since the last activation that central requested. Null after a fallback, when no revision can be
 * blamed. Also null after a restart, unless that resumes a mitigation.
 */
export interface BootLoopGuard {
  readonly activatedAtMs: number
  /** Crash times, by process and instance. */
  readonly dead: ReadonlyMap<string, ReadonlyMap<string, number>>
}

export function newBootLoopGuard(activatedAtMs: number): BootLoopGuard {
  return { activatedAtMs, dead: new Map() }
}

/** Records that an instance exited abnormally or disconnected without `bye`. */
export function withCrash(
  guard: BootLoopGuard,
  process: string,
  instance: string,
  nowMs: number,
): BootLoopGuard {
  if (nowMs - guard.activatedAtMs > BOOT_LOOP_WINDOW_MS) return guard
  const instances = guard.dead.get(process) ?? new Map()
  // Stop counting at the threshold to bound memory.
  if (instances.size >= BOOT_LOOP_CRASHES) return guard
  return { ...guard, dead: new Map(guard.dead).set(process, new Map(instances).set(instance, nowMs)) }
}

/** The same instance reconnected, so its disconnect was not a crash. */
export function withReconnect(guard: BootLoopGuard, process: string, instance: string): BootLoopGuard {
  return withoutCrashes(guard, process, one => one === instance)
}

/**
 * An instance that connected at `connectedAtMs` accepted the revision or exited cleanly. The configuration therefore
 * did not cause the crashes of its siblings since then. A worker pool terminates its own workers in this way.
 */
export function withHealthyInstance(
  guard: BootLoopGuard,
  process: string,
  connectedAtMs: number,
): BootLoopGuard {
  return withoutCrashes(guard, process, (_, diedMs) => diedMs >= connectedAtMs)
}

/** Returns the process that is in a crash loop, if any. */
export function loopingProcess(
  { dead, activatedAtMs }: BootLoopGuard,
  nowMs: number,
  isExempt: (process: string) => boolean,
): string | undefined {
  if (nowMs - activatedAtMs > BOOT_LOOP_WINDOW_MS) return undefined
  for (const [process, instances] of dead)
    if (instances.size >= BOOT_LOOP_CRASHES && !isExempt(process)) return process
  return undefined
}

function withoutCrashes(
  guard: BootLoopGuard,
  process: string,
  isExempt: (instance: string, diedMs: number) => boolean,
): BootLoopGuard {
  const instances = [...(guard.dead.get(process) ?? [])]
  const rest = instances.filter(([instance, diedMs]) => !isExempt(instance, diedMs))
  return rest.length === instances.length
    ? guard
    : { ...guard, dead: new Map(guard.dead).set(process, new Map(rest)) }
}
