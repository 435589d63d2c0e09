// Which processes of a group are judged by their requests. The CLI, previews and the inspector use the same words.

/** In the order in which views list them. */
export const COVERAGE_TEXTS = {
  failing: 'its requests are clearly worse than before a change',
  unsupported:
    'it cannot count requests. konor run needs --access-log or --scrape. An SDK needs an upgrade. kube-sync needs a canary with scrape',
  uncounted:
    'it has never counted a request, or cannot read its access log. If it serves requests, an SDK needs its HTTP middleware or countRequest. konor run needs an --access-log or --scrape that shows requests: see the output of konor run for the cause',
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

/** Whether a change that fails every request of the process would commit. */
export function isUnprotected({ state }: RequestCoverage): boolean {
  return state === 'unsupported' || state === 'uncounted'
}

export function coverageLabel(one: RequestCoverage): string {
  return isUnprotected(one)
    ? 'unprotected'
    : ['counted', 'canary'].includes(one.state)
      ? 'protected'
      : one.state
}
