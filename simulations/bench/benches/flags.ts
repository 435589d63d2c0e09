import { ClientProgram, GROUP } from '../../../agent/conformance/client-program.test.kit.ts'
import { buildFlagClients } from '../../../agent/conformance/flags/flag-clients.test.kit.ts'
import { optimized } from '../../../agent/conformance/languages.test.kit.ts'
import { SeededRandom } from '../../../runtime/lib/ports/seeded-random.ts'
import { quantile } from '../../kit/statistics.test.kit.ts'
import { tempDir } from '../../kit/temp-dir.test.kit.ts'
import type { Bench, BenchContext } from '../bench.ts'
import type { Figure } from '../figure.ts'
import { startAgentProgram } from '../programs/agent.ts'
import { applyManifests, createToken, startCentralProgram, untilServed } from '../programs/central.ts'

const CONTEXTS = 200
const WARMUP_ROUNDS = 6
const ROUNDS = 11
const PATH = '/bench/flags'
const COUNTRIES = ['br', 'ca', 'de', 'es', 'fr', 'in', 'jp', 'us']

/** Each row compares two requests to a flag client. */
const ROWS = [
  { name: '5,000 users', ours: 'time long', beside: 'time short', baseline: 'ten users', atMost: 1.5 },
  { name: '5,000 users', ours: 'time long', beside: 'time-flagd long', baseline: 'flagd', atMost: 0.5 },
  { name: 'a split', ours: 'time split', beside: 'time-flagd split', baseline: 'flagd', atMost: 1 },
  { name: 'a rule', ours: 'time rule', beside: 'time-flagd rule', baseline: 'flagd', atMost: 1 },
] as const

interface Workload {
  readonly targeting: object
  readonly contexts: readonly object[]
  /** The share of the contexts for which the flag is on. A split meets it only roughly. */
  readonly share: number
  readonly tolerance: number
}

export const flagsBench: Bench = {
  name: 'flags',
  about: "CPU time of a flag evaluation in each SDK, against a short list and against flagd's library",
  isOnlyByName: true,
  async run(context) {
    const workloads = drawWorkloads(new SeededRandom(`flags ${context.seeds?.[0] ?? 1}`))
    const languages = await buildFlagClients(tempDir(context), optimized)
    const socket = await serve(context, workloads)
    const figures: Figure[] = []
    for (const language of languages) {
      const program = await ClientProgram.start(context, language, socket, language.name)
      await program.readLine()
      const timesUs = await measure(program, workloads)
      const median = (request: string) => quantile(timesUs.get(request) ?? [], 0.5)
      for (const { name, ours, beside, baseline, atMost } of ROWS)
        figures.push({
          name: `${language.name}: ${name}`,
          unit: 'µs',
          ours: { value: median(ours) },
          beside: { name: baseline, value: median(beside) },
          goals: [{ of: 'ratio', atMost }],
        })
    }
    return figures
  },
}

function drawWorkloads(random: SeededRandom): ReadonlyMap<string, Workload> {
  const drawId = () => Buffer.from(random.bytes(10)).toString('hex')
  const drawContext = (targetingKey = drawId()) => ({
    targetingKey,
    email: `${drawId()}@${random.pick(['shop', 'mail'])}.example`,
    country: random.pick(COUNTRIES),
    age: 10 + random.integer(60),
  })
  const list = (length: number): Workload => {
    const users = Array.from({ length }, drawId)
    const contexts = Array.from({ length: CONTEXTS }, (_, at) =>
      drawContext(at % 2 === 0 ? random.pick(users) : drawId()),
    )
    return { targeting: when({ in: [{ var: 'targetingKey' }, users] }), contexts, share: 0.5, tolerance: 0 }
  }
  const contexts = Array.from({ length: CONTEXTS }, () => drawContext())
  const countries = COUNTRIES.slice(0, 4)
  const isStaff = { ends_with: [{ var: 'email' }, '@shop.example'] }
  const isCustomer = { and: [{ in: [{ var: 'country' }, countries] }, { '>=': [{ var: 'age' }, 18] }] }
  const selected = contexts.filter(
    ({ email, country, age }) =>
      email.endsWith('@shop.example') || (countries.includes(country) && age >= 18),
  )
  const fractional = ['on', 'off'].map(variant => [variant, 50])
  return new Map<string, Workload>()
    .set('short', list(10))
    .set('long', list(5_000))
    .set('split', { targeting: { fractional }, contexts, share: 0.5, tolerance: 0.2 })
    .set('rule', {
      targeting: when({ or: [isStaff, isCustomer] }),
      contexts,
      share: selected.length / CONTEXTS,
      tolerance: 0,
    })
}

function when(condition: object): object {
  return { if: [condition, 'on', 'off'] }
}

/** Returns the socket of an agent that serves the flags. */
async function serve(context: BenchContext, workloads: ReadonlyMap<string, Workload>): Promise<string> {
  const { http } = await startCentralProgram(context)
  const flag = { state: 'ENABLED', variants: { on: true, off: false }, defaultVariant: 'off' }
  const entries = Object.fromEntries(
    [...workloads].map(([key, { targeting }]) => [key, { $flag: { ...flag, targeting } }]),
  )
  await applyManifests(http, [
    { kind: 'ConfigSet', metadata: { path: PATH }, spec: { entries } },
    { kind: 'Group', metadata: { name: GROUP }, spec: { sets: [PATH], policy: 'eventual' } },
  ])
  const agent = startAgentProgram(context, 'bench-flags', await createToken(http, GROUP, 1))
  await untilServed(http, GROUP, 1)
  return agent.socketPath
}

/** The requests take turns, so that the machine's load affects all alike. A wrong result fails the benchmark. */
async function measure(
  program: ClientProgram,
  workloads: ReadonlyMap<string, Workload>,
): Promise<ReadonlyMap<string, readonly number[]>> {
  const timesUs = new Map<string, number[]>(
    ROWS.flatMap(({ ours, beside }) => [ours, beside]).map(request => [request, []]),
  )
  for (let round = -WARMUP_ROUNDS; round < ROUNDS; round++)
    for (const [request, times] of timesUs) {
      const workload = workloads.get(request.split(' ')[1] ?? '')
      const answer = await program.request(`${request} ${JSON.stringify(workload?.contexts)}`)
      const [timeUs = NaN, share = NaN] = answer.split(' ').map(Number)
      if (workload === undefined || !(Math.abs(share - workload.share) <= workload.tolerance))
        throw new Error(`${request}: expected a share of ${workload?.share}, received ${answer}`)
      if (round >= 0) times.push(timeUs)
    }
  return timesUs
}
