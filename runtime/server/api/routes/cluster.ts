import type { FastifyInstance, FastifyRequest } from 'fastify'
import type { ApiContext } from '../api-context.ts'
import { readerOf } from '../consistency.ts'
import { requireClusterWide } from '../guard-reads.ts'
import { setRouteDefaults } from '../route-defaults.ts'
import { callerOf } from '../authenticate.ts'
import { addRoute } from '../schemas/route-schema.ts'
import { array, boolean, closed, object, ref, text } from '../../../core/manifest/json-schema.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { LINK_CENTRALS_MAX, LINK_TEXT_LENGTH_MAX } from '../../../../actors/domain/message-bounds.ts'
import {
  announcedSchema,
  type CentralView,
  handOverSchema,
  thawSchema,
} from '../../../core/contract/fleet-views.ts'

const tag = 'cluster'
const responses = { 200: object({ frozen: boolean }) }

/** Routes for the cluster-wide freeze, which blocks new staging but allows rollbacks. */
export function clusterRoutes(app: FastifyInstance, context: ApiContext): void {
  const { control } = context
  addRoute(app, 'GET', '/api/v1/freeze', {
    access: 'authenticated',
    tag,
    summary: 'Get the freeze status of the cluster',
    answers: responses,
    handler: async () => ({ frozen: control.frozen() }),
  })

  addRoute(app, 'POST', '/api/v1/freeze', {
    access: 'command',
    tag,
    summary: 'Freeze the cluster: pause all new rollouts',
    answers: responses,
    config: { hasNoRateLimit: true },
    async handler(request) {
      await control.freeze(callerOf(request))
      return { frozen: control.frozen() }
    },
  })

  addRoute(app, 'POST', '/api/v1/thaw', {
    access: 'command',
    tag,
    summary: 'Thaw the cluster',
    answers: { 200: thawSchema },
    config: { hasNoRateLimit: true },
    async handler(request) {
      // Compare first, because a rollout can commit as soon as the freeze ends.
      const isShown = control.frozen() && readerOf(context, request).seesAll
      const reverts = isShown ? await control.thawReverts() : []
      await control.thaw(callerOf(request))
      return { frozen: control.frozen(), ...(reverts.length > 0 && { reverts }) }
    },
  })
}

/** Routes for listing centrals with their roles and lag, for handover, and for address announcements. */
export function centralRoutes(app: FastifyInstance, context: ApiContext): void {
  const list = centralsOf(context)
  addRoute(app, 'GET', '/api/v1/centrals', {
    access: 'authenticated',
    tag: 'cluster',
    summary: 'List the centrals with their roles and replication lag',
    answers: { 200: object({ items: array(ref('Central')) }) },
    handler: async request => ({ items: list(request) }),
  })
  handOverRoute(app, context)
  announceRoute(app, context)
}

/** Half of the addresses that an agent receives. The other half is reserved for existing centrals. */
const ANNOUNCED_MAX = LINK_CENTRALS_MAX / 2

function announceRoute(app: FastifyInstance, { control }: ApiContext): void {
  const address = { ...text('a link address, as HOST:PORT'), maxLength: LINK_TEXT_LENGTH_MAX }
  addRoute(app, 'POST', '/api/v1/centrals/announce', {
    access: 'command',
    tag: 'cluster',
    summary: "Announce central's future addresses to agents. An empty list withdraws the announcement",
    body: closed({ addresses: { ...array(address), maxItems: ANNOUNCED_MAX, uniqueItems: true } }),
    answers: { 200: announcedSchema },
    handler: request => control.announce(request.body.addresses, callerOf(request)),
  })
}

function handOverRoute(app: FastifyInstance, { centrals }: ApiContext): void {
  addRoute(app, 'POST', '/api/v1/centrals/hand-over', {
    access: 'command',
    tag: 'cluster',
    summary: 'Hand leadership over to another central, and wait until it is the leader',
    body: closed({}, { to: text('the name of the new leader (default: any other central)') }),
    answers: { 200: handOverSchema },
    config: { bypassesLeader: true },
    async handler(request) {
      if (centrals !== undefined) return centrals.handOver(callerOf(request), request.body.to)
      throw new KonorError(
        'KONOR_ENGINE_NO_SUCCESSOR',
        'this is the only central: a handover requires a journal on NATS (konor up --journal)',
      )
    },
  })
}

/** Returns a function that lists the centrals. A single central has been the leader since it started. */
export function centralsOf({ centrals, control, clock }: ApiContext) {
  const since = new Date(clock.wallMs()).toISOString()
  return ({ protocol, host }: FastifyRequest): readonly CentralView[] => {
    const { epoch, role } = control.health()
    const single = {
      name: host,
      role: 'leading',
      epoch,
      url: `${protocol}://${host}`,
      behind: 0,
      since,
    } as const
    return (centrals?.list() ?? [single]).map(one => ({ ...one, role: role ?? one.role }))
  }
}

/** Routes for gossip status and key rotation. */
export function gossipRoutes(app: FastifyInstance, { control }: ApiContext): void {
  setRouteDefaults(app, { answeredBy: 'leader' })
  addRoute(app, 'GET', '/api/v1/gossip', {
    access: 'filtered',
    tag: 'gossip',
    summary: 'Get the gossip members and the key rotation status',
    answers: { 200: ref('Gossip') },
    async handler(request) {
      requireClusterWide(readerOf({ control }, request), 'the gossip members')
      return control.gossip()
    },
  })

  addRoute(app, 'POST', '/api/v1/gossip/rotation', {
    access: 'command',
    tag: 'gossip',
    summary: 'Rotate the gossip key without disconnecting members',
    answers: { 202: ref('Gossip') },
    config: { happensAgain: true },
    handler: async (request, reply) =>
      reply.status(202).send(await control.rotateGossipKey(callerOf(request))),
  })
}
