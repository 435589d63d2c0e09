import type { Cluster } from '../cluster/cluster.ts'
import type { Violation } from './evidence.ts'

/** So long after its agent has ended a process may take to notice: its connection is closed at once. */
const NOTICED_MS = 2_000

/**
 * Promise 5, as a process sees it: what nobody keeps up to date is called stale. While there is no agent, nobody does.
 * Asked each second.
 */
export function unknownStaleness({ processes, agents, world }: Cluster): Violation[] {
  const sinceMs = world.nowMs - NOTICED_MS
  const busy = new Set(
    world.lives
      .filter(({ name, machine, toMs = Infinity }) => name === `${machine}/agent` && toMs >= sinceMs)
      .map(({ machine }) => machine),
  )
  return [...processes].flatMap(([name, { program, snapshot, machine, options }]) => {
    if (program === undefined || snapshot === undefined || snapshot.stale) return []
    if (busy.has(machine.name) || agents.get(machine.name)?.program !== undefined) return []
    const { fromMs, stands } = program.life
    const hadTime = fromMs <= sinceMs && stands.every(({ toMs = Infinity }) => toMs < sinceMs)
    return hadTime ? [{ promise: 5, what: `${name} reports ${options.group} as fresh without an agent` }] : []
  })
}
