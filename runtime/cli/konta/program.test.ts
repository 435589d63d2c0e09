import test from 'ava'
import { createSay } from './program.ts'

test('lines below the level are left out, and JSON has the level of each', t => {
  const lines: string[] = []
  const write = (line: string): void => void lines.push(line)
  for (const format of ['text', 'json'] as const) {
    const say = createSay({ level: 'warn', format }, write)
    say('web: deploying')
    say('web: failed', 'error')
  }
  const [text, json = ''] = lines
  t.is(lines.length, 2)
  t.is(text, 'web: failed')
  t.like(JSON.parse(json), { level: 'error', message: 'web: failed' })
})
