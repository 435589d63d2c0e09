// Whether each process of a group counts requests. The CLI and the inspector use the same words.

/** In the order in which views list them. */
export const COVERAGE_TEXTS = {
  failing: 'its requests are clearly worse than before a change',
  unsupported: 'it cannot count requests',
  uncounted: 'it has never counted a request, or has lost its access log or metrics',
  unknown: 'the agent is too old to report whether it counts requests',
  idle: 'it counted requests earlier, but none in the last hour',
  canary: 'it counts the requests of a canary pod, and then those of its Deployment',
  counted: 'it counts requests',
} as const

export type CoverageState = keyof typeof COVERAGE_TEXTS

export interface RequestCoverage {
  readonly process: string
  readonly state: CoverageState
  readonly nodes: number
}
