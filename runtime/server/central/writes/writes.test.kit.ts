import type { TestCore } from '../../../core/leader/core.test.kit.ts'
import { SeededRandom } from '../../../lib/ports/seeded-random.ts'
import { createReads } from '../reads/create-reads.ts'
import { createTokenMint } from './token-mint.ts'
import { createWrites } from './create-writes.ts'
import type { PlanPreviews } from '../../../platform/deployments/writes/engine-previews.ts'
import { REGISTRY } from '../../../modules.ts'
import { platformWrites } from '../../../platform/module.ts'
import { silentLogger } from '../../../lib/ports/logger.ts'
import { ReviewWatch } from './review-watch.ts'

export function readsOf({ leader, journal, clock }: TestCore) {
  return { leader, journal, clock, registry: REGISTRY, clusterId: 'c1', version: '1.0.0' }
}

/** Creates central's writes on a test leader. */
export function writesOf(core: TestCore, runners?: PlanPreviews) {
  return createWrites(contextOf(core, runners))
}

/** Without this watch, a request becomes stale only at its approval or publication. */
export function watchReviews(core: TestCore): ReviewWatch {
  return new ReviewWatch(contextOf(core), silentLogger)
}

function contextOf(core: TestCore, runners?: PlanPreviews) {
  const { leader, clock } = core
  const random = new SeededRandom('writes')
  const reads = createReads(readsOf(core))
  const tokens = createTokenMint({
    secret: random.bytes(32),
    cluster: 'c1',
    publicKey: random.bytes(32),
    address: () => '127.0.0.1:1',
    bundleKey: () => random.bytes(32),
  })
  return { leader, clock, random, tokens, reads, modules: [platformWrites(runners)] }
}
