// Weighs central once the bounded histories in its state are full.

import { REVISIONS_KEPT_MAX } from '../../../actors/group/revisions.ts'
import { peakResidentBytes } from '../../kit/resources.test.kit.ts'
import { KONOR_MAIN } from '../../kit/spawn-konor.test.kit.ts'
import { tempDir } from '../../kit/temp-dir.test.kit.ts'
import { type Bench, withinScope } from '../bench.ts'
import type { Figure } from '../figure.ts'
import { Company } from '../many-services/company.ts'
import { openCompany } from '../many-services/history.ts'
import { weigh } from '../many-services/measurements.ts'
import { ENVIRONMENTS, type Owner, range, SHARED } from '../many-services/repository.ts'
import { readServices } from './many-services.ts'

const SERVICES = 60
/** The number of finished jobs that the state retains. */
const JOBS = 2_000
const MERGES_AT_ONCE = 10

export const fullHeapBench: Bench = {
  name: 'full-heap',
  about: `central's heap with full revision and job histories, among ${SERVICES} services (KONOR_BENCH_SERVICES)`,
  isOnlyByName: true,
  async run(context) {
    const [services, directory] = [readServices(SERVICES), tempDir(context)]
    const stored = await withinScope(context.log, scope =>
      openCompany(scope, directory, services, KONOR_MAIN),
    )
    const company = await Company.start(context, stored)
    const { pipeline, repository } = company
    // Bakes would take hours, and a group's revisions do not record them.
    await pipeline.apply([repository.policy({ uses: 'eventual' })])
    const merge = (owner: Owner): Promise<string> => {
      repository.commit(owner)
      return pipeline.apply([repository.mainSet(owner)])
    }
    const heapAfter = async (shared: number): Promise<number> => {
      for (let left = shared; left > 0; left--) await merge(SHARED)
      const { heapUsed } = await weigh(company)
      context.log(`${(heapUsed / 1e6).toFixed()} MB of heap`)
      return heapUsed
    }
    const atStart = await heapAfter(0)
    await heapAfter(REVISIONS_KEPT_MAX)
    for (const left = range(JOBS - REVISIONS_KEPT_MAX); left.length > 0;)
      await Promise.all(left.splice(0, MERGES_AT_ONCE).map(number => merge(number % services)))
    const full = await heapAfter(0)
    const peak = await peakResidentBytes(company.central.program.pid)
    const exported = await company.metric('konor_heap_used_bytes')
    const megabytes = (name: string, bytes: number): Figure => ({
      name,
      unit: 'MB',
      ours: { value: bytes / 1e6 },
    })
    return [
      megabytes(`heap of ${services * ENVIRONMENTS.length} groups after five merges each`, atStart),
      megabytes(
        `heap with full histories, and ${REVISIONS_KEPT_MAX} shared changes among ${JOBS} jobs`,
        full,
      ),
      megabytes('konor_heap_used_bytes then', exported),
      megabytes('peak resident memory until then', peak),
    ]
  },
}
