import { silentLogger } from '../../lib/ports/logger.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { nodeRandom } from '../../lib/ports/node/node-random.ts'
import type { Control } from '../../core/contract/control.ts'
import { buildApp } from './build-app.ts'
import { createStreamLimits } from './event-stream.ts'
import { createMetrics } from './metrics/create-metrics.ts'
import { Sessions } from './sessions/sessions.ts'
import type { Kind } from '../../core/kinds/kind.ts'
import { Pacer } from '../../lib/pacer.ts'

/** Generates the OpenAPI 3.1 document of all routes, as the text of `docs/reference/openapi.json`. */
export async function generateOpenApi(version: string, kinds: readonly Kind[]): Promise<string> {
  const health: Control['health'] = () => ({
    ready: false,
    checks: [],
    cluster: '',
    timeline: 0,
    epoch: 0,
    version,
  })
  const app = await buildApp({
    // Declaring routes reads only the version from `Control`. No request is served.
    control: { health } as Control,
    logger: silentLogger,
    clock: nodeClock,
    random: nodeRandom,
    metrics: createMetrics(version),
    kinds,
    pages: new Map(),
    sessions: new Sessions({ secret: new Uint8Array(32), clock: nodeClock, random: nodeRandom }),
    options: {},
    closing: AbortSignal.abort(),
    streams: createStreamLimits(),
    pacer: new Pacer(nodeClock),
  })
  try {
    return `${JSON.stringify(app.swagger(), null, 2)}\n`
  } finally {
    await app.close()
  }
}
