import type { FastifyInstance } from 'fastify'
import { addRoute } from '../schemas/route-schema.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { ERROR_CODES, errorPage, errorPageName } from '../../../core/contract/problem.ts'
import { RAW_TYPE } from '../representations.ts'
import { text } from '../../../core/manifest/json-schema.ts'

export function openApiRoutes(app: FastifyInstance): void {
  addRoute(app, 'GET', '/api/v1/openapi.json', {
    access: 'authenticated',
    tag: 'meta',
    summary: 'Get this OpenAPI document',
    answers: { 200: { type: 'object' } },
    handler: async () => app.swagger(),
  })
}

const MARKDOWN = 'text/markdown'

/** Serves the pages that a problem's `type` links to. They need no key, because the problem may be a missing key. */
export function errorPageRoutes(app: FastifyInstance): void {
  addRoute(app, 'GET', '/docs/reference/errors/:page', {
    access: 'public',
    tag: 'meta',
    summary: 'Get the documentation of an error code',
    params: { page: text('an error code in lower case, with dashes') },
    answers: { 200: text() },
    produces: [MARKDOWN, RAW_TYPE],
    async handler({ params, headers }, reply) {
      const code = ERROR_CODES.find(known => errorPageName(known) === params.page)
      if (code === undefined)
        throw new KonorError('KONOR_API_NOT_FOUND', `error page ${JSON.stringify(params.page)} not found`)
      // A browser would download Markdown, but displays plain text.
      const type = headers.accept?.includes('text/html') === true ? RAW_TYPE : MARKDOWN
      return reply.type(`${type}; charset=utf-8`).send(errorPage(code))
    },
  })
}
