// What a rollout showed about its change. The group stores it when the rollout ends.

import type { RequestCount } from './request-counts.ts'
import type { Revision } from './revision.ts'

/** Maximum number of services that a verdict names. */
export const UNLOADED_SERVICES_MAX = 16

/** The only bases that can replace a stored one. */
export type LaterHarm = 'rejections' | 'failure-after-commit'

export type VerdictBasis =
  | LaterHarm
  | 'failed-requests'
  | 'worse-requests'
  | 'warning'
  | 'failed-check'
  | 'passed-requests'
  | 'passed-checks'
  | 'pending'
  | 'unclear'
  | 'few-requests'
  | 'unloaded'
  | 'unwatched'
  | 'skipped'
  | 'stopped'
  | 'unrecorded'

/** A service whose acknowledgement shows only that the change was delivered. */
export interface UnloadedService {
  readonly process: string
  readonly cause: 'never' | 'unverified' | 'idle'
  /** Set for `idle`. */
  readonly node?: string
}

export interface Verdict {
  readonly revision: Revision
  readonly result: 'harmed' | 'tested' | 'untested'
  readonly basis: VerdictBasis
  readonly nodes: { readonly reached: number; readonly total: number }
  readonly requests?: Readonly<Record<'changed' | 'unchanged', RequestCount>>
  /** Where the judge of requests found harm. */
  readonly process?: string
  readonly route?: string
  readonly unloaded?: readonly UnloadedService[]
}
