/** The job at the front of the queue that a queued job waits in. */
export interface JobBlocker {
  readonly job: string
  /** The group whose lock that job holds. */
  readonly group: string
  /** The command that ends the wait. Omitted while that job is starting or rolling back. */
  readonly command?: string
}
