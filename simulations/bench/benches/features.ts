import { GROUP } from '../../../agent/conformance/client-program.test.kit.ts'
import { SeededRandom } from '../../../runtime/lib/ports/seeded-random.ts'
import { tempDir } from '../../kit/temp-dir.test.kit.ts'
import { type Bench, type BenchContext, withinScope } from '../bench.ts'
import { BUSY_PATH, historyCases, JOBS, manifestCases, valueCases } from '../features/central-cases.ts'
import type { FeatureCase } from '../features/feature-case.ts'
import { nodeCases, servedManifests } from '../features/node-cases.ts'
import { Workbench } from '../features/workbench.ts'
import type { Figure } from '../figure.ts'
import { startAgentProgram } from '../programs/agent.ts'
import { applyManifests, createToken, startCentralProgram, untilServed } from '../programs/central.ts'
import { formatNumber } from '../render-table.ts'

const SCALE = 100
/** The goal for a request about one item. */
const CONSTANT_RATIO_MAX = 3

export const featuresBench: Bench = {
  name: 'features',
  about: 'each feature through the CLI, the API and the SDKs, on a small input and on one 100 times larger',
  isOnlyByName: true,
  async run(context) {
    const pattern = new RegExp(process.env['KONOR_BENCH_CASES'] ?? '', 'i')
    const selected = (cases: readonly FeatureCase[]): FeatureCase[] =>
      cases.filter(({ name }) => pattern.test(name))
    const bench = await startWorkbench(context)
    const measure = async (one: FeatureCase, scale: number): Promise<number> => {
      const [count, noun] = one.input
      const value = await withinScope(
        line => context.log(line),
        scope => one.measure(bench, count * scale, scope),
      )
      context.log(`${one.name}, ${count * scale} ${noun}: ${formatNumber(value)} ${one.unit ?? 'ms'}`)
      return value
    }
    const figures: Figure[] = []
    const [ofHistory, small] = [selected(historyCases), [] as number[]]
    if (ofHistory.length > 0) {
      await addJobs(bench, JOBS[0])
      for (const one of ofHistory) small.push(await measure(one, 1))
      await addJobs(bench, JOBS[0] * (SCALE - 1))
      for (const [at, one] of ofHistory.entries())
        figures.push(figureOf(one, small[at] ?? NaN, await measure(one, SCALE)))
    }
    for (const one of selected([...valueCases, ...nodeCases, ...manifestCases]))
      figures.push(figureOf(one, await measure(one, 1), await measure(one, SCALE)))
    return figures
  },
}

async function startWorkbench(context: BenchContext): Promise<Workbench> {
  const dataDir = tempDir(context)
  const central = await startCentralProgram(context, { dataDir })
  await applyManifests(central.http, servedManifests({ turn: 'first' }))
  const { socketPath } = startAgentProgram(context, 'features', await createToken(central.http, GROUP, 1))
  await untilServed(central.http, GROUP, 1)
  const bench = new Workbench(context, {
    central,
    dataDir,
    socketPath,
    random: new SeededRandom(context.seeds?.[0] ?? 1),
  })
  await bench.api('PUT', 'config/quiet/one', { value: 1 })
  return bench
}

async function addJobs(bench: Workbench, count: number): Promise<void> {
  for (let at = 0; at < count; at++)
    await bench.api('PUT', `config${BUSY_PATH}/k${at % 20}`, {
      value: `${bench.newName()} ${bench.drawText()}`,
    })
}

function figureOf(
  { name, input: [count, noun], isConstant, unit }: FeatureCase,
  small: number,
  large: number,
): Figure {
  return {
    name: `${name}: ${formatNumber(count * SCALE)} ${noun}`,
    unit: unit ?? 'ms',
    ours: { value: large },
    beside: { name: `${count} ${noun}`, value: small },
    goals: [{ of: 'ratio', atMost: isConstant === true ? CONSTANT_RATIO_MAX : SCALE }],
  }
}
