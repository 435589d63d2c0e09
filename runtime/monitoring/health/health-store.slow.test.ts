import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { Connection } from '../../journal/sqlite/connection.ts'
import { silentLogger } from '../../lib/ports/logger.ts'
import type { HealthMeasures, HealthStore, Resolution, Retention } from './health-store.ts'
import { createMemoryHealthStore } from './memory-health-store.ts'
import { openSqliteHealthStore } from './sqlite/sqlite-health-store.ts'

const HOUR = 3_600_000
const DAY = 24 * HOUR
/** The start of a day, aligned to a whole hour. */
const START = 20_000 * DAY

interface Bounds {
  readonly retention?: Retention
  readonly rowsMax?: number
}

type Open = (t: ExecutionContext, bounds?: Bounds) => Promise<HealthStore>

const STORES: Readonly<Record<string, Open>> = {
  memory: async (_, { retention, rowsMax } = {}) => createMemoryHealthStore(retention, rowsMax),
  sqlite: async (t, bounds = {}) => {
    const file = join(tempDir(t), 'analytics.db')
    const store = await openSqliteHealthStore({ file, logger: silentLogger, ...bounds })
    t.teardown(() => store.close())
    return store
  },
}

const sample = (roundTripUs: number): HealthMeasures => ({
  heard: 2,
  statistics: 1,
  peerCount: 1,
  peerSumUs: roundTripUs,
  peerMinUs: roundTripUs,
  peerMaxUs: roundTripUs,
})

const all = (store: HealthStore, resolution: Resolution, node = 'n1') =>
  store.history(node, resolution, { fromMs: 0, toMs: START + 90 * DAY, limit: 1_000_000 })

/** Writes `steps` ten-second buckets from `START`. */
async function fill(store: HealthStore, steps: number, nodes: readonly string[] = ['n1']): Promise<void> {
  for (let step = 0; step < steps; step++) {
    const rows = nodes.map(node => ({ node, measures: sample(1_000 + step) }))
    await store.write(START + step * 10_000, rows)
  }
}

for (const [name, open] of Object.entries(STORES)) {
  test(`${name}: returns the newest rows of a node in a range, oldest first`, async t => {
    const store = await open(t)
    await fill(store, 5, ['n1', 'n2'])
    const range = { fromMs: START + 10_000, toMs: START + 40_000, limit: 2 }
    const rows = await store.history('n2', '10s', range)
    t.deepEqual(
      rows.map(({ atMs, measures }) => [atMs - START, measures.peerSumUs]),
      [
        [20_000, 1_002],
        [30_000, 1_003],
      ],
    )
    t.deepEqual(await store.history('n3', '10s', range), [])
  })

  test(`${name}: merges a bucket that is written twice`, async t => {
    const store = await open(t)
    await store.write(START, [{ node: 'n1', measures: sample(5) }])
    await store.write(START + 3_000, [{ node: 'n1', measures: { ...sample(2), lagMax: 7 } }])
    const [row] = await all(store, '10s')
    t.deepEqual(row, {
      atMs: START,
      measures: {
        heard: 4,
        statistics: 2,
        peerCount: 2,
        peerSumUs: 7,
        peerMinUs: 2,
        peerMaxUs: 5,
        lagMax: 7,
      },
    })
  })

  test(`${name}: minute and hour rollups match the measurements`, async t => {
    const store = await open(t)
    await fill(store, 361)
    const minutes = (await all(store, '1m')).filter(({ atMs }) => atMs < START + HOUR)
    t.is(minutes.length, 60)
    t.like(minutes[1]?.measures, { heard: 12, peerCount: 6, peerMinUs: 1_006, peerMaxUs: 1_011 })
    const [hour] = await all(store, '1h')
    t.like(hour, { atMs: START })
    t.like(hour?.measures, { heard: 720, peerMinUs: 1_000, peerMaxUs: 1_359 })
  })

  test(`${name}: drops rows beyond the retention time or the row limit, oldest first`, async t => {
    const kept = await open(t, { retention: { '10s': 60_000, '1m': HOUR, '1h': DAY } })
    await fill(kept, 31)
    const oldest = (await all(kept, '10s'))[0]
    t.true(oldest !== undefined && oldest.atMs >= START + 300_000 - 60_000)
    t.true((await all(kept, '1m')).length >= 5)

    const bounded = await open(t, { rowsMax: 20 })
    await fill(bounded, 31, ['n1', 'n2'])
    const left = (await all(bounded, '10s')).length + (await all(bounded, '10s', 'n2')).length
    t.true(left <= 20, `${left} rows are left`)
    t.is((await all(bounded, '10s')).at(-1)?.atMs, START + 300_000)
  })
}

test('resumes after a restart, even in the middle of a minute', async t => {
  const file = join(tempDir(t), 'analytics.db')
  const first = await openSqliteHealthStore({ file, logger: silentLogger })
  await fill(first, 9)
  await first.close()
  const second = await openSqliteHealthStore({ file, logger: silentLogger })
  for (let step = 9; step < 19; step++)
    await second.write(START + step * 10_000, [{ node: 'n1', measures: sample(1_000 + step) }])
  t.deepEqual(
    (await all(second, '1m')).map(({ measures }) => measures.peerCount),
    [6, 6, 6],
  )
  await second.close()
})

for (const [what, damage] of [
  [
    'is no database',
    () => Buffer.from('this is no database at all, though it is long enough to be looked at'),
  ],
  [
    'is damaged',
    (bytes: Buffer) => Buffer.concat([bytes.subarray(0, 90), Buffer.alloc(bytes.length - 90, 0xff)]),
  ],
] as const) {
  test(`a file that ${what} is moved aside and recreated`, async t => {
    const file = join(tempDir(t), 'analytics.db')
    const first = await openSqliteHealthStore({ file, logger: silentLogger })
    await fill(first, 3)
    await first.close()
    const damaged = damage(readFileSync(file))
    writeFileSync(file, damaged)
    let recreated = 0
    const second = await openSqliteHealthStore({ file, logger: silentLogger, onRecreated: () => recreated++ })
    await fill(second, 2)
    t.is((await all(second, '10s')).length, 2)
    t.is(recreated, 1)
    t.deepEqual(readFileSync(`${file}.damaged`), damaged)
    await second.close()
  })
}

test('a file locked by another program is left intact and used at the next start', async t => {
  const file = join(tempDir(t), 'analytics.db')
  const first = await openSqliteHealthStore({ file, logger: silentLogger })
  await fill(first, 3)
  await first.close()
  const copying = await Connection.open(file, { create: false })
  await copying.exec('PRAGMA locking_mode = EXCLUSIVE; BEGIN IMMEDIATE')
  const onBegunAnew = () => t.fail('it is not damaged')
  const second = await openSqliteHealthStore({ file, logger: silentLogger, onRecreated: onBegunAnew })
  await fill(second, 2)
  await second.close()
  await copying.exec('ROLLBACK')
  await copying.close()
  const third = await openSqliteHealthStore({ file, logger: silentLogger, onRecreated: onBegunAnew })
  t.is((await all(third, '10s')).length, 3)
  await third.close()
})
