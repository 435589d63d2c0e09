import test from 'ava'
import * as fc from 'fast-check'
import Fastify from 'fastify'
import { silentLogger } from '../../lib/ports/logger.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { nodeRandom } from '../../lib/ports/node/node-random.ts'
import { createValidator, rewriteActorUrl, rewriteConfigUrl } from './parse-request.ts'
import { createStreamLimits } from './event-stream.ts'
import { createMetrics } from './metrics/create-metrics.ts'
import { routes } from './routes/index.ts'
import { componentsOf } from './schemas/components.ts'
import { Sessions } from './sessions/sessions.ts'
import { KINDS } from '../../kinds.ts'
import { startTestCentral } from '../../../simulations/kit/central.test.kit.ts'
import { Pacer } from '../../lib/pacer.ts'

const segment = fc.stringMatching(/^[a-z0-9]([a-z0-9._-]{0,10}[a-z0-9])?$/)

test('a path becomes one segment, and its key or trailing slash is preserved', t => {
  const cases: Readonly<Record<string, string>> = {
    '/api/v1/config/teams/a/key?version=3': '/api/v1/config/%2Fteams%2Fa/key?version=3',
    '/api/v1/config/teams/a/': '/api/v1/config/%2Fteams%2Fa/',
    '/api/v1/config//teams/a/key': '/api/v1/config/%2Fteams%2Fa/key',
    '/api/v1/config/%2Fteams%2Fa/key': '/api/v1/config/%2Fteams%2Fa/key',
    '/api/v1/config/key': '/api/v1/config/%2F/key',
    '/api/v1/history/teams/a': '/api/v1/history/%2Fteams%2Fa',
    '/api/v1/history/teams/a/?limit=1': '/api/v1/history/%2Fteams%2Fa?limit=1',
    '/api/v1/config/': '/api/v1/config/',
    '/api/v1/config?limit=1': '/api/v1/config?limit=1',
    '/api/v1/config/%zz/key': '/api/v1/config/%zz/key',
    '/api/v1/groups/a': '/api/v1/groups/a',
  }
  for (const [url, expected] of Object.entries(cases)) t.is(rewriteConfigUrl(url), expected)
})

test('every path and key round-trips, and rewriting is idempotent', async t => {
  await fc.assert(
    fc.property(fc.array(segment, { minLength: 1, maxLength: 12 }), segment, (segments, key) => {
      const once = rewriteConfigUrl(`/api/v1/config/${segments.join('/')}/${key}`)
      const [, , , , path = '', last] = once.split('/')
      t.is(decodeURIComponent(path), `/${segments.join('/')}`)
      t.is(last, key)
      t.is(rewriteConfigUrl(once), once)
    }),
  )
})

test('an actor address becomes one segment, and rewriting is idempotent', t => {
  const cases: Readonly<Record<string, string>> = {
    '/api/v1/actors': '/api/v1/actors',
    '/api/v1/actors?limit=1': '/api/v1/actors?limit=1',
    '/api/v1/actors/': '/api/v1/actors/',
    '/api/v1/actors/job/j1': '/api/v1/actors/job%2Fj1',
    '/api/v1/actors/job/j1?at=4': '/api/v1/actors/job%2Fj1?at=4',
    '/api/v1/actors/sub/web/n1/events?limit=2': '/api/v1/actors/sub%2Fweb%2Fn1/events?limit=2',
    '/api/v1/actors/configset%2Fteams%2Fevents': '/api/v1/actors/configset%2Fteams%2Fevents',
    '/api/v1/actors/configset%2Fteams%2Fevents/events': '/api/v1/actors/configset%2Fteams%2Fevents/events',
    '/api/v1/actors/job/%zz': '/api/v1/actors/job/%zz',
    '/api/v1/groups/a/b': '/api/v1/groups/a/b',
  }
  for (const [url, expected] of Object.entries(cases)) {
    t.is(rewriteActorUrl(url), expected)
    t.is(rewriteActorUrl(expected), expected)
  }
})

// The server compiles schemas lazily, so without this test a user would be the first to hit a broken one.
test("every route's request schema compiles", async t => {
  const components = componentsOf(KINDS)
  const app = Fastify()
  for (const [name, schema] of Object.entries(components)) app.addSchema({ ...schema, $id: name })
  app.setValidatorCompiler(() => () => true)
  app.setSerializerCompiler(() => JSON.stringify)
  const found = new Map<string, object>()
  app.addHook('onRoute', ({ method, url, schema }) => {
    for (const part of ['params', 'querystring', 'headers', 'body'] as const) {
      const one = schema?.[part]
      if (one !== undefined) found.set(`${String(method)} ${url} ${part}`, one as object)
    }
  })
  const context = {
    control: (await startTestCentral(t)).control,
    logger: silentLogger,
    clock: nodeClock,
    random: nodeRandom,
    metrics: createMetrics('1.0.0-test'),
    kinds: KINDS,
    pages: new Map(),
    sessions: new Sessions({ secret: new Uint8Array(32), clock: nodeClock, random: nodeRandom }),
    options: {},
    closing: AbortSignal.abort(),
    streams: createStreamLimits(),
    pacer: new Pacer(nodeClock),
  }
  for (const declare of routes) await app.register(async scope => declare(scope, context))
  await app.ready()
  t.true(found.size > 50, `${found.size}`)
  const ofUrl = createValidator(components, { coerceTypes: true })
  const ofBody = createValidator(components, { coerceTypes: false })
  for (const [place, schema] of found)
    t.notThrows(() => (place.endsWith(' body') ? ofBody : ofUrl).compile(schema), place)
})
