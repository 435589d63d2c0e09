import type { Holder } from '../../control/caller.ts'

/** Somebody at a browser. It may do what the key that was shown may, or the person, as long as they may. */
export interface Session {
  readonly id: string
  readonly holder: Holder
  readonly untilMs: number
}
