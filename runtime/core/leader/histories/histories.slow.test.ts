import { readdirSync, readFileSync } from 'node:fs'
import test from 'ava'
import { checkSeeds, traceOf, violationsOf } from './check-histories.test.kit.ts'
import { drawGitHistory } from './draw-git-history.test.kit.ts'
import { drawHistory } from './draw-history.test.kit.ts'
import type { Evidence } from './evidence.test.kit.ts'
import { isExcused } from './failure-properties.test.kit.ts'
import { runHistory } from './run-history.test.kit.ts'
import { formatSteps, parseSteps } from './steps.test.kit.ts'

const REGRESSIONS = 'runtime/core/leader/histories/regressions'
const drawn = new Map<number, Evidence>()

test.before(async () => {
  for (let seed = 1; seed <= 66; seed++) drawn.set(seed, await runHistory(drawHistory(seed)))
})

test('overlapping writes, undos and pauses keep every property', t => {
  for (const [seed, evidence] of drawn)
    t.deepEqual(
      [...violationsOf(evidence)],
      [],
      `README.md in this folder explains how to shrink seed ${seed}`,
    )
})

test('merges, reverts, reruns, hotfixes and undos in Git keep every property', async t => {
  t.deepEqual(await checkSeeds(1, 32, drawGitHistory), {})
})

test('at most 15 % of the successful good writes are excused if they are marked as failed', t => {
  const verdicts = [...drawn.values()].flatMap(evidence =>
    evidence
      .accepted('write')
      .filter(({ operation: one, end }) => one.do === 'write' && !one.badIn && end?.state === 'succeeded')
      .map(write => isExcused(evidence, write)),
  )
  const excused = verdicts.filter(Boolean).length
  t.true(verdicts.length > 100 && excused <= 0.15 * verdicts.length, `${excused} of ${verdicts.length}`)
})

test('the steps of a history parse to the same history', t => {
  for (const { history } of drawn.values()) t.deepEqual(parseSteps(formatSteps(history)), history)
})

for (const file of readdirSync(REGRESSIONS))
  test.serial(`the history ${file} keeps every property`, async t => {
    const evidence = await runHistory(parseSteps(readFileSync(`${REGRESSIONS}/${file}`, 'utf8')))
    t.is(violationsOf(evidence).size, 0, traceOf(evidence))
  })
