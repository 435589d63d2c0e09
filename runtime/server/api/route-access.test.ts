import test from 'ava'
import Fastify, { type RouteHandlerMethod } from 'fastify'
import { type Access, enforceAccessRules, recordAccessStep } from './route-access.ts'

async function answerOf(access: Access, handler: RouteHandlerMethod) {
  const app = Fastify()
  enforceAccessRules(app)
  app.get('/data', { schema: { access } }, handler)
  const { statusCode, body } = await app.inject('/data')
  await app.close()
  return { statusCode, hasData: body.includes('team data') }
}

test('a route without an access rule cannot be registered', t => {
  const app = Fastify()
  enforceAccessRules(app)
  t.throws(() => app.get('/data', async () => ''), { message: /GET \/data has no access rule/ })
  t.throws(() => app.get('/open', { schema: { access: 'filtered', security: [] } }, async () => ''), {
    message: /if and only if/,
  })
})

test('a handler that skips a step of its access rule returns 500 without its data', async t => {
  const refused = { statusCode: 500, hasData: false }
  const withReader: RouteHandlerMethod = async request => {
    recordAccessStep(request, 'reader')
    return 'team data'
  }
  t.deepEqual(await answerOf('filtered', withReader), { statusCode: 200, hasData: true })
  t.deepEqual(await answerOf('filtered', async () => 'team data'), refused)
  t.deepEqual(await answerOf('command', withReader), refused)
  t.deepEqual(await answerOf('filtered-command', withReader), refused)
  t.deepEqual(await answerOf('filtered', (_request, reply) => reply.hijack().raw.end('team data')), refused)
})
