// Requests that begin to fail after the commit.

import { type Boundary, expect, onFirst, type Stage } from './boundary.ts'

/** The write commits within 8 s. */
const GUARDED = { uses: ['guarded'], options: { bake: '2s' }, nodes: 1 } as const
const COMMITS = { ...GUARDED, before: ({ wait }: Stage) => wait(10), ...expect('commits', 2, 8) }
const SOAKS = { ...COMMITS, soak: '50s' }

/** Both times are in seconds after the load. */
function failing(nodes: number, fromS: number, toS: number, meanwhile?: (stage: Stage) => unknown) {
  return onFirst(nodes, [fromS], async ({ traffic }, stage) => {
    Object.assign(traffic, { perSecond: 10, failureRate: 1 })
    void meanwhile?.(stage)
    await stage.wait(toS - fromS)
    Object.assign(traffic, { perSecond: 10, failureRate: 0 })
  })
}

function setTraffic(traffic: Partial<Stage['services'][number]['traffic']>, afterS = 0) {
  return async ({ services, wait }: Stage) => {
    await wait(afterS)
    for (const service of services) Object.assign(service.traffic, traffic)
    await wait(20)
  }
}

const ALERTS = { untilS: 60, alertsFromS: 40 }
const QUIET = { untilS: 60 }

export const FLAG_BOUNDARIES: readonly Boundary[] = [
  {
    ...COMMITS,
    title: 'requests fail for 28 s after the commit',
    onLoad: failing(1, 10, 38),
    afterwards: QUIET,
  },
  {
    ...COMMITS,
    title: 'requests fail for 33 s after the commit',
    onLoad: failing(1, 10, 43),
    afterwards: ALERTS,
  },
  ...[3, 4].map(nodes => ({
    ...COMMITS,
    title: `2 of ${nodes} nodes fail requests after the commit`,
    nodes,
    onLoad: failing(2, 10, 60),
    afterwards: nodes === 3 ? ALERTS : QUIET,
  })),
  {
    ...COMMITS,
    title: 'requests fail after the commit as before',
    before: setTraffic({ failureRate: 0.6 }),
    afterwards: QUIET,
  },
  {
    ...COMMITS,
    title: 'requests fail after an urgent change',
    isUrgent: true,
    onLoad: failing(1, 10, 60),
    afterwards: QUIET,
    ...expect('commits', 0, 1),
  },
  {
    ...COMMITS,
    title: 'another change follows while requests fail',
    onLoad: failing(1, 10, 70, ({ wait, write }) => wait(45).then(write)),
    afterwards: { ...ALERTS, untilS: 70, commits: 2 },
  },
  {
    ...COMMITS,
    title: 'a retry ignores requests',
    onLoad: async ({ wait, retryIgnoringRequests }, { traffic }) => {
      traffic.failureRate = 1
      await wait(45)
      await retryIgnoringRequests()
    },
    afterwards: { untilS: 100, commits: 1 },
    ...expect('rolls back', 30, 42),
  },
  {
    ...SOAKS,
    title: 'requests fail for 28 s of a soak',
    onLoad: failing(1, 10, 38),
    ...expect('commits', 52, 58),
  },
  ...[3, 4].map(nodes => ({
    ...SOAKS,
    title: `1 of ${nodes} nodes fails requests for 45 s of a soak`,
    nodes,
    onLoad: failing(1, 10, 55),
    ...(nodes === 3 ? expect('commits', 75, 96) : expect('commits', 52, 58)),
  })),
  {
    ...SOAKS,
    title: 'an idle service fails requests during a soak',
    isIdle: true,
    onLoad: failing(1, 10, 55),
    // Without a baseline, the recovery starts with an interval in which up to half of the requests failed.
    ...expect('commits', 72, 96),
  },
  {
    ...SOAKS,
    title: 'a flagged service has no requests for 20 s of a soak',
    onLoad: failing(1, 10, 65, setTraffic({ perSecond: 0 }, 35)),
    ...expect('commits', 85, 106),
  },
]
