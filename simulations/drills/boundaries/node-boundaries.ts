// The limits on lost nodes, and on refills of their places.

import { type Boundary, expect, onFirst } from './boundary.ts'

const options = { waves: [1, '100%'], bake: '5s', progressTimeout: '30s', onTimeout: 'pause' } as const

export const NODE_BOUNDARIES: readonly Boundary[] = [
  ...[1, 2].map((count): Boundary => ({
    title: `a wave with a budget of 1 loses ${count} of 3 nodes`,
    options: { ...options, waves: [3, '100%'], failureBudget: 1 },
    nodes: 4,
    machines: 'hosts',
    onLoad: onFirst(count, [1], ({ machine }, { fleet }) => fleet.terminate(machine.name)),
    ...(count === 1 ? expect('commits', 10, 45, [3, 1]) : expect('pauses', 30, 70, [3])),
  })),
  ...[1, 2].map((count): Boundary => ({
    title: `a place is vacated ${count === 1 ? 'once' : 'twice'}`,
    options,
    nodes: 4,
    machines: 'pods',
    onLoad: onFirst(count, [2], ({ machine }, { fleet }) => fleet.evict(machine.name)),
    ...(count === 1 ? expect('commits', 12, 30, [1, 1, 2]) : expect('pauses', 30, 70, [1, 1])),
  })),
  ...[2, 3].map((count): Boundary => ({
    title: `a place loses ${count} nodes, and new ones join`,
    options,
    nodes: 2,
    machines: 'pods',
    onLoad: onFirst(count, [2], ({ machine }, { fleet }) => {
      fleet.terminate(machine.name)
      return fleet.add()
    }),
    ...(count === 2 ? expect('commits', 14, 90, [1, 1, 1, 1]) : expect('pauses', 30, 120, [1, 1, 1])),
  })),
  ...[1, 2].map((count): Boundary => ({
    title: `${count === 1 ? 'one rollout has lost its' : 'two rollouts have lost their'} first wave`,
    options,
    nodes: 4,
    machines: 'hosts',
    async before({ services, fleet, write, wait }) {
      for (let done = 1; done <= count; done++) {
        await write()
        await wait(2)
        for (const { snapshot, machine } of services)
          if (snapshot?.values['drill'] === `${fleet.group}-${done}`) fleet.terminate(machine.name)
        await wait(25)
      }
    },
    ...(count === 1 ? expect('commits', 10, 25, [1, 2]) : expect('waits', 0, 20, [])),
  })),
  {
    title: 'a lost node returns',
    options,
    nodes: 2,
    machines: 'hosts',
    onLoad: onFirst(1, [2], async ({ machine }, { fleet, wait }) => {
      fleet.cluster.losePower(machine.name)
      await wait(22)
      fleet.boot(machine.name)
    }),
    ...expect('commits', 34, 55, [1, 1]),
  },
  ...[1, 2].map((count): Boundary => ({
    title: `${count} of 2 nodes of a changed override are offline`,
    options: { waves: options.waves, bake: '5s', progressTimeout: '15s' },
    machines: 'hosts',
    overriddenZone: 'a',
    before({ services, fleet, wait }) {
      for (const { machine } of services.slice(1, 1 + count)) fleet.terminate(machine.name)
      return wait(30)
    },
    ...(count === 1 ? expect('commits', 5, 22) : expect('pauses', 15, 17)),
  })),
]
