// The most used views, as types only, and pagination. Importing this file loads no schema.
export type * from './config-views.ts'
export type * from './diff-views.ts'
export type * from './document-views.ts'
export type * from './event-views.ts'
export type * from './group-views.ts'
export type * from './job-views.ts'
export type * from './node-views.ts'
export type * from './policy-views.ts'
export type * from './submission-views.ts'
export type * from './token-views.ts'
export type * from './value-views.ts'

export interface PageRequest {
  readonly limit: number
  readonly cursor?: string
}

/** A request for a page of journal history, newest first. */
export interface HistoryRequest extends PageRequest {
  /** The newest record to include in the first page. Defaults to the newest record. */
  readonly atSeq?: number
}

export interface Page<Item> {
  readonly items: readonly Item[]
  readonly next: string | null
}
