/** A detector's verdict after one step. `undefined` means no change. */
export type AnomalyChange = 'raise' | 'clear' | undefined

/** A detector's state and the verdict of its last step. */
export interface Detected<State> {
  readonly state: State
  readonly verdict: AnomalyChange
}
