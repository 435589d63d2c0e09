// The verdicts on failed requests.

import type { SimulatedProcess } from '../../cluster/simulated-process.ts'
import { type Boundary, expect, onFirst, type Stage } from './boundary.ts'

/** The budget tolerates every node, so that only the requests can stop the change. */
const options = { waves: [1, '100%'], bake: '10s', failureBudget: '100%', progressTimeout: '15s' }
const GUARDED = { uses: ['guarded'], options, nodes: 2 } as const

const fail = ({ traffic }: SimulatedProcess) => (traffic.failureRate = 0.3)
const idle = ({ traffic }: SimulatedProcess) => (traffic.perSecond = 0)
const onLoad = onFirst(1, [0], fail)

function already(act: (service: SimulatedProcess) => unknown, seconds = 35) {
  return ({ services, wait }: Stage) => {
    services.forEach(act)
    return wait(seconds)
  }
}

export const REQUEST_BOUNDARIES: readonly Boundary[] = [
  ...(
    [
      ['10s', 30],
      ['60s', 30],
      ['61s', 60],
    ] as const
  ).map(([bake, afterS]) => ({
    ...GUARDED,
    title: `requests fail in a bake of ${bake}`,
    options: { ...options, bake },
    onLoad,
    ...expect('rolls back', afterS, afterS + 12, [1]),
  })),
  {
    ...GUARDED,
    title: 'requests fail for 20 s',
    options: { ...options, progressTimeout: '60s' },
    onLoad: onFirst(1, [0], async (service, { wait }) => {
      fail(service)
      await wait(20)
      service.traffic.failureRate = 0
    }),
    ...expect('commits', 30, 75),
  },
  ...[2, 3].map((nodes): Boundary => ({
    title: `requests fail only in the second of ${nodes} waves`,
    options: { ...options, waves: nodes === 2 ? options.waves : [{ step: 1 }], watchRequests: true },
    nodes,
    onLoad: async (_, service, rank) => rank === 1 && fail(service),
    ...expect('rolls back', 40, 57, [1, 1]),
  })),
  {
    ...GUARDED,
    title: 'requests fail under gradual',
    uses: ['gradual'],
    onLoad,
    ...expect('commits', 20, 22),
  },
  {
    ...GUARDED,
    title: 'requests fail with an urgent change',
    isUrgent: true,
    onLoad,
    ...expect('commits', 0, 1),
  },
  { ...GUARDED, title: 'requests fail as before', before: already(fail), ...expect('commits', 20, 32) },
  {
    ...GUARDED,
    title: 'a service is idle as before',
    before: already(idle, 185),
    ...expect('commits', 20, 32),
  },
  {
    ...GUARDED,
    title: 'requests also fail on the other nodes',
    onLoad: onFirst(1, [0], (_, { services }) => services.map(fail)),
    ...expect('pauses', 25, 32, [1]),
  },
  { ...GUARDED, title: 'requests stop', onLoad: onFirst(1, [0], idle), ...expect('pauses', 25, 32, [1]) },
  {
    ...GUARDED,
    title: 'a busy process hangs',
    options: { waves: options.waves, bake: '20s', progressTimeout: '60s' },
    onLoad: onFirst(1, [2], service => service.hang()),
    ...expect('rolls back', 2, 60, [1]),
  },
]
