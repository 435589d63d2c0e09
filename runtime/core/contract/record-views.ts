/** One journal record. The state can be viewed as of any record. */
export interface RecordView {
  readonly seq: number
  readonly at: string
  /** The types and addresses of its first events. `more` counts the rest. */
  readonly events: readonly { readonly type: string; readonly address: string }[]
  readonly more?: number
  /** The caller and action, if a caller caused the record. */
  readonly by?: string
  readonly action?: string
}

export interface RecordsView {
  readonly items: readonly RecordView[]
  /** The oldest viewable record, and the newest record. */
  readonly first: number
  readonly last: number
}

/** The newest record as of some time. Its state was current from `at` until `until`. */
export interface MomentView {
  readonly seq: number
  readonly at: string
  /** The time of the next record, if there is one. */
  readonly until?: string
}

/** One record with the messages that its actors sent, in order. */
export interface RecordDetailView extends RecordView {
  readonly inputs: readonly { readonly route: string; readonly by: string }[]
  /** `from` is `router` for messages that an input sent directly. */
  readonly messages: readonly { readonly from: string; readonly to: string; readonly event: string }[]
  /** The number of omitted messages. */
  readonly moreMessages?: number
}
