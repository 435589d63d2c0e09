// Compares the state after 2 and after 20 retention periods. A module hook shortens every retention to one period.
import { register } from 'node:module'
import test from 'ava'

const PERIOD_MS = 5 * 60_000
/** One period creates at least this many jobs, versions, revisions and nodes. */
const RETAINED = 4
const GROWTH_MAX = 1.5

const REWRITES = [
  [
    String.raw`\b((?:JOBS|POLICY_RUNS|VERSIONS|REVISIONS|ROLLOUTS|ALERTS|REQUESTS|MEMBERS)_KEPT_MAX = |retain: )[\d_]+`,
    `$1${RETAINED}`,
  ],
  [String.raw`\b((?:RECEIPT_KEPT_MS|FORGET_PROCESS_AFTER_MS) = |tombstoneMs: )\d[^;,]+`, `$1${PERIOD_MS}`],
]
const HOOK = `export async function load(url, context, next) {
  const loaded = await next(url, context)
  if (!url.startsWith(${JSON.stringify(new URL('../..', import.meta.url).href)})) return loaded
  const rewrite = (text, [pattern, by]) => text.replace(new RegExp(pattern, 'g'), by)
  return { ...loaded, source: ${JSON.stringify(REWRITES)}.reduce(rewrite, String(loaded.source)) }
}`
register(`data:text/javascript,${encodeURIComponent(HOOK)}`)
const { ageFleet } = await import('./age-fleet.test.kit.ts')

test('central, an agent and gossip do not grow with age', async t => {
  const sizes = await ageFleet(20, PERIOD_MS)
  const [early = {}, late = {}] = [sizes[1], sizes[19]]
  t.is(sizes.length, 20)
  for (const [part, size] of Object.entries(late))
    t.log(`${part}: ${early[part]} after 2 periods, and ${size} after 20`)
  t.deepEqual(
    Object.entries(late).filter(([part, size]) => size === 0 || size > GROWTH_MAX * (early[part] ?? 0)),
    [],
  )
})
