import type { TestEngine } from '../../../core/leader/engine.test.kit.ts'
import { SeededRandom } from '../../../lib/ports/seeded-random.ts'
import { createReads } from '../reads/create-reads.ts'
import { createTokenMint } from './token-mint.ts'
import { createWrites } from './create-writes.ts'
import type { PlanPreviews } from '../../../platform/deployments/writes/engine-previews.ts'
import { REGISTRY } from '../../../modules.ts'
import { platformWrites } from '../../../platform/module.ts'

export function readsOf({ leader, journal, clock }: TestEngine) {
  return { leader, journal, clock, registry: REGISTRY, clusterId: 'c1', version: '1.0.0' }
}

/** The writing half of a central over a test's engine. */
export function writesOf(engine: TestEngine, runners?: PlanPreviews) {
  const { leader, clock } = engine
  const random = new SeededRandom('writes')
  const reads = createReads(readsOf(engine))
  const tokens = createTokenMint({
    secret: random.bytes(32),
    cluster: 'c1',
    publicKey: random.bytes(32),
    address: () => '127.0.0.1:1',
    bundleKey: () => random.bytes(32),
  })
  return createWrites({ leader, clock, random, tokens, reads, modules: [platformWrites(runners)] })
}
