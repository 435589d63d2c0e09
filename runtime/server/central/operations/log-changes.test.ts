import test from 'ava'
import { declare, TestCore } from '../../../core/leader/core.test.kit.ts'
import { MemoryJournal } from '../../../journal/memory-journal.ts'
import { silentLogger } from '../../../lib/ports/logger.ts'
import { logChanges } from './log-changes.ts'

test('a rolled back change from an earlier leader logs one line, without text from processes', async t => {
  const core = await TestCore.start(new MemoryJournal())
  await core.apply(declare('one'))
  await core.quiet()
  await core.join('web', 'n1')
  await core.applied('web', 1, 'n1')
  await core.apply(declare('two'))
  await core.quiet()
  const lines: object[] = []
  logChanges(core.leader, { ...silentLogger, info: (fields, msg) => void lines.push({ ...fields, msg }) })
  await core.rejected('web', 2, 'n1')
  await core.applied('web', 3, 'n1')
  await core.quiet()
  t.is(lines.length, 1)
  t.like(lines[0], { msg: 'a change failed', action: 'apply', groups: 'web r2 rolled-back' })
  t.notRegex(JSON.stringify(lines), /\bbad\b|\btwo\b/)
  await core.stop()
})
