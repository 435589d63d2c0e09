import test from 'ava'
import type { RecordedInput, SealingLeader } from '../../../core/leader/leader.ts'
import { throwsCode } from '../../../journal/throws-code.test.kit.ts'
import { nodeClock } from '../../../lib/ports/node/node-clock.ts'
import { failFastOnLostLog } from './fail-fast-on-lost-log.ts'

test('a waiting write fails with an undecided outcome when the log is lost', async t => {
  const recorded: RecordedInput = { body: {}, timeline: 1, seq: 7 }
  const journal: ((recorded: RecordedInput) => void)[] = []
  const leader = { submit: () => new Promise(resolve => journal.push(resolve)) } as unknown as SealingLeader
  let isLost = false
  const { submit } = failFastOnLostLog(leader, { isLost: () => isLost, clock: nodeClock })
  const prepare = (): never => t.fail() as never
  const [early, late] = [submit(prepare), submit(prepare)]
  journal[0]?.(recorded)
  t.is(await early, recorded)
  isLost = true
  await throwsCode(t, 'KONOR_ENGINE_UNDECIDED', late)
  journal[1]?.(recorded)
  isLost = false
  const next = submit(prepare)
  journal[2]?.(recorded)
  t.is(await next, recorded, 'it continues when the servers return')
})
