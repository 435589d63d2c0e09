import test from 'ava'
import type { Clock } from '../../../lib/ports/clock.ts'
import { evaluateChecks } from '../evaluate-checks.ts'
import { gatherEvidence, SCRAPE_WAIT_MS_MAX } from './gather-evidence.ts'
import { nodeAgeQueries } from './sample-ages.ts'

const QUERY = 'rate(errors[1m])'
type ByInstance = (seconds: number) => Record<string, number>

/** Checks n1 after a bake of 20 s. Timers fire at once and advance the time. */
async function judge(values: ByInstance, ages: ByInstance = () => ({ 'n1:9100': 1 }), more = {}) {
  let nowMs = 20_000
  const clock = {
    wallMs: () => nowMs,
    startTimer(delayMs: number, fire: () => void) {
      nowMs += delayMs
      fire()
    },
  } as Clock
  const askPrometheus = async (query: string) => {
    const entries = Object.entries((query === QUERY ? values : ages)(nowMs / 1_000))
    return { series: entries.map(([instance, value]) => ({ labels: { instance }, value })), ...more }
  }
  const answer = await gatherEvidence(
    { askPrometheus, clock, closing: new AbortController().signal },
    QUERY,
    {
      offeredAtMs: 0,
      fromMs: 0,
      candidates: new Set(['n1']),
      group: new Set(['n1', 'peer']),
      isNode: name => name === 'n2',
    },
  )
  const evidence = { metrics: {}, heartbeats: {}, prometheus: { [QUERY]: answer } }
  return { ...evaluateChecks([{ source: { prometheus: QUERY }, max: 1 }], evidence), nowMs }
}

test('NaN passes only for a node without the candidate, and hides no failure', async t => {
  t.like(await judge(() => ({ 'n1.example:9100': NaN, n2: 0 })), { verdict: 'unknown' })
  t.like(await judge(() => ({ n1: 0, other: NaN })), { verdict: 'passed' })
  t.like(await judge(() => ({ a: 0, n2: NaN })), { verdict: 'passed' })
  t.like(await judge(() => ({ a: 5, b: NaN })), { verdict: 'failed' })
  const { verdict, findings } = await judge(() => ({ a: 0, b: NaN }))
  t.is(verdict, 'unknown')
  t.true(findings[0]?.endsWith(`(${QUERY}) >= -Inf`))
})

test('a partial answer does not pass', async t => {
  t.like(await judge(() => ({ n1: 0 }), undefined, { warning: 'a store is down' }), { verdict: 'unknown' })
})

test('a bake below the scrape interval is judged on the next scrape', async t => {
  for (const target of ['n1', 'unnamed']) {
    const ages = (now: number) => ({ [target]: now < 50 ? now + 10 : now - 50, n2: 0 })
    t.like(await judge(now => ({ [target]: now < 50 ? 0 : 5 }), ages), { verdict: 'failed' })
    t.like(await judge(now => ({ [target]: now < 50 ? 5 : 0 }), ages), { verdict: 'passed' })
  }
})

test("a canary's target that is down gives no verdict, and another target does not delay one", async t => {
  const down = await judge(
    () => ({ n1: 0 }),
    () => ({ n1: Infinity, n2: 0 }),
  )
  t.is(down.verdict, 'unknown')
  t.true(down.nowMs > SCRAPE_WAIT_MS_MAX)
  const other = await judge(
    () => ({ n1: 0 }),
    () => ({ n1: 0, n2: 200 }),
  )
  t.like(other, { verdict: 'passed', nowMs: 20_000 })
})

test('a canary without a series does not pass on the series of its group', async t => {
  for (const ages of [{ peer: 0 }, { balancer: 0 }]) {
    const { verdict, findings } = await judge(
      () => ({ peer: 0 }),
      () => ages,
    )
    t.is(verdict, 'unknown')
    t.regex(findings[0] ?? '', /partial.* none of n1/)
    t.like(
      await judge(
        () => ({ peer: 5 }),
        () => ages,
      ),
      { verdict: 'failed' },
    )
  }
})

test('series from outside the group pass, and the finding states its basis', async t => {
  const { verdict, findings } = await judge(
    () => ({ n2: 0 }),
    () => ({ n2: 0, old: Infinity }),
  )
  t.is(verdict, 'passed')
  t.regex(findings[0] ?? '', /name no node with the candidate; old stopped reporting/)
})

test('a selector that matches only a dead target gets a corrected query', async t => {
  const { findings } = await judge(
    () => ({ old: 0 }),
    () => ({ old: Infinity }),
  )
  t.true(findings[0]?.endsWith('rate(errors{instance!="old"}[1m])'))
})

test('the ages of a large wave are read in bounded queries that name each node once', t => {
  const nodes = Array.from({ length: 10_000 }, (_, at) => `web-${at}`)
  const queries = nodeAgeQueries('ages', nodes)
  t.true(queries.every(({ length }) => length < 16_000))
  t.deepEqual(
    queries
      .join()
      .match(/web-\d+/g)
      ?.toSorted(),
    nodes.toSorted(),
  )
})
