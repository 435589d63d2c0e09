import test, { type ExecutionContext } from 'ava'
import { FAULT_POINTS, type FaultPoint } from '../../runtime/lib/ports/fault-points.ts'
import type { Random } from '../../runtime/lib/ports/random.ts'
import { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import { checkJournal } from './check-journal.ts'
import { CrashCluster } from './crash-cluster.ts'
import { CRASH_GROUPS, runCrashMatrix } from './crash-matrix.ts'

const IS_FULL = process.env['KONOR_TEST'] === 'full'
/**
 * Number of clusters, and of kills per cluster. Each point is used at least once. Several fresh clusters are needed
 * because central lists only recent jobs, and the check must find all accepted jobs.
 */
const CLUSTERS = IS_FULL ? 4 : 1
const KILLS = IS_FULL ? 54 : 4
/** The default run covers only a few points. Every simulator sweep covers all of them. */
const POINTS: readonly FaultPoint[] = IS_FULL
  ? FAULT_POINTS
  : ['journal.after-commit', 'central.after-report', 'agent.before-activate', 'process.before-ack']
/** A process stops at one of the first `NTH_MAX` hits of its point. */
const NTH_MAX = IS_FULL ? 24 : 3
const SEED = process.env['KONOR_SEED'] ?? (IS_FULL ? String(Date.now()) : 'crash')

console.error(`crash matrix: KONOR_SEED=${SEED}`)

for (let index = 1; index <= CLUSTERS; index++)
  test.serial(
    `cluster ${index} meets its guarantees when any process is killed at any fault point`,
    async t => {
      t.timeout(IS_FULL ? 30 * 60_000 : 8 * 60_000)
      await runCrashes(t, new SeededRandom(`${SEED}/${index}`))
    },
  )

async function runCrashes(t: ExecutionContext, random: Random): Promise<void> {
  const cluster = await CrashCluster.start(t, { groups: CRASH_GROUPS })
  const points = Array.from({ length: KILLS }, (_, index) => POINTS[index % POINTS.length]).filter(
    point => point !== undefined,
  )
  const log = (line: string): void => t.log(line)
  const kills = await runCrashMatrix(cluster, { points, random, nthMax: NTH_MAX, log })
  t.is(kills.length, KILLS)
  t.deepEqual(new Set(kills.map(({ point }) => point)), new Set(POINTS))
  await cluster.central.kill()
  const { effects, committed } = await checkJournal(cluster.dataDir)
  t.true(effects > 0)
  // Processes of the `strong` group must never run an uncommitted revision.
  const seen = cluster.readers
    .flatMap(reader => cluster.observationsOf(reader))
    .filter(({ group }) => group === 'ledger')
  t.true(seen.length > KILLS)
  t.deepEqual(
    seen.filter(({ group, revision }) => revision > 0 && !committed.has(`${group}@${revision}`)),
    [],
  )
}
