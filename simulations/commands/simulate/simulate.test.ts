import test from 'ava'
import { tempDir } from '../../kit/temp-dir.test.kit.ts'
import { testInFull } from '../../kit/test-in-full.test.kit.ts'
import { summaryOf } from '../../run/run-summary.ts'
import { simulate } from '../../run/simulate.ts'
import { optionsOfSeed, readOption } from '../../run/simulation-options.ts'
import { runKonor } from '../../kit/spawn-konor.test.kit.ts'
import { rerunCommand, renderRunIdentity, renderVerdict } from './render-run.ts'
import { Sweep } from './run-simulate.ts'

testInFull('a seed gives the same run in another process', async t => {
  const here = summaryOf(await simulate(optionsOfSeed(12)))
  const home = tempDir(t)
  const one = await runKonor(home, ['simulate', '--seed', '12', '-o', 'json'])
  t.is(one.code, 0, one.err)
  t.deepEqual(JSON.parse(one.out), JSON.parse(JSON.stringify(here)))
  const many = await runKonor(home, ['simulate', '--seeds', '12..13', '--jobs', '2', '-o', 'json'])
  t.is(many.code, 0, many.err)
  t.like(JSON.parse(many.out), { runs: 2, failed: [] })
})

test('the first line lists all options of a run in the form that --set accepts', async t => {
  const { out, code } = await runKonor(tempDir(t), [
    'simulate',
    '--seed',
    '3',
    '--set',
    'faults=none',
    'nodes=2',
  ])
  t.is(code, 0)
  const [identity = '', verdict = ''] = out.split('\n')
  t.regex(identity, /^seed 3 {2}commit \S+ {2}nodes=2 groups=\d .* faults=none /)
  t.regex(verdict, /^all invariants held: \d+ commits, .* trace [0-9a-f]{16}$/)
  const options = optionsOfSeed(3)
  const read = renderRunIdentity('c', options).trim().split(/ {2}/)[2]?.split(' ').map(readOption)
  t.deepEqual({ seed: 3, only: null, ...Object.assign({}, ...(read ?? [])) }, options)
  t.is(readOption('nodes=many'), undefined)
  t.is(readOption('faults=crash+weather'), undefined)
})

test('--trace prints the operations that --set chose', async t => {
  const options = ['operations=change', 'operationCount=1', 'faults=none', 'nodes=2']
  const run = await runKonor(tempDir(t), ['simulate', '--seed', '3', '--trace', '--set', ...options])
  t.is(run.code, 0, run.err)
  t.regex(run.out, / operations=change /)
  t.regex(run.out, / operationCount=1 /)
  t.regex(run.out, / d1: /, 'the trace is printed')
})

test('--set accepts the names that the output shows, and not their JSON names', t => {
  const names = [
    ['faultPhaseMs=5', 'stormMs=5'],
    ['timeoutDivisor=3', 'haste=3'],
    ['restartsAfterFaults=true', 'restartsInCalm=true'],
    ['faults=crash+exit-on-change+corrupt-bundles', 'faults=crash+parting+spoilt-bundles'],
    ['operations=change+duplicate-request', 'operations=change+twice'],
  ] as const
  for (const [shown, inJson] of names) {
    t.true(renderRunIdentity('c', optionsOfSeed(3, readOption(shown))).includes(` ${shown} `), shown)
    t.is(readOption(inJson), undefined)
  }
})

test('a violation names its guarantee, and the printed command reproduces the run', async t => {
  const run = summaryOf(await simulate(optionsOfSeed(2, { only: [], faultCount: 0 })))
  const broken = { ...run, violations: [{ promise: 4, what: 'n1 went back' }] }
  t.regex(renderVerdict(broken), /violated: 4\. a node returns to earlier content only .*\n +n1 went back\n/)
  t.regex(renderVerdict({ ...run, commits: 0 }), /^FAILED: no revision was committed/)
  const command = rerunCommand({ ...run.options, only: ['f1', 'd2'] }, ['nodes=3'], '--trace')
  t.is(command, 'konor simulate --seed 2 --set nodes=3 --only f1,d2 --trace')
})

test('a sweep has a coverage gap if a fault was never injected or an operation never completed', async t => {
  const run = summaryOf(await simulate(optionsOfSeed(2, { only: [] })))
  const sweep = new Sweep()
  const done = { change: { done: 1, refused: 0 }, cancel: { done: 0, refused: 3 } }
  for (let count = 0; count < 199; count++) sweep.add({ ...run, struck: { crash: 1 }, done })
  t.deepEqual(sweep.coverageGaps(), [])
  sweep.add({ ...run, struck: { pause: 1 }, done })
  t.false(sweep.coverageGaps().some(kind => kind === 'crash' || kind === 'pause' || kind === 'change'))
  t.true(sweep.coverageGaps().includes('partition'))
  t.deepEqual(sweep.coverageGaps(['crash'], ['change']), [])
  t.deepEqual(sweep.coverageGaps([], ['change', 'cancel']), ['cancel'])
  t.is(sweep.failed.length, 0)
})

test('invalid flags are rejected with a usage error', async t => {
  const home = tempDir(t)
  for (const flags of [
    ['--seed', 'x'],
    ['--seeds', '9..2'],
    ['--for', 'ever'],
    ['--set', 'nodes'],
    ['--jobs', '0'],
    ['--seeds', '1..2', '--only', 'f1'],
    ['--seeds', '1..2', '--shrink'],
    ['--seeds', '1..2', '--for', '1m'],
    ['--seed', '1', '--only', 'f9999'],
    ['--seed', '1', '--set', 'faults=weather'],
    ['--scenario', 'nothing-like-it'],
    ['--scenario', 'undo', '--seed', '1'],
  ]) {
    const { code, err } = await runKonor(home, ['simulate', ...flags])
    t.is(code, 2)
    t.regex(err, /KONOR_CLI_USAGE/)
  }
})

test('--incidents selects drills by the parts of their names, and prints their traces', async t => {
  const run = (...flags: string[]) => runKonor(tempDir(t), ['simulate', '--incidents', ...flags])
  const { code, out } = await run('stopped/one/undo/eventual', '--trace')
  t.is(code, 0)
  t.regex(out, /loaded revision 3.*\neventual\/undo\/stopped\/one: passed\n1 of 1 incident drills passed\n$/s)
  const unknown = await run('weather')
  t.is(unknown.code, 2)
  t.regex(unknown.err, /no drill matches "weather".*kill-switch/s)
})
