/** How a revision reaches a process. Most revisions have none of these fields. */
export interface RevisionMark {
  /**
   * `trial`: an ordinary candidate under a policy with a bake.
   * `immediate`: a rollback, an undo or an urgent change. It may reach all nodes at once.
   */
  readonly kind?: 'trial' | 'immediate'
  /** The failed requests of this trial are intended. */
  readonly ignoreRequests?: true
  /** Refusals count as failed requests in this trial. */
  readonly onRefusals?: 'rollback'
}
