/** One of the centrals of a cluster. */
export interface CentralView {
  readonly name: string
  readonly role: 'leading' | 'following' | 'looking'
  readonly epoch: number
  /** Where REST is. */
  readonly url: string
  /** Records that it has not folded yet. */
  readonly behind: number
  /** When it took its role. */
  readonly since: string
  /** Why it would not take the lead now. */
  readonly unable?: string
}

/** What came of a hand-over. `from` and `leader` are the same when the central that was named led already. */
export interface HandOverView {
  readonly from: string
  readonly leader: string
  readonly epoch: number
}
