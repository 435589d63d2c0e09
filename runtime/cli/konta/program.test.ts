import test from 'ava'
import { createLog } from './program.ts'

test('omits lines below the log level, and includes the level in JSON lines', t => {
  const lines: string[] = []
  const write = (line: string): void => void lines.push(line)
  for (const format of ['text', 'json'] as const) {
    const log = createLog({ level: 'warn', format }, write)
    log('web: deploying')
    log('web: failed', 'error')
  }
  const [text, json = ''] = lines
  t.is(lines.length, 2)
  t.is(text, 'web: failed')
  t.like(JSON.parse(json), { level: 'error', message: 'web: failed' })
})
