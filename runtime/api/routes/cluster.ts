import type { FastifyInstance, FastifyRequest } from 'fastify'
import type { ApiContext } from '../api-context.ts'
import { readerOf } from '../consistency.ts'
import { demandClusterWide } from '../guard-reads.ts'
import { allRoutesHave } from '../route-facts.ts'
import { callerOf } from '../authenticate.ts'
import { routeSchema } from '../schemas/route-schema.ts'
import { array, boolean, closed, integer, object, ref, text } from '../../manifest/json-schema.ts'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { LINK_CENTRALS_MAX, LINK_TEXT_LENGTH_MAX } from '../../links/message-bounds.ts'
import type { CentralView } from '../../control/fleet-views.ts'

const tag = 'cluster'
const answers = { 200: object({ frozen: boolean }) }

/** The cluster-wide freeze: no new stage anywhere; rollback stays allowed. */
export function clusterRoutes(app: FastifyInstance, { control }: ApiContext): void {
  app.get(
    '/api/v1/freeze',
    {
      schema: routeSchema({
        access: 'authenticated',
        tag,
        summary: 'Whether the cluster is frozen',
        answers,
      }),
    },
    async () => ({ frozen: control.frozen() }),
  )

  app.post(
    '/api/v1/freeze',
    {
      config: { hasNoRateLimit: true },
      schema: routeSchema({ access: 'command', tag, summary: 'Freeze: stop all new stages', answers }),
    },
    async request => {
      await control.freeze(callerOf(request))
      return { frozen: control.frozen() }
    },
  )

  app.post(
    '/api/v1/thaw',
    {
      config: { hasNoRateLimit: true },
      schema: routeSchema({ access: 'command', tag, summary: 'End a freeze', answers }),
    },
    async request => {
      await control.thaw(callerOf(request))
      return { frozen: control.frozen() }
    },
  )
}

/** Which central leads, which follow, and how far behind; and the way to another leader. */
export function centralRoutes(app: FastifyInstance, context: ApiContext): void {
  const list = centralsOf(context)
  const schema = routeSchema({
    access: 'authenticated',
    tag: 'cluster',
    summary: 'The centrals of this cluster: who leads, who follows, how far behind',
    answers: { 200: object({ items: array(ref('Central')) }) },
  })
  app.get('/api/v1/centrals', { schema }, async request => ({ items: list(request) }))
  handOverRoute(app, context)
  announceRoute(app, context)
}

/** Half of what an agent is told: the other half is for the centrals that there are. */
const ANNOUNCED_MAX = LINK_CENTRALS_MAX / 2

function announceRoute(app: FastifyInstance, { control }: ApiContext): void {
  const address = { ...text('of a link, as HOST:PORT'), maxLength: LINK_TEXT_LENGTH_MAX }
  const schema = routeSchema({
    access: 'command',
    tag: 'cluster',
    summary: 'Tell agents where central is about to move; no address takes that back',
    body: closed({ addresses: { ...array(address), maxItems: ANNOUNCED_MAX, uniqueItems: true } }),
    answers: {
      200: object({
        addresses: array(text()),
        linked: { ...integer, description: 'nodes that are told within seconds' },
        unlinked: array(text('a node that is told only when it links')),
      }),
    },
  })
  app.post<{ Body: { readonly addresses: readonly string[] } }>(
    '/api/v1/centrals/announce',
    { schema },
    request => control.announce(request.body.addresses, callerOf(request)),
  )
}

function handOverRoute(app: FastifyInstance, { centrals }: ApiContext): void {
  const schema = routeSchema({
    access: 'command',
    tag: 'cluster',
    summary: 'Give the lead to another central; answered when that one leads',
    body: closed({}, { to: text('the name of a central; any other one, unless given') }),
    answers: { 200: object({ from: text('the central that led'), leader: text(), epoch: integer }) },
  })
  app.post<{ Body: { readonly to?: string } }>('/api/v1/centrals/hand-over', { schema }, async request => {
    if (centrals !== undefined) return centrals.handOver(callerOf(request), request.body.to)
    throw new KonorError(
      'KONOR_ENGINE_NO_SUCCESSOR',
      'this central is the only one: others can take the lead only where the journal is on NATS (konor up --journal)',
    )
  })
}

/** The centrals that there are. One that is alone has led since it started. */
export function centralsOf({ centrals, control, clock }: ApiContext) {
  const since = new Date(clock.wallMs()).toISOString()
  return ({ protocol, host }: FastifyRequest): readonly CentralView[] => {
    const { epoch, role } = control.health()
    const alone = {
      name: host,
      role: 'leading',
      epoch,
      url: `${protocol}://${host}`,
      behind: 0,
      since,
    } as const
    return (centrals?.list() ?? [alone]).map(one => ({ ...one, role: role ?? one.role }))
  }
}

/** Gossip as central takes part in it, and the rotation of its key. */
export function gossipRoutes(app: FastifyInstance, { control }: ApiContext): void {
  allRoutesHave(app, { answeredBy: 'leader' })
  app.get(
    '/api/v1/gossip',
    {
      schema: routeSchema({
        access: 'filtered',
        tag: 'gossip',
        summary: 'Members of gossip as central sees them, and how far its keys are',
        answers: { 200: ref('Gossip') },
      }),
    },
    async request => {
      demandClusterWide(readerOf({ control }, request), 'the members of gossip')
      return control.gossip()
    },
  )

  app.post(
    '/api/v1/gossip/rotation',
    {
      config: { happensAgain: true },
      schema: routeSchema({
        access: 'command',
        tag: 'gossip',
        summary: 'Rotate the group key of gossip; no member is dropped',
        answers: { 202: ref('Gossip') },
      }),
    },
    async (request, reply) => reply.status(202).send(await control.rotateGossipKey(callerOf(request))),
  )
}
