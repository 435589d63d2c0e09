import { ClientProgram, GROUP } from '../../../agent/conformance/client-program.test.kit.ts'
import { type Language, LANGUAGES, optimized } from '../../../agent/conformance/languages.test.kit.ts'
import { processorMs, readBytes, threadsMs } from '../../kit/resources.test.kit.ts'
import { quantile } from '../../kit/statistics.test.kit.ts'
import { findProgram } from '../../kit/system-program.test.kit.ts'
import type { Bench, BenchContext } from '../bench.ts'
import type { Figure } from '../figure.ts'
import { startAgentProgram } from '../programs/agent.ts'
import { applyManifests, createToken, startCentralProgram, untilServed } from '../programs/central.ts'
import { expectStatus, type HttpClient } from '../programs/http-client.ts'

const WAIT = { prefer: 'wait=60' }
const ROUNDS = 3
const GROUPS = 200
/** Enough for each round to include one merge of an SDK's overlay. */
const CHANGES_PER_ROUND = 260

/** The cost of one change, by the name of the measure. */
type Costs = Readonly<Record<string, number>>

interface Subject {
  readonly http: HttpClient
  /** How many keys are changed in turn. */
  readonly keys: number
  /** Returns the totals so far. */
  totalCosts(): Promise<Costs>
}

export const dataSizeBench: Bench = {
  name: 'data-size',
  about: 'CPU time and bytes for one changed key of 10,000, compared with one of 100',
  async run(context) {
    const languages = LANGUAGES.filter(({ name, needs }) => {
      const missing = needs.find(program => findProgram(program) === undefined)
      if (missing !== undefined) context.log(`skipped ${name}, because ${missing} is not installed`)
      return missing === undefined
    })
    const [small, large] = await compare(
      [await startNode(context, 100, languages), await startNode(context, 10_000, languages)],
      CHANGES_PER_ROUND,
    )
    const cpu = (of: string, atMost: number) =>
      ratioFigure(`one key of 10,000: CPU of ${of}`, large?.[of], 'of 100', small?.[of], atMost)
    const bytes = (of: string): Figure => ({
      name: `one key of 10,000: bytes that the ${of} reads`,
      unit: 'kB',
      ours: { value: (large?.[`${of} bytes`] ?? Number.NaN) / 1_000 },
      goals: [{ of: 'value', atMost: 4 }],
    })
    const processes = languages.map(({ name }) => cpu(`a process in ${name}`, 1.5))
    return [cpu('central', 4), cpu('agent', 2), ...processes, bytes('agent'), bytes('process')]
  },
}

export const sharedSetBench: Bench = {
  name: 'shared-set',
  about: `central's CPU time for one changed key of 1,000 that ${GROUPS} groups share, compared with one of 10`,
  async run(context) {
    const [small, large] = await compare(
      [await startGroups(context, 10), await startGroups(context, 1_000)],
      6,
    )
    const name = `one key of 1,000 that ${GROUPS} groups share: CPU of central`
    return [ratioFigure(name, large?.['central'], 'of 10', small?.['central'], 3)]
  },
}

function ratioFigure(
  name: string,
  ours: number | undefined,
  beside: string,
  theirs: number | undefined,
  atMost: number,
): Figure {
  const goals = [{ of: 'ratio', atMost }] as const
  return {
    name,
    unit: 'ms',
    ours: { value: ours ?? Number.NaN },
    beside: { name: beside, value: theirs ?? Number.NaN },
    goals,
  }
}

/** Returns the median costs of one change. Subjects alternate, so each sees the same load. Round 0 is a warm-up. */
async function compare(subjects: readonly Subject[], changes: number): Promise<Costs[]> {
  const totals = subjects.map(() => new Map<string, number[]>())
  for (let round = 0; round <= ROUNDS; round++) {
    for (const [index, subject] of subjects.entries()) {
      const before = await subject.totalCosts()
      for (let change = 0; change < changes; change++) {
        const turn = round * changes + change
        // A value of another length moves the rest of the bundle.
        const body = { value: `${round}.${change}`.padEnd(85 + (turn % 11), '-') }
        expectStatus(
          await subject.http.send('PUT', `/api/v1/config/data/${keyAt(turn % subject.keys)}`, body, WAIT),
          200,
        )
      }
      const all = totals[index]
      for (const [name, after] of round === 0 ? [] : Object.entries(await subject.totalCosts()))
        all?.set(name, [...(all.get(name) ?? []), (after - (before[name] ?? 0)) / changes])
    }
  }
  return totals.map(all =>
    Object.fromEntries([...all].map(([name, values]) => [name, quantile(values, 0.5)])),
  )
}

/** Starts a central, one agent and one process per language, which validates and applies every change. */
async function startNode(
  context: BenchContext,
  keys: number,
  languages: readonly Language[],
): Promise<Subject> {
  const { program: central, http } = await startCentralProgram(context)
  await applyManifests(http, [dataSet(keys), groupOf(GROUP, ['/data'])])
  const { program: agent, socketPath } = startAgentProgram(context, 'n1', await createToken(http, GROUP, 1))
  await untilServed(http, GROUP, 1)
  const clients: { readonly name: string; readonly pid: number }[] = []
  for (const language of languages) {
    const client = await ClientProgram.start(context, optimized(language), socketPath, `p${clients.length}`)
    await client.readLine()
    clients.push({ name: language.name, pid: client.pid })
  }
  return {
    http,
    keys,
    totalCosts: async () => ({
      central: await processorMs(central.pid),
      agent: await processorMs(agent.pid),
      ...Object.fromEntries(clients.map(({ name, pid }) => [`a process in ${name}`, threadsMs(pid)])),
      'agent bytes': await readBytes(agent.pid),
      'process bytes': await readBytes(clients[0]?.pid ?? 0),
    }),
  }
}

/** Starts a central whose groups each layer the shared ConfigSet and their own, so that all bundles differ. */
async function startGroups(context: BenchContext, keys: number): Promise<Subject> {
  const { program, http } = await startCentralProgram(context)
  const groups = Array.from({ length: GROUPS }, (_, at) => `g${at}`).flatMap(name => [
    { kind: 'ConfigSet', metadata: { path: `/own/${name}` }, spec: { entries: { own: name } } },
    groupOf(name, ['/data', `/own/${name}`]),
  ])
  const documents = [dataSet(keys), ...groups].map(one => ({ apiVersion: 'konorkestra/v1', ...one }))
  expectStatus(await http.send('POST', '/api/v1/apply', documents, WAIT), 200)
  return { http, keys: 10, totalCosts: async () => ({ central: await processorMs(program.pid) }) }
}

/** Each entry has about 100 bytes. */
function dataSet(keys: number): object {
  const entries = Array.from({ length: keys }, (_, at) => [keyAt(at), `${at}`.padEnd(90, '.')])
  return { kind: 'ConfigSet', metadata: { path: '/data' }, spec: { entries: Object.fromEntries(entries) } }
}

/** Spreads consecutive indexes over the sorted keys. */
function keyAt(index: number): string {
  return `key-${String((index * 7_919) % 10_000).padStart(4, '0')}`
}

function groupOf(name: string, sets: readonly string[]): object {
  return { kind: 'Group', metadata: { name }, spec: { sets, policy: 'eventual' } }
}
