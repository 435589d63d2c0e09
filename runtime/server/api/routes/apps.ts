import type { FastifyInstance, FastifyRequest } from 'fastify'
import { nodeAddress } from '../../../../actors/domain/addresses.ts'
import { viewDenied } from '../../../core/governance/reader.ts'
import { APP_ACTIONS, type AppAction } from '../../../network/links/protocol.ts'
import { closed, nullable, ref, text } from '../../../core/manifest/json-schema.ts'
import type { ApiContext } from '../api-context.ts'
import { readerOf } from '../consistency.ts'
import { setRouteDefaults } from '../route-defaults.ts'
import { callerOf } from '../authenticate.ts'
import { pageRequest, withOpaqueCursor } from '../cursor.ts'
import { pageOf } from '../schemas/components.ts'
import { pageQuery, addRoute } from '../schemas/route-schema.ts'

interface ByName {
  readonly Params: { readonly node: string; readonly name: string }
}

const tag = 'apps'
const params = { node: text(), name: text() }

const rollbackBody = nullable(
  closed({}, { to: text('the commit to roll back to (default: the previous release)') }),
)

const SUMMARIES: Readonly<Record<AppAction, string>> = {
  rollback: 'Roll an application back to a healthy release and pin it',
  unpin: 'Unpin an application so that it follows the repository again',
  retry: 'Retry a release that did not become healthy',
}

/** Routes for the Git-deployed applications that agents manage. */
export function appRoutes(app: FastifyInstance, { control }: ApiContext): void {
  setRouteDefaults(app, { answeredBy: 'leader' })
  // An application's status quotes output from its containers.
  const readableNode = (request: FastifyRequest<ByName>): string => {
    const { node } = request.params
    if (!readerOf({ control }, request).mayReadText(nodeAddress(node)))
      throw viewDenied(`the applications of node ${node}`)
    return node
  }

  addRoute(app, 'GET', '/api/v1/apps', {
    access: 'filtered',
    tag,
    summary: 'List the Git-deployed applications on all servers',
    query: pageQuery(),
    answers: { 200: pageOf('App') },
    async handler(request) {
      const reader = readerOf({ control }, request)
      return withOpaqueCursor(
        'apps',
        control.apps(pageRequest('apps', request.query), node => reader.mayReadText(nodeAddress(node))),
      )
    },
  })

  addRoute(app, 'GET', '/api/v1/apps/:node/:name', {
    access: 'filtered',
    tag,
    summary: 'Get an application on a server',
    params,
    answers: { 200: ref('App') },
    handler: async request => control.app(readableNode(request), request.params.name),
  })

  for (const action of APP_ACTIONS)
    addRoute(app, 'POST', `/api/v1/apps/:node/:name/${action}`, {
      access: 'filtered-command',
      tag,
      summary: SUMMARIES[action],
      params,
      ...(action === 'rollback' && { body: rollbackBody }),
      answers: { 202: ref('App') },
      async handler(request, reply) {
        const [node, name] = [readableNode(request), request.params.name]
        const to = request.body?.to
        const command = { node, app: name, action, ...(to === undefined ? {} : { to }) }
        return reply.status(202).send(await control.controlApp(command, callerOf(request)))
      },
    })
}
