import type { Bench, BenchContext } from '../bench.ts'
import type { Figure } from '../figure.ts'
import { queryScript, startCentralScript } from '../programs/central-script.ts'
import { expectStatus, type HttpClient } from '../programs/http-client.ts'
import { quantile } from '../../kit/statistics.test.kit.ts'

const FEW = 200
const MANY = 2_000
const MOST = 10_000
const GROUPS_PER_APPLY = 400
const ROUNDS = 3
const WRITES_PER_ROUND = 300
const WAIT = { prefer: 'wait=60' }

/** Central's CPU time: the total, and the longest event loop turn, during which it serves no requests. */
interface CpuTime {
  readonly totalMs: number
  readonly longestMs: number
}

interface Fleet {
  readonly http: HttpClient
  /** Measures central's CPU time during `work`. */
  cpuTimeOf(work: () => Promise<void>): Promise<CpuTime>
}

export const growthBench: Bench = {
  name: 'growth',
  about: `central's CPU time with ${FEW}, ${MANY} and ${MOST} groups: a write to one group, and a change to a ConfigSet that all groups use`,
  async run(context) {
    const fleets = [await startFleet(context, FEW), await startFleet(context, MANY)]
    const [few, many] = await mediansOf(fleets, writeToOneGroup)
    const [, wide] = await mediansOf(fleets, changeSharedSet)
    const [widest] = await mediansOf([await startFleet(context, MOST)], changeSharedSet)
    if (!few || !many || !wide || !widest) throw new TypeError('a central was not measured')
    return [
      {
        name: `a write to one group of ${MANY}`,
        unit: 'ms',
        ours: { value: many.totalMs / WRITES_PER_ROUND },
        beside: { name: `of ${FEW}`, value: few.totalMs / WRITES_PER_ROUND },
        goals: [{ of: 'ratio', atMost: 1.2 }],
      },
      ...wideFigures(wide, widest),
    ]
  },
}

export const wideChangeBench: Bench = {
  name: 'wide-change',
  about: `central's longest event loop turn while ${MANY} groups take a change to a shared ConfigSet of 100 keys`,
  async run(context) {
    const [spent] = await mediansOf([await startFleet(context, MANY, 100)], changeSharedSet)
    if (!spent) throw new TypeError('central was not measured')
    return [
      {
        name: `longest event loop turn while ${MANY} groups take a change, in CPU time`,
        unit: 'ms',
        ours: { value: spent.longestMs },
        beside: { name: 'the whole change', value: spent.totalMs },
        goals: [{ of: 'ratio', atMost: 0.1 }],
      },
    ]
  },
}

function wideFigures(wide: CpuTime, widest: CpuTime): Figure[] {
  const figure = (name: string, what: keyof CpuTime): Figure => ({
    name,
    unit: 'ms',
    ours: { value: widest[what] },
    beside: { name: `${MANY} groups`, value: wide[what] },
    goals: [{ of: 'ratio', atMost: (1.5 * MOST) / MANY }],
  })
  return [
    figure(`a change to a ConfigSet that ${MOST} groups use, until its job finishes`, 'totalMs'),
    figure('longest blocking time for other requests', 'longestMs'),
  ]
}

/** Alternates between the centrals so that each sees the same machine load. The first round is a warm-up. */
async function mediansOf(
  fleets: readonly Fleet[],
  work: (http: HttpClient, round: number) => Promise<void>,
): Promise<CpuTime[]> {
  const rounds = fleets.map((): CpuTime[] => [])
  for (let round = 0; round <= ROUNDS; round++) {
    for (const [index, fleet] of fleets.entries()) {
      const spent = await fleet.cpuTimeOf(() => work(fleet.http, round))
      if (round > 0) rounds[index]?.push(spent)
    }
  }
  return rounds.map(all => {
    const median = (what: keyof CpuTime): number =>
      quantile(
        all.map(one => one[what]),
        0.5,
      )
    return { totalMs: median('totalMs'), longestMs: median('longestMs') }
  })
}

async function writeToOneGroup(http: HttpClient, round: number): Promise<void> {
  for (let write = 0; write < WRITES_PER_ROUND; write++)
    expectStatus(
      await http.send('PUT', '/api/v1/config/own/g0/key', { value: `${round}.${write}` }, WAIT),
      200,
    )
}

async function changeSharedSet(http: HttpClient, round: number): Promise<void> {
  expectStatus(await http.send('PUT', '/api/v1/config/shared/level', { value: round }, WAIT), 200)
}

/** Starts a central whose groups each layer the shared ConfigSet and their own, so that all bundles differ. */
async function startFleet(context: BenchContext, groups: number, sharedKeys = 1): Promise<Fleet> {
  const { program, http } = await startCentralScript(context, 'timed-central.js')
  const others = Array.from({ length: sharedKeys - 1 }, (_, at) => [`key${at}`, `${at}`.padEnd(90, '.')])
  await apply(http, [setOf('/shared', { level: 'first', ...Object.fromEntries(others) })])
  for (let from = 0; from < groups; from += GROUPS_PER_APPLY) {
    const names = Array.from(
      { length: Math.min(GROUPS_PER_APPLY, groups - from) },
      (_, at) => `g${from + at}`,
    )
    await apply(
      http,
      names.flatMap(name => [
        setOf(`/own/${name}`, { key: name }),
        {
          kind: 'Group',
          metadata: { name },
          spec: { sets: ['/shared', `/own/${name}`], policy: 'eventual' },
        },
      ]),
    )
  }
  context.log(`${groups} groups are declared`)
  return {
    http,
    async cpuTimeOf(work) {
      await queryScript<CpuTime>(program, 'spent')
      await work()
      return queryScript<CpuTime>(program, 'spent')
    },
  }
}

function setOf(path: string, entries: object): object {
  return { kind: 'ConfigSet', metadata: { path }, spec: { entries } }
}

async function apply(http: HttpClient, documents: readonly object[]): Promise<void> {
  const body = documents.map(document => ({ apiVersion: 'konorkestra/v1', ...document }))
  expectStatus(await http.send('POST', '/api/v1/apply', body, WAIT), 200)
}
