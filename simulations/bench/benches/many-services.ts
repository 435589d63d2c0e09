import { join } from 'node:path'
import { KONOR_MAIN } from '../../kit/spawn-konor.test.kit.ts'
import { tempDir } from '../../kit/temp-dir.test.kit.ts'
import { type Bench, type BenchContext, withinScope } from '../bench.ts'
import type { Figure } from '../figure.ts'
import { Company } from '../many-services/company.ts'
import { openCompany } from '../many-services/history.ts'
import {
  measureDoctor,
  measureMemory,
  measureMerges,
  measureRestarts,
  measureWatchers,
  SERVICES_MIN,
  switchAtRest,
  switchFigures,
  undoSharedKeys,
} from '../many-services/measurements.ts'
import { repeatedFigure } from '../many-services/repeated-figure.ts'
import { buildRelease } from '../programs/build-release.ts'
import { renderTable } from '../render-table.ts'
import { timeCli } from './start.ts'

const SERVICES_MAX = 300
const RELEASE = { version: '0.7.0', commit: '046a355035a3ed72ea4061b4b05d2da85321923d' }

export const manyServicesBench: Bench = {
  name: 'many-services',
  about: `merges, undos and kill switches among ${SERVICES_MAX} services (KONOR_BENCH_SERVICES) in one repository`,
  isOnlyByName: true,
  async run(context) {
    const services = readServices()
    const startMs = performance.now()
    const log = (line: string): void =>
      context.log(`${((performance.now() - startMs) / 60_000).toFixed(1)} min: ${line}`)
    const step = <Result>(name: string, body: (scope: BenchContext) => Promise<Result>): Promise<Result> => {
      log(name)
      return withinScope(log, body)
    }
    const figures: Figure[] = []
    // A run is long, so a later failure must not lose these rows.
    const add = (title: string, rows: readonly Figure[]): void => {
      figures.push(...rows)
      log(renderTable(title, rows))
    }

    const checkout = buildRelease(RELEASE.commit)
    const directory = process.env['KONOR_BENCH_COMPANIES'] ?? tempDir(context)
    const open = (name: string, main: string) =>
      step(`preparing the ${name} company with ${services} services`, scope =>
        openCompany(scope, join(directory, `${name}-${services}`), services, main),
      )
    const ours = await open('current', KONOR_MAIN)
    const released = await open(RELEASE.version, join(checkout, 'build/runtime/cli/main.js'))

    const { commandMs, bareMs } = await step('timing the CLI', timeCli)
    const emptyNode = { name: 'node with an empty program', values: bareMs, atMost: 3.5 }
    add('the CLI', [repeatedFigure('konor get groups on a small cluster', 'ms', commandMs, emptyNode)])

    const undoneMs = await step('undoing shared keys', async scope =>
      undoSharedKeys(await Company.start(scope, ours)),
    )
    const values = await step(`the same with ${RELEASE.version}`, async scope =>
      undoSharedKeys(await Company.start(scope, released, checkout)),
    )
    const release = { name: `release ${RELEASE.version}`, values, atMost: 0.25 }
    add('undo', [repeatedFigure('undo of a shared key, until its first node', 'ms', undoneMs, release)])

    await step('measuring memory, merges and kill switches', async scope => {
      const company = await Company.start(scope, ours)
      add('memory', await measureMemory(company))
      add('merges', await measureMerges(company))
      const atRest = await switchAtRest(company)
      add('at rest', switchFigures('at rest', atRest, atRest).slice(1))
      add('doctor', await measureDoctor(company, atRest))
      add('restarts', await measureRestarts(company, atRest))
      add('watchers', await measureWatchers(scope, company, atRest))
    })
    return figures
  },
}

export function readServices(fallback = SERVICES_MAX): number {
  const text = process.env['KONOR_BENCH_SERVICES'] ?? String(fallback)
  const services = Number(text)
  if (Number.isInteger(services) && services >= SERVICES_MIN && services <= SERVICES_MAX) return services
  throw new Error(
    `KONOR_BENCH_SERVICES must be a number from ${SERVICES_MIN} to ${SERVICES_MAX}, not "${text}"`,
  )
}
