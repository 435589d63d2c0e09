import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import test, { type ExecutionContext } from 'ava'
import { tempDir } from '../kit/temp-dir.test.kit.ts'

/** Runs a script that has the queue's functions. `run(name, line)` declares a shell command in the test's folder. */
function play(t: ExecutionContext, script: string, env = {}) {
  const cwd = tempDir(t)
  const prelude = `
    import { runQueue } from '${pathToFileURL('.ci/run-queue.mjs').href}'
    import { runSuite } from '${pathToFileURL('.ci/run-suite.mjs').href}'
    const run = (name, line, more) => ({ name, command: ['sh', '-c', 'echo ' + name + ' >>events; ' + line], ...more })
    const outcomes = {}
    const report = (name, outcome, _output, failure) => (outcomes[name] = failure ? outcome + ': ' + failure : outcome)
    process.on('exit', () => console.error(JSON.stringify(outcomes)))`
  const { stdout, stderr } = spawnSync(
    process.execPath,
    ['--input-type=module', '-e', `${prelude}\n${script}`],
    {
      cwd,
      env: { ...process.env, CI: '', ...env },
      encoding: 'utf8',
      timeout: 60_000,
    },
  )
  const events = readFileSync(join(cwd, 'events'), 'utf8').trim().split('\n')
  return { stdout, outcomes: JSON.parse(stderr), events }
}

const cores = (isIdle: boolean) => `{ isCoreIdle: () => new Promise(done => setTimeout(done, 5, ${isIdle})) }`

test('a second run starts only while a core is idle', t => {
  const waiting = "[run('a', 'until [ -e b ]; do sleep 0.05; done'), run('b', 'touch b')]"
  t.regex(play(t, `await runQueue(${waiting}, () => {}, ${cores(true)})`).stdout, /== a passed/)
  const busy = "[run('a', 'sleep 0.5; echo a ends >>events'), run('b', 'true')]"
  t.deepEqual(play(t, `await runQueue(${busy}, () => {}, ${cores(false)})`).events, ['a', 'a ends', 'b'])
})

test('no run overlaps one that must be alone', t => {
  const runs = `['a', 'b', 'c'].map(name => run(name, 'sleep 0.3; echo end >>events', { isAlone: name === 'b' }))`
  const { events } = play(t, `await runQueue(${runs}, () => {}, ${cores(true)})`)
  t.deepEqual(events, ['a', 'end', 'b', 'end', 'c', 'end'])
})

test("a run's line has the CPU time of its descendants", t => {
  const burn = 'node -e "while (process.cpuUsage().user < 500000);"; true'
  const { stdout } = play(t, `await runQueue([run('a', '${burn}')], () => {})`)
  t.true(Number(/^== a passed in \d+ s, with ([\d.]+) s of CPU time$/m.exec(stdout)?.[1]) >= 0.5, stdout)
})

test('a run that hangs is interrupted, fails even if it then exits with 0, and is not repeated', t => {
  const hanging = `run('a', 'trap "exit 0" INT; sleep 50', { limitMinutes: 0.02, isRepeatable: true })`
  const { stdout, outcomes, events } = play(t, `await runSuite([${hanging}], Infinity, report)`)
  t.deepEqual([outcomes, events], [{ a: 'failed' }, ['a']])
  t.regex(stdout, /Interrupted at the limit/)
})

test('only the gate starts after the deadline', t => {
  const runs =
    "[run('good', 'true', { isGate: true }), run('bad', 'false', { isGate: true }), run('ring', 'true')]"
  const { outcomes, events } = play(t, `await runSuite(${runs}, 0, report)`)
  t.deepEqual(outcomes, { good: 'passed', bad: 'failed', ring: 'skipped' })
  t.false(events.includes('ring'))
})

/** Declares a run that fails in the given attempts, which count from 1. */
const failing = (name: string, attempts: string, isRepeatable = true) =>
  `run('${name}', 'n=$(grep -cx ${name} events); printf "attempt $n"; case $n in [${attempts}]) exit 1;; esac', { isRepeatable: ${isRepeatable} })`

for (const [title, runs, expected, starts] of [
  ['two passes make a failure flaky', [failing('a', '1')], { a: 'flaky: attempt 1' }, 3],
  ['a failed first repetition is final', [failing('a', '12')], { a: 'failed' }, 2],
  ['a failed second repetition is final', [failing('a', '13')], { a: 'failed' }, 3],
  ['only a repeatable run is repeated', [failing('a', '1', false)], { a: 'failed' }, 1],
  [
    'two runs may be flaky',
    ['a', 'b'].map(name => failing(name, '1')),
    { a: 'flaky: attempt 1', b: 'flaky: attempt 1' },
    6,
  ],
  [
    'three failures are not repeated',
    ['a', 'b', 'c'].map(name => failing(name, '1')),
    { a: 'failed', b: 'failed', c: 'failed' },
    3,
  ],
] as const)
  test(title, t => {
    const { outcomes, events } = play(t, `await runSuite([${runs.join()}], Infinity, report)`)
    t.deepEqual([outcomes, events.length], [expected, starts])
  })

test('a skipped test fails its run under CI', t => {
  const script = `await runSuite([run('a', 'echo 1 test skipped')], Infinity, report)`
  t.deepEqual(
    [play(t, script).outcomes, play(t, script, { CI: 'true' }).outcomes],
    [{ a: 'passed' }, { a: 'failed' }],
  )
})
