/** One record of the journal: a moment that a state can be shown at. */
export interface RecordView {
  readonly seq: number
  readonly at: string
  /** Types and addresses of its first events; `more` counts the others. */
  readonly events: readonly { readonly type: string; readonly address: string }[]
  readonly more?: number
  /** Who did what, where somebody did. */
  readonly by?: string
  readonly action?: string
}

export interface RecordsView {
  readonly items: readonly RecordView[]
  /** The oldest moment that can be shown, and the newest record. */
  readonly first: number
  readonly last: number
}

/** The record that was the newest at some time: what central knew then, it knew from `at` until `until`. */
export interface MomentView {
  readonly seq: number
  readonly at: string
  /** The time of the next record; left out while there is none. */
  readonly until?: string
}

/** One record with what its actors said to one another, in that order. */
export interface RecordDetailView extends RecordView {
  readonly inputs: readonly { readonly route: string; readonly by: string }[]
  /** `from` is `router` for what an input asked for itself. */
  readonly messages: readonly { readonly from: string; readonly to: string; readonly event: string }[]
  /** Messages beyond those. */
  readonly moreMessages?: number
}
