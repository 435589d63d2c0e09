import { appendFileSync, closeSync, existsSync, openSync, rmSync, writeFileSync, writeSync } from 'node:fs'
import test, { type ExecutionContext } from 'ava'
import { VirtualClock } from '../../runtime/lib/ports/virtual-clock.ts'
import { REPORT_FILE_BYTES_MAX, REPORT_FILE_LOOK_MS, ReportFile } from './report-file.ts'

function prepared(t: ExecutionContext) {
  const clock = new VirtualClock()
  const reported: [string, number][] = []
  const warnings: string[] = []
  const file = new ReportFile({
    clock,
    report: (metric, value) => void reported.push([metric, value]),
    warn: message => void warnings.push(message),
  })
  t.teardown(() => file.close())
  const look = () => {
    clock.advanceBy(REPORT_FILE_LOOK_MS)
    return reported.splice(0)
  }
  return { file, warnings, look }
}

test('lines are read however a program writes them, each once', t => {
  const { file, look } = prepared(t)
  appendFileSync(file.path, 'errorRate=0.002\n latencyMs = 12 \n\nhalf')
  t.deepEqual(look(), [
    ['errorRate', 0.002],
    ['latencyMs', 12],
  ])
  appendFileSync(file.path, '=1\n')
  t.deepEqual(look(), [['half', 1]])
  for (const value of [1, 2]) {
    writeFileSync(file.path, `anew=${value}\n`)
    t.deepEqual(look(), [['anew', value]])
  }
  const held = openSync(file.path, 'w')
  writeSync(held, `${'x=1\n'.repeat(10)}`)
  t.is(look().length, 10)
  writeSync(held, 'x=2\n')
  t.deepEqual(look(), [['x', 2]])
  closeSync(held)
})

test('between two revisions nothing counts', t => {
  const { file, look } = prepared(t)
  file.pause()
  appendFileSync(file.path, 'old=1\n')
  t.deepEqual(look(), [])
  appendFileSync(file.path, 'old=2\n')
  file.resume()
  appendFileSync(file.path, 'fresh=1\n')
  t.deepEqual(look(), [['fresh', 1]])
})

test('a flood, nonsense and a removed file do no harm', t => {
  const { file, warnings, look } = prepared(t)
  appendFileSync(file.path, `${'flood=1\n'.repeat(REPORT_FILE_BYTES_MAX / 4)}last=1\n`)
  const found = look()
  t.deepEqual(found.at(-1), ['last', 1])
  t.true(found.length <= REPORT_FILE_BYTES_MAX / 8)
  t.true(found.slice(0, -1).every(([metric]) => metric === 'flood'))
  appendFileSync(file.path, 'hello\nworld\n')
  t.deepEqual(look(), [])
  t.deepEqual(warnings, ['expected a line such as errorRate=0.002 in KONOR_REPORT, got hello'])
  rmSync(file.path)
  t.deepEqual(look(), [])
  file.close()
  t.false(existsSync(file.path))
})
