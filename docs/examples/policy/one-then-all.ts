/**
 * A sample policy in TypeScript. It rolls a change out to one node, waits for a manual promotion, and then rolls it
 * out to all nodes. In your project, import from `konorkestra/policy`. The tests are in one-then-all.test.ts.
 */
import { type Action, definePolicy } from '../../../runtime/authoring/index.ts'

const rollBack = (reason: string): Action => ({ type: 'rollback', params: { reason } })

export const oneThenAll = definePolicy({
  name: 'one-then-all',
  with: { timeout: '10m' },
  machine: {
    id: 'rollout',
    initial: 'rolling',
    states: {
      rolling: {
        initial: 'one',
        always: { guard: 'any-rejected', target: 'undone', actions: rollBack('rejected') },
        on: { ABORT: { target: 'undone', actions: rollBack('aborted') } },
        states: {
          one: {
            entry: [{ type: 'offer', params: { to: 1 } }, 'activate'],
            always: [
              { guard: 'no-nodes', target: '#rollout.settled', actions: 'commit' },
              { guard: 'offered-applied', target: 'asking' },
            ],
            after: { timeout: { target: '#rollout.undone', actions: rollBack('too slow') } },
          },
          asking: {
            description: 'waiting for manual promotion',
            on: { PROMOTE: { target: 'all', actions: 'resume' } },
          },
          all: {
            entry: [{ type: 'offer', params: { to: '100%' } }, 'activate'],
            always: {
              guard: { and: ['offered-applied', { not: 'any-rejected' }] },
              target: '#rollout.settled',
              actions: 'commit',
            },
            after: { timeout: { target: '#rollout.undone', actions: rollBack('too slow') } },
          },
        },
      },
      settled: { type: 'final', entry: 'finish' },
      undone: { type: 'final' },
    },
  },
})
