import type { Cluster } from '../cluster/cluster.ts'
import type { Violation } from './evidence.ts'

/** Time that a process may take to notice that its agent exited. Its connection closes immediately. */
const NOTICED_MS = 2_000

/**
 * Checks guarantee 5 on the process side: a process without an agent must report its snapshot as stale. The simulator
 * calls this every second.
 */
export function unreportedStaleness({ processes, agents, world }: Cluster): Violation[] {
  const sinceMs = world.nowMs - NOTICED_MS
  const busy = new Set(
    world.lifetimes
      .filter(({ name, machine, toMs = Infinity }) => name === `${machine}/agent` && toMs >= sinceMs)
      .map(({ machine }) => machine),
  )
  return [...processes].flatMap(([name, { program, snapshot, machine, options }]) => {
    if (program === undefined || snapshot === undefined || snapshot.stale) return []
    if (busy.has(machine.name) || agents.get(machine.name)?.program !== undefined) return []
    const { fromMs, suspensions: stands } = program.lifetime
    const hadTime = fromMs <= sinceMs && stands.every(({ toMs = Infinity }) => toMs < sinceMs)
    return hadTime ? [{ promise: 5, what: `${name} reports ${options.group} as fresh without an agent` }] : []
  })
}
