// How many nodes, and how much of one process, may stop working in a wave and in a soak.

import type { SimulatedProcess } from '../../cluster/simulated-process.ts'
import { SERVICE } from '../platforms.ts'
import { type Boundary, expect, onFirst } from './boundary.ts'

const crash = (process: SimulatedProcess | undefined) => process?.program?.kill('crash')

function crashWorkers(count: number, timesS: readonly number[]): NonNullable<Boundary['onLoad']> {
  return onFirst(1, timesS, (_, { fleet }) =>
    fleet.initial.slice(0, count).map(({ name }) => crash(fleet.servicesOn(name)[1])),
  )
}

/** The upstream group commits after 2 s. */
const BRIEF = { bake: '2s', watchRequests: false }

export const BUDGET_BOUNDARIES: readonly Boundary[] = [1, 2].flatMap((count): Boundary[] => [
  {
    title: `${count} of 6 services stop in a wave with a budget of 1`,
    options: { bake: '25s', watchRequests: false, failureBudget: 1 },
    nodes: 6,
    isIdle: true,
    group: { processes: [SERVICE] },
    onLoad: onFirst(count, [1], service => service.stop()),
    ...(count === 1 ? expect('commits', 25, 27) : expect('waits', 0, 35)),
  },
  {
    title: `${count} of 4 services crash twice in a soak with a budget of 1`,
    options: { ...BRIEF, failureBudget: 1 },
    nodes: 4,
    isIdle: true,
    soak: '20s',
    onLoad: onFirst(count, [6, 12], crash),
    ...(count === 1 ? expect('commits', 22, 25) : expect('stops', 12, 16)),
  },
  {
    title: `${count} of 2 workers crash in a wave with a budget of 2`,
    options: { bake: '8s', watchRequests: false, failureBudget: 2, maxRestarts: 0 },
    nodes: 4,
    workers: 2,
    isIdle: true,
    onLoad: crashWorkers(count, [2]),
    ...(count === 1 ? expect('commits', 8, 10) : expect('rolls back', 2, 6)),
  },
  {
    title: `${count} of 2 workers crash twice in a soak with a budget of 2`,
    options: { ...BRIEF, failureBudget: 2 },
    nodes: 4,
    workers: 2,
    isIdle: true,
    soak: '20s',
    onLoad: crashWorkers(count, [6, 12]),
    ...(count === 1 ? expect('commits', 22, 25) : expect('stops', 12, 16)),
  },
  {
    title: `${count} of ${count + 1} services hang in a soak`,
    uses: ['guarded'],
    options: { bake: '2s' },
    nodes: count + 1,
    soak: '60s',
    onLoad: onFirst(count, [10], service => service.hang()),
    ...(count === 1 ? expect('commits', 62, 70) : expect('waits', 0, 75)),
  },
])
