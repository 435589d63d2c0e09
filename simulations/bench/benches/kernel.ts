import { benchKernel } from '../../../runtime/core/leader/kernel.bench.ts'
import type { Bench } from '../bench.ts'

export const kernelBench: Bench = {
  name: 'kernel',
  about:
    'state machine throughput: four revisions for a group of 1,000 nodes, with every node reporting every phase',
  async run() {
    const { foldPerSecond, replayPerSecond, transitions, records } = await benchKernel()
    return [
      {
        name: 'transitions',
        unit: '/s',
        ours: { value: foldPerSecond },
        goals: [{ of: 'value', atLeast: 150_000 }],
        note: `one step of one actor, ${transitions} steps in ${records} records, best of several runs`,
      },
      {
        name: 'replayed transitions, outputs compared, state hashed',
        unit: '/s',
        ours: { value: replayPerSecond },
        goals: [{ of: 'value', atLeast: 100_000 }],
      },
    ]
  },
}
