import {
  REQUEST_PROCESSES_MAX,
  REQUESTS_PER_SLOT_MAX,
  type RouteCount,
  WORK_NAMES_MAX,
  WORK_SLOT_MS,
  WORK_SLOTS_MAX,
} from '../../actors/domain/request-counts.ts'
import type { ProcessWork } from '../../actors/domain/request-reports.ts'
import { methodOf } from '../../actors/domain/route-counts.ts'

/** The counts of one name, by slot. The oldest slot comes first. */
type Counts = Map<number, number>

/**
 * The work that a group's processes count under their own names. A rollback removes the candidate's time, so a second
 * bad change is compared with the work before the first.
 */
export class WorkHistory {
  /** By process name, and then by the name of the work. */
  readonly #processes = new Map<string, Map<string, Counts>>()
  /** The total time of the candidates that were rolled back. */
  #removedMs = 0
  /** The slot in which the candidate began, and the history before it. */
  #before: { readonly atMs: number; readonly counts: ReadonlyMap<Counts, Counts> } | undefined

  add(process: string, routes: readonly RouteCount[], nowMs: number): void {
    const slot = this.#slotAt(nowMs)
    for (const { route = '', total } of routes.filter(isNamedWork)) {
      const counts = this.#open(process, route, slot)
      counts?.set(slot, Math.min(REQUESTS_PER_SLOT_MAX, (counts.get(slot) ?? 0) + total))
      for (const old of counts?.keys() ?? []) {
        if (old > slot - WORK_SLOTS_MAX) break
        counts?.delete(old)
      }
    }
  }

  startCandidate(nowMs: number): void {
    const all = [...this.#processes.values()].flatMap(names => [...names.values()])
    this.#before = { atMs: nowMs, counts: new Map(all.map(one => [one, new Map(one)])) }
  }

  endCandidate(nowMs: number, isCommitted: boolean): void {
    const before = this.#before
    this.#before = undefined
    if (before === undefined || isCommitted) return
    this.#removedMs += nowMs - before.atMs
    for (const names of this.#processes.values())
      for (const [name, counts] of names)
        names.set(name, before.counts.get(counts) ?? new Map<number, number>())
  }

  reportOf(process: string, nowMs: number): ProcessWork {
    const now = this.#slotAt(nowMs)
    const names = [...(this.#processes.get(process) ?? [])].map(([name, own]) => {
      const [oldest = now] = own.keys()
      const length = Math.min(WORK_SLOTS_MAX, now - oldest + 1)
      return { name, counts: Array.from({ length }, (_, age) => own.get(now - age) ?? 0) }
    })
    return { process, names: names.filter(({ counts }) => counts.some(count => count > 0)) }
  }

  clear(): void {
    this.#processes.clear()
    this.#before = undefined
  }

  #slotAt(nowMs: number): number {
    return Math.floor((nowMs - this.#removedMs) / WORK_SLOT_MS)
  }

  /** A name keeps its place while it has counts. Returns undefined if there is no room. */
  #open(process: string, name: string, slot: number): Counts | undefined {
    const names = this.#processes.get(process) ?? new Map<string, Counts>()
    this.#processes.delete(process)
    this.#processes.set(process, names)
    const [oldest = ''] = this.#processes.keys()
    if (this.#processes.size > REQUEST_PROCESSES_MAX) this.#processes.delete(oldest)
    if (names.has(name)) return names.get(name)
    for (const [other, counts] of names)
      if (Math.max(...counts.keys()) <= slot - WORK_SLOTS_MAX) names.delete(other)
    return names.size < WORK_NAMES_MAX ? names.set(name, new Map()).get(name) : undefined
  }
}

/** A template begins with its method, and a gRPC method with a slash. Clients decide how often those are used. */
function isNamedWork({ route, path }: RouteCount): boolean {
  if (route === undefined || path !== undefined || route.startsWith('/')) return false
  const [first] = route.split(' ', 1)
  return first === route || methodOf(first) !== first
}
