// What crashes, restarts and failed health probes do to a bake and to a soak.

import type { SimulatedProcess } from '../../cluster/simulated-process.ts'
import { SERVICE } from '../platforms.ts'
import { type Boundary, expect, onFirst, type Stage } from './boundary.ts'

const uses = ['gradual', 'guarded', 'canary'] as const
const listed = { processes: [SERVICE] }
const crash = (service: SimulatedProcess) => service.program?.kill('crash')
const restart = (downS: number) => (service: SimulatedProcess) => service.restartAfter(downS * 1_000)
const failProbe =
  (forS: number) =>
  async (service: SimulatedProcess, { wait }: Stage) => {
    service.setProbe(false)
    await wait(forS)
    service.setProbe(true)
  }

const CRASHES = [
  [0, 1],
  [1, 1],
  [1, 2],
  [2, 2],
  [2, 3],
] as const

const BAKE = { uses, options: { bake: '20s' }, group: listed }
const BAKES: readonly Boundary[] = [
  ...CRASHES.map(([maxRestarts, count]) => ({
    title: `a process has ${count} of ${maxRestarts} allowed crashes in a bake`,
    uses,
    options: { bake: '20s', maxRestarts },
    // The crashes are too far apart for the boot-loop guard.
    onLoad: onFirst(1, [16, 32, 48].slice(0, count), crash),
    ...(count > maxRestarts
      ? expect('rolls back', 16 * count, 16 * count + 4)
      : expect('commits', 16 * count + 20, 16 * count + 28)),
  })),
  {
    ...BAKE,
    title: '1 of 3 processes restarts',
    onLoad: onFirst(1, [12], restart(1)),
    ...expect('commits', 20, 27),
  },
  {
    ...BAKE,
    title: '2 of 5 processes restart',
    nodes: 5,
    onLoad: onFirst(2, [12], restart(1)),
    ...expect('commits', 33, 40),
  },
  {
    ...BAKE,
    title: '1 of 3 processes restarts twice',
    onLoad: onFirst(1, [6, 12], restart(1)),
    ...expect('commits', 33, 40),
  },
  {
    ...BAKE,
    title: 'a probe fails for less than a bake',
    nodes: 1,
    onLoad: onFirst(1, [2], failProbe(18)),
    ...expect('commits', 38, 45),
  },
  {
    ...BAKE,
    title: 'a probe fails for more than a bake',
    onLoad: onFirst(1, [2], failProbe(22)),
    ...expect('rolls back', 22, 24),
  },
  ...[18, 22].flatMap((downS): Boundary[] => [
    {
      title: `a listed process has been stopped for ${downS} s at the end of a bake`,
      options: { bake: '25s', watchRequests: false },
      group: listed,
      onLoad: onFirst(1, [25 - downS], restart(downS + 8)),
      ...(downS < 20 ? expect('commits', 25, 27) : expect('commits', 33, 36)),
    },
    {
      title: `the last process of a first wave stops for ${downS} s`,
      options: { waves: [1, '100%'], bake: '8s', watchRequests: false },
      nodes: 4,
      onLoad: onFirst(1, [2], restart(downS)),
      ...expect('commits', 36, 45, downS < 20 ? [1, 3] : [1, 1, 2]),
    },
  ]),
  ...[true, false].map((isClean): Boundary => ({
    title: `an unlisted process ${isClean ? 'ends cleanly' : 'crashes'}`,
    uses,
    options: { bake: '10s', maxRestarts: 0 },
    nodes: 1,
    group: listed,
    workers: 1,
    onLoad: onFirst(1, [2], ({ machine }, { fleet }) =>
      fleet
        .servicesOn(machine.name)
        .slice(1)
        .map(worker => (isClean ? worker.stop() : crash(worker))),
    ),
    ...(isClean ? expect('commits', 10, 17) : expect('rolls back', 2, 6)),
  })),
]

/** The upstream group commits after 2 s. */
const SOAK = { options: { bake: '2s', watchRequests: false }, nodes: 1, soak: '20s' }
const SOAKS: readonly Boundary[] = [
  {
    ...SOAK,
    title: 'a process stops during a soak',
    onLoad: onFirst(1, [6], restart(12)),
    ...expect('commits', 30, 36),
  },
  {
    ...SOAK,
    title: 'a probe fails during a soak',
    onLoad: onFirst(1, [6], failProbe(12)),
    ...expect('commits', 33, 36),
  },
  // Each service works on half of its nodes, so only the count of working nodes can stall the soak.
  ...[2, 3].map((count): Boundary => ({
    ...SOAK,
    title: `the probes of two services fail on ${count} of 4 nodes during a soak`,
    nodes: 4,
    workers: 2,
    isIdle: true,
    onLoad: onFirst(1, [6], (_, stage) => {
      const [first, , third, fourth] = stage.fleet.initial.map(({ name }) => stage.fleet.servicesOn(name))
      const failing = [first?.[1], third?.[0], fourth?.[0]].slice(0, count)
      return Promise.all(failing.flatMap(one => (one === undefined ? [] : failProbe(12)(one, stage))))
    }),
    ...(count === 2 ? expect('commits', 22, 25) : expect('commits', 33, 36)),
  })),
  {
    ...SOAK,
    title: 'a process crashes once during a soak',
    onLoad: onFirst(1, [6], crash),
    ...expect('commits', 22, 25),
  },
  {
    ...SOAK,
    title: 'a process crashes twice during a soak',
    onLoad: onFirst(1, [6, 12], crash),
    ...expect('stops', 12, 16),
  },
]

/** Breaks services in the zone `a` before the write. */
function broken(how: 'stopped' | 'unhealthy', count: number, nodes: number) {
  return {
    title: `${count} of ${nodes} services were already ${how}`,
    options: { waves: [1, '100%'], bake: '3s', progressTimeout: '15s', onTimeout: 'pause' },
    nodes,
    group: listed,
    async before({ services, wait }: Stage) {
      for (const one of services.slice(1, 1 + count))
        if (how === 'stopped') await one.stop()
        else one.setProbe(false)
      await wait(25)
    },
  } as const
}

const EXCUSES: readonly Boundary[] = [
  { ...broken('stopped', 2, 6), ...expect('commits', 6, 18) },
  { ...broken('stopped', 2, 5), ...expect('pauses', 15, 30) },
  { ...broken('unhealthy', 1, 3), ...expect('commits', 6, 18) },
  { ...broken('unhealthy', 1, 2), ...expect('pauses', 15, 30) },
  ...[1, 2].map(count => {
    const { options, ...drill } = broken('stopped', count, 6)
    return {
      ...drill,
      title: `${count} of 3 services in the zone of a wave were already stopped`,
      options: { ...options, waves: [{ where: { zone: 'a' } }, '100%'] },
      ...(count === 1 ? expect('commits', 6, 18, [2, 3]) : expect('pauses', 15, 17, [1])),
    }
  }),
]

export const PROCESS_BOUNDARIES: readonly Boundary[] = [...BAKES, ...SOAKS, ...EXCUSES]
