import type { MemberId } from './messages.ts'

/** Maximum number of members whose deaths are tracked. The most recent deaths are retained. */
const REMEMBERED_MAX = 4_096
/** Maximum doublings of the wait for repeated deaths. */
const DOUBLINGS_MAX = 5

interface Deaths {
  count: number
  atMs: number
  /** When the recovery may be announced. Infinity while the member is down. */
  announceAtMs: number
}

/**
 * Suppresses announcements for a flapping member. The first recovery is announced immediately. A member that dies
 * again within the damping time must stay healthy for that time, doubled for each further death, before it is
 * announced as alive. Only announcements are delayed. The protocol sees every change.
 */
export class FlapDamper {
  readonly #dampingMs: number
  readonly #deaths = new Map<MemberId, Deaths>()
  readonly #waiting = new Set<MemberId>()

  constructor(dampingMs: number) {
    this.#dampingMs = dampingMs
  }

  /** Records a death. Returns whether to announce it, which is false if the recovery was never announced. */
  recordDeath(id: MemberId, nowMs: number): boolean {
    const before = this.#deaths.get(id)
    const announced = !this.#waiting.delete(id)
    const quietMs = before === undefined ? 0 : this.#waitMs(before.count) + this.#dampingMs
    const recent = before !== undefined && nowMs - before.atMs <= quietMs
    this.#deaths.delete(id)
    this.#deaths.set(id, { count: recent ? before.count + 1 : 1, atMs: nowMs, announceAtMs: Infinity })
    this.#bound()
    return announced
  }

  /** Records a recovery. Returns whether to announce it now. Otherwise `due` returns the member later. */
  recordReturn(id: MemberId, nowMs: number): boolean {
    const deaths = this.#deaths.get(id)
    if (deaths === undefined || deaths.count < 2) return true
    deaths.announceAtMs = nowMs + this.#waitMs(deaths.count)
    this.#waiting.add(id)
    return false
  }

  /** Restarts the wait of a member that is suspected again. Returns whether it was waiting. */
  recordSuspicion(id: MemberId, nowMs: number): boolean {
    const deaths = this.#deaths.get(id)
    if (deaths === undefined || !this.#waiting.has(id)) return false
    deaths.announceAtMs = nowMs + this.#waitMs(deaths.count)
    return true
  }

  forget(id: MemberId): void {
    this.#deaths.delete(id)
    this.#waiting.delete(id)
  }

  isWaiting(id: MemberId): boolean {
    return this.#waiting.has(id)
  }

  get nextMs(): number {
    let nextMs = Infinity
    for (const id of this.#waiting) nextMs = Math.min(nextMs, this.#deaths.get(id)?.announceAtMs ?? Infinity)
    return nextMs
  }

  /** Returns the members that have been healthy for long enough. */
  due(nowMs: number): MemberId[] {
    const dueIds = [...this.#waiting].filter(id => (this.#deaths.get(id)?.announceAtMs ?? 0) <= nowMs)
    for (const id of dueIds) this.#waiting.delete(id)
    return dueIds
  }

  #waitMs(count: number): number {
    return this.#dampingMs * 2 ** Math.min(DOUBLINGS_MAX, Math.max(0, count - 2))
  }

  #bound(): void {
    if (this.#deaths.size <= REMEMBERED_MAX) return
    for (const oldest of this.#deaths.keys()) {
      this.forget(oldest)
      return
    }
  }
}
