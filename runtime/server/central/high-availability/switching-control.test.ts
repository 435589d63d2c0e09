import test from 'ava'
import { guardReads } from '../../api/guard-reads.ts'
import type { Control } from '../../../core/contract/control.ts'
import type { JobView } from '../../../core/contract/views.ts'
import type { Reader } from '../../../core/governance/vocabulary.ts'
import { nodeClock } from '../../../lib/ports/node/node-clock.ts'
import { throwsCode } from '../../../journal/throws-code.test.kit.ts'
import { SwitchingControl } from './switching-control.ts'

function never(): Promise<never> {
  return new Promise(() => {})
}

test('a pending wait continues in the next role, and an event stream ends with its role', async t => {
  const job = { id: 'j' } as JobView
  const follower: Partial<Control> = {
    waitForJob: never,
    async *events(_since, signal) {
      await new Promise(resolve => signal.addEventListener('abort', resolve))
      yield* []
    },
  }
  const page = { items: [], next: null }
  const leader: Partial<Control> = { waitForJob: async () => job, frozen: () => true, groups: () => page }
  let current: Partial<Control> | undefined = follower
  const switching = new SwitchingControl({
    current: () => current as Control | undefined,
    clock: nodeClock,
    version: 'test',
    healthChecks: () => [],
  })
  const { control } = switching
  const waiting = control.waitForJob('j', 60_000)
  const streaming = (async () => {
    for await (const event of control.events(undefined, new AbortController().signal)) t.fail(`${event.id}`)
  })()
  current = undefined
  switching.switched()
  await streaming
  t.false(control.health().ready)
  await throwsCode(
    t,
    'KONOR_ENGINE_NO_LEADER',
    Promise.resolve().then(() => control.frozen()),
  )
  current = leader
  t.is(await waiting, job)
  t.true((await Promise.resolve(control)).frozen(), 'awaiting it does not treat it as a promise')
  const guarded = guardReads(control, { seesAll: true } as Reader)
  t.is(guarded.groups({ limit: 1 }), page, 'a wrapper still uses the current role')
})

test('an event reader that is ahead of this central is not reset', async t => {
  const steps: string[] = []
  const lagging: Partial<Control> = {
    async waitForIndex(index) {
      await Promise.resolve()
      steps.push(`folded ${index}`)
    },
    async *events(since) {
      steps.push(`reads on after ${since}`)
      yield* []
    },
  }
  const { control } = new SwitchingControl({
    current: () => lagging as Control,
    clock: nodeClock,
    version: 'test',
    healthChecks: () => [],
  })
  for await (const event of control.events('1-7.2', new AbortController().signal)) t.fail(`${event.id}`)
  t.deepEqual(steps, ['folded 1-7', 'reads on after 1-7.2'])
})
