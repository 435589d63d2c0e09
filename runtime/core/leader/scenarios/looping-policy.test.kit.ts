/** A custom policy that repeats an offer while nodes remain. It then offers 100%, or commits at once. */
export function loopingPolicy<Params>(params: Params, options = {}, end: 'all' | 'done' = 'all') {
  const undo = { target: 'undone', actions: { type: 'rollback', params: { reason: 'failed' } } }
  const commit = { target: 'done', actions: 'commit' }
  const wave = <Given>(given: Given, next: { target: string }) => ({
    entry: [{ type: 'offer', params: given }, 'activate'],
    always: [
      { guard: 'any-rejected', ...undo },
      { guard: 'offered-applied', ...next },
    ],
    on: { ABORT: undo },
    after: { '10m': undo },
  })
  // The written order differs from the order of the waves on purpose.
  const states = {
    ...(end === 'all' && { all: wave({ to: '100%' }, commit) }),
    some: wave(params, { target: 'passed' }),
    passed: {
      always: [{ guard: 'nodes-remain', target: 'some' }, end === 'all' ? { target: 'all' } : commit],
    },
    done: { type: 'final', entry: 'finish' },
    undone: { type: 'final' },
  } as const
  return { machine: { initial: 'some', states }, with: options }
}
