import type { FastifyInstance } from 'fastify'
import { APP_ACTIONS, type AppAction } from '../../links/protocol.ts'
import { closed, nullable, ref, text } from '../../manifest/json-schema.ts'
import type { ApiContext } from '../api-context.ts'
import { allRoutesHave } from '../route-facts.ts'
import { callerOf } from '../authenticate.ts'
import { type PageQuery, pageRequest, sealPage } from '../cursor.ts'
import { pageOf } from '../schemas/components.ts'
import { pageQuery, routeSchema } from '../schemas/route-schema.ts'

interface ByName {
  readonly Params: { readonly node: string; readonly name: string }
}

const tag = 'apps'
const params = { node: text(), name: text() }

const SUMMARIES: Readonly<Record<AppAction, string>> = {
  rollback: 'Go back to a release that was healthy, and stay there',
  unpin: 'Follow the repository again',
  retry: 'Try content again that did not become healthy',
}

/** Applications from Git, on the servers whose agents keep them. */
export function appRoutes(app: FastifyInstance, { control }: ApiContext): void {
  allRoutesHave(app, { answeredBy: 'leader' })
  app.get<{ Querystring: PageQuery }>(
    '/api/v1/apps',
    {
      schema: routeSchema({
        access: 'authenticated',
        tag,
        summary: 'Applications from Git on all servers',
        query: pageQuery(),
        answers: { 200: pageOf('App') },
      }),
    },
    async request => sealPage('apps', control.apps(pageRequest('apps', request.query))),
  )

  app.get<ByName>(
    '/api/v1/apps/:node/:name',
    {
      schema: routeSchema({
        access: 'authenticated',
        tag,
        summary: 'One application on one server',
        params,
        answers: { 200: ref('App') },
      }),
    },
    async ({ params: { node, name } }) => control.app(node, name),
  )

  for (const action of APP_ACTIONS)
    app.post<ByName & { readonly Body: { readonly to?: string } | null }>(
      `/api/v1/apps/:node/:name/${action}`,
      {
        schema: routeSchema({
          access: 'command',
          tag,
          summary: SUMMARIES[action],
          params,
          ...(action === 'rollback'
            ? { body: nullable(closed({}, { to: text('a commit; the release before unless said') })) }
            : {}),
          answers: { 202: ref('App') },
        }),
      },
      async (request, reply) => {
        const { node, name } = request.params
        const to = request.body?.to
        const asked = { node, app: name, action, ...(to === undefined ? {} : { to }) }
        return reply.status(202).send(await control.steerApp(asked, callerOf(request)))
      },
    )
}
