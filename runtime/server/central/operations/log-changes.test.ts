import test from 'ava'
import { declare, TestEngine } from '../../../core/leader/engine.test.kit.ts'
import { MemoryJournal } from '../../../journal/memory-journal.ts'
import { silentLogger } from '../../../lib/ports/logger.ts'
import { logChanges } from './log-changes.ts'

test('a change that began under an earlier leader and went back has one line, without the words of programs', async t => {
  const engine = await TestEngine.start(new MemoryJournal())
  await engine.apply(declare('one'))
  await engine.quiet()
  await engine.join('web', 'n1')
  await engine.applied('web', 1, 'n1')
  await engine.apply(declare('two'))
  await engine.quiet()
  const lines: object[] = []
  logChanges(engine.leader, { ...silentLogger, info: (fields, msg) => void lines.push({ ...fields, msg }) })
  await engine.rejected('web', 2, 'n1')
  await engine.applied('web', 3, 'n1')
  await engine.quiet()
  t.is(lines.length, 1)
  t.like(lines[0], { msg: 'a change failed', action: 'apply', groups: 'web r2 rolled-back' })
  t.notRegex(JSON.stringify(lines), /\bbad\b|\btwo\b/)
  await engine.stop()
})
