/** The share covers this many of the newest lines, so it recovers after a fix. */
export const RECENT_LINES_MAX = 500
/** Older lines are forgotten, so the stray lines of a quiet log do not add up. */
export const RECENT_MS = 3_600_000
/** Fewer unreadable lines are strays. */
export const UNREAD_LINES_MIN = 10
const UNREAD_SHARE_MAX = 0.1

/** Tracks how many of a log's recent request lines were unreadable. */
export class UnreadShare {
  /** Oldest first. */
  readonly #lines: { readonly atMs: number; readonly isUnread: boolean }[] = []
  #unread = 0

  add(isUnread: boolean, atMs: number): void {
    this.#lines.push({ atMs, isUnread })
    if (isUnread) this.#unread++
    if (this.#lines.length > RECENT_LINES_MAX) this.#dropOldest()
  }

  isTooHigh(nowMs: number): boolean {
    while ((this.#lines[0]?.atMs ?? Infinity) <= nowMs - RECENT_MS) this.#dropOldest()
    return this.#unread >= UNREAD_LINES_MIN && this.#unread > UNREAD_SHARE_MAX * this.#lines.length
  }

  #dropOldest(): void {
    if (this.#lines.shift()?.isUnread) this.#unread--
  }
}
