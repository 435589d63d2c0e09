import type { FastifyInstance } from 'fastify'

/** A wildcard does not cover `Authorization`. Browsers accept wildcards only in requests without cookies. */
const PREFLIGHT_HEADERS = {
  'Access-Control-Allow-Methods': '*',
  'Access-Control-Allow-Headers': '*, Authorization',
  'Access-Control-Max-Age': '600',
}

/**
 * Lets pages of these origins call the REST API with a key or a token. It never allows credentials, so a page cannot
 * use the inspector's session. Responses are not cached, so they need no `Vary`.
 */
export function allowOrigins(app: FastifyInstance, origins: readonly string[]): void {
  if (origins.length === 0) return
  app.addHook('onRequest', async ({ headers, method, url }, reply) => {
    const { origin = '' } = headers
    if (!origins.includes(origin) || !url.startsWith('/api/')) return undefined
    reply.headers({ 'Access-Control-Allow-Origin': origin, 'Access-Control-Expose-Headers': '*' })
    const isPreflight = method === 'OPTIONS' && headers['access-control-request-method'] !== undefined
    return isPreflight ? reply.status(204).headers(PREFLIGHT_HEADERS).send() : undefined
  })
}
