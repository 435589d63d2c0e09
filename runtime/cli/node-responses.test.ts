import test from 'ava'
import type { GroupNodeView, JobView } from '../core/contract/views.ts'
import { refuseDegraded, watchRetry } from './node-responses.ts'

const io = { note() {}, progress() {} } as never

/** Returns a node that reports the given phase for revision 4. */
function node(name: string, phase: string, since: string, reason?: string): GroupNodeView {
  return {
    node: name,
    liveness: 'alive',
    staged: 4,
    active: 4,
    digest: null,
    activation: 1,
    stale: false,
    processes: [],
    programs: 'running',
    progress: { revision: 4, phase, ...(reason === undefined ? {} : { reason }) },
    since,
  }
}

function clientOf(...answers: readonly (readonly GroupNodeView[])[]) {
  let asked = 0
  return {
    get: async <Answer>() => ({ name: 'shop', state: 'degraded' }) as Answer,
    list: async <Item>() => (answers[Math.min(asked++, answers.length - 1)] ?? []) as Item[],
  } as Parameters<typeof watchRetry>[1]
}

const nothingRolled = { groups: [] } as unknown as JobView
const bad = (since: string) => node('n1', 'rejected', since, 'exited 3')

test('a retry waits until the rejecting nodes have responded again', async t => {
  const steps = [[bad('1')], [bad('1')], [node('n1', 'activated', '2')]]
  const again = await watchRetry({ io, followTimeoutMs: 60_000 }, clientOf(...steps, [bad('3')]), 'shop')
  const thrown = await t.throwsAsync(again(nothingRolled), { code: 'KONOR_CLI_ROLLOUT_FAILED' })
  t.like(thrown, {
    message: 'shop: 1 node rejected the committed revision',
    errors: [{ message: 'n1: exited 3' }],
  })

  const applied = clientOf(...steps, [node('n1', 'applied', '3')])
  const better = await watchRetry({ io, followTimeoutMs: 60_000 }, applied, 'shop')
  await t.notThrowsAsync(better(nothingRolled))

  const silent = await watchRetry({ io, followTimeoutMs: -1 }, clientOf([bad('1')]), 'shop')
  await t.throwsAsync(silent(nothingRolled), {
    code: 'KONOR_CLI_TIMED_OUT',
    message: /no response yet from n1/,
  })
})

test('an undo to values that nodes reject fails with their reasons', async t => {
  const nodes = [bad('1'), node('n2', 'applied', '1')]
  const thrown = await t.throwsAsync(refuseDegraded(clientOf(nodes), 'shop'))
  t.like(thrown, { code: 'KONOR_CLI_ROLLOUT_FAILED', errors: [{ message: 'n1: exited 3' }] })
})
