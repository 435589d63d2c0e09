/**
 * A sample policy in TypeScript: one node tries a change, a person agrees, and everybody gets it. In your project the
 * import is from `konorkestra/policy`. Its tests stand beside it.
 */
import { type Action, definePolicy } from '../../../runtime/authoring/index.ts'

const back = (reason: string): Action => ({ type: 'rollback', params: { reason } })

export const oneThenAll = definePolicy({
  name: 'one-then-all',
  with: { patience: '10m' },
  machine: {
    id: 'rollout',
    initial: 'rolling',
    states: {
      rolling: {
        initial: 'one',
        always: { guard: 'any-rejected', target: 'undone', actions: back('rejected') },
        on: { ABORT: { target: 'undone', actions: back('aborted') } },
        states: {
          one: {
            entry: [{ type: 'offer', params: { to: 1 } }, 'activate'],
            always: [
              { guard: 'no-nodes', target: '#rollout.settled', actions: 'commit' },
              { guard: 'offered-applied', target: 'asking' },
            ],
            after: { patience: { target: '#rollout.undone', actions: back('too slow') } },
          },
          asking: {
            description: 'a person promotes it',
            on: { PROMOTE: { target: 'all', actions: 'resume' } },
          },
          all: {
            entry: [{ type: 'offer', params: { to: '100%' } }, 'activate'],
            always: {
              guard: { and: ['offered-applied', { not: 'any-rejected' }] },
              target: '#rollout.settled',
              actions: 'commit',
            },
            after: { patience: { target: '#rollout.undone', actions: back('too slow') } },
          },
        },
      },
      settled: { type: 'final', entry: 'finish' },
      undone: { type: 'final' },
    },
  },
})
