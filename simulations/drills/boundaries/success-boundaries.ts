// A wave needs successes, and stays watched after its bake.

import type { SimulatedProcess } from '../../cluster/simulated-process.ts'
import { type Boundary, expect, onFirst, type Stage } from './boundary.ts'

const options = { waves: [1, '100%'], bake: '10s', failureBudget: '100%', progressTimeout: '15s' }
const GUARDED = { uses: ['guarded'], options, nodes: 2 } as const

const fail = ({ traffic }: SimulatedProcess) => (traffic.failureRate = 1)
const refuse = (rate: number) => onFirst(1, [0], ({ traffic }) => (traffic.refusalRate = rate))

/** The first service fails for three seconds, and then gets this share of its traffic. */
function eject(share: number, othersShare = 1): NonNullable<Boundary['onLoad']> {
  return onFirst(1, [0], async (service, { wait, services }) => {
    fail(service)
    await wait(3)
    service.traffic.failureRate = 0
    for (const one of services) one.traffic.perSecond *= one === service ? share : othersShare
  })
}

/** The services had successes a while ago, and are idle at the write. */
async function quiet({ services, wait }: Stage): Promise<void> {
  for (const { traffic } of services) Object.assign(traffic, { perSecond: 0, failureRate: 0 })
  await wait(35)
}

/** Each service serves this many requests with the value. */
function serve(count: number, failureRate = 0): NonNullable<Boundary['onLoad']> {
  return onFirst(2, [2], async ({ traffic }, { wait }) => {
    Object.assign(traffic, { perSecond: count, failureRate })
    await wait(1)
    traffic.perSecond = 0
  })
}

const QUIET = { ...GUARDED, before: quiet }
const PATIENT = { ...GUARDED, options: { ...options, progressTimeout: '5m' } }
const STRICT = { ...GUARDED, options: { ...options, onRefusals: 'rollback' } } as const
const MANUAL = { ...GUARDED, options: { ...options, promote: 'manual' } } as const

export const SUCCESS_BOUNDARIES: readonly Boundary[] = [
  { ...QUIET, title: 'a quiet service succeeds three times', onLoad: serve(3), ...expect('commits', 20, 32) },
  { ...QUIET, title: 'a quiet service succeeds twice', onLoad: serve(2), ...expect('commits', 50, 62) },
  { ...QUIET, title: 'a quiet service fails once', onLoad: serve(1, 1), ...expect('pauses', 25, 32, [1]) },
  { ...GUARDED, title: 'a canary is ejected', onLoad: eject(0.4), ...expect('rolls back', 60, 72, [1]) },
  { ...PATIENT, title: 'a canary regains half its pace', onLoad: eject(0.6), ...expect('commits', 40, 60) },
  {
    ...PATIENT,
    title: 'all nodes lose traffic after failures',
    onLoad: eject(0.2, 0.2),
    ...expect('pauses', 60, 72, [1]),
  },
  { ...STRICT, title: 'a canary refuses 60%', onLoad: refuse(0.6), ...expect('rolls back', 30, 42, [1]) },
  { ...STRICT, title: 'a canary refuses 40%', onLoad: refuse(0.4), ...expect('commits', 20, 32) },
  {
    ...STRICT,
    title: 'the only node refuses 60%',
    nodes: 1,
    onLoad: refuse(0.6),
    ...expect('commits', 10, 17),
  },
  { ...GUARDED, title: 'refusals only warn', onLoad: refuse(0.9), ...expect('commits', 20, 32) },
  {
    ...GUARDED,
    title: 'a canary fails during the second wave',
    options: { ...options, waves: [{ step: 1 }] },
    nodes: 3,
    onLoad: onFirst(1, [17], fail),
    ...expect('rolls back', 42, 59, [1, 1]),
  },
  {
    ...MANUAL,
    title: 'a waiting canary fails',
    onLoad: onFirst(1, [20], fail),
    ...expect('rolls back', 45, 62, [1]),
  },
  {
    ...MANUAL,
    title: 'a waiting canary becomes idle',
    onLoad: onFirst(1, [20], ({ traffic }) => (traffic.perSecond = 0)),
    ...expect('waits', 0, 100, [1]),
  },
]
