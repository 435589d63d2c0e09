import { appendFileSync, closeSync, existsSync, openSync, rmSync, writeFileSync, writeSync } from 'node:fs'
import test, { type ExecutionContext } from 'ava'
import { VirtualClock } from '../../runtime/lib/ports/virtual-clock.ts'
import { REPORT_FILE_BYTES_MAX, REPORT_FILE_POLL_MS, ReportFile } from './report-file.ts'

function setup(t: ExecutionContext) {
  const clock = new VirtualClock()
  const reported: [string, number][] = []
  const warnings: string[] = []
  const file = new ReportFile({
    clock,
    report: (metric, value) => void reported.push([metric, value]),
    warn: message => void warnings.push(message),
  })
  t.teardown(() => file.close())
  const poll = () => {
    clock.advanceBy(REPORT_FILE_POLL_MS)
    return reported.splice(0)
  }
  return { file, warnings, look: poll }
}

test('each line is read once, however the process writes it', t => {
  const { file, look: poll } = setup(t)
  appendFileSync(file.path, 'errorRate=0.002\n latencyMs = 12 \n\nhalf')
  t.deepEqual(poll(), [
    ['errorRate', 0.002],
    ['latencyMs', 12],
  ])
  appendFileSync(file.path, '=1\n')
  t.deepEqual(poll(), [['half', 1]])
  for (const value of [1, 2]) {
    writeFileSync(file.path, `anew=${value}\n`)
    t.deepEqual(poll(), [['anew', value]])
  }
  const held = openSync(file.path, 'w')
  writeSync(held, `${'x=1\n'.repeat(10)}`)
  t.is(poll().length, 10)
  writeSync(held, 'x=2\n')
  t.deepEqual(poll(), [['x', 2]])
  closeSync(held)
})

test('measurements between two revisions are discarded', t => {
  const { file, look: poll } = setup(t)
  file.pause()
  appendFileSync(file.path, 'old=1\n')
  t.deepEqual(poll(), [])
  appendFileSync(file.path, 'old=2\n')
  file.resume()
  appendFileSync(file.path, 'fresh=1\n')
  t.deepEqual(poll(), [['fresh', 1]])
})

test('a flood, malformed lines and a removed file are harmless', t => {
  const { file, warnings, look: poll } = setup(t)
  appendFileSync(file.path, `${'flood=1\n'.repeat(REPORT_FILE_BYTES_MAX / 4)}last=1\n`)
  const found = poll()
  t.deepEqual(found.at(-1), ['last', 1])
  t.true(found.length <= REPORT_FILE_BYTES_MAX / 8)
  t.true(found.slice(0, -1).every(([metric]) => metric === 'flood'))
  appendFileSync(file.path, 'hello\nworld\n')
  t.deepEqual(poll(), [])
  t.deepEqual(warnings, ['expected a line such as errorRate=0.002 in KONOR_REPORT, got hello'])
  rmSync(file.path)
  t.deepEqual(poll(), [])
  file.close()
  t.false(existsSync(file.path))
})
