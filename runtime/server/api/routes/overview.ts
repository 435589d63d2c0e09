import type { FastifyInstance, FastifyRequest } from 'fastify'
import { requestAddress, upgradeAddress } from '../../../../actors/domain/addresses.ts'
import { needsSchema, overviewSchema, searchSchema } from '../../../core/contract/overview-views.ts'
import { DOCTOR_GROUPS_LENGTH_MAX, doctorSchema } from '../../../core/contract/protection-views.ts'
import type { StateReads } from '../../../core/contract/reads.ts'
import type { Reader } from '../../../core/governance/vocabulary.ts'
import { integer, text } from '../../../core/manifest/json-schema.ts'
import type { ApiContext } from '../api-context.ts'
import { authenticatedCallerOf } from '../authenticate.ts'
import { atQuery, pausableReads, readerOf, readsAt } from '../consistency.ts'
import { listed, shownRequest } from '../guard-reads.ts'
import { ALL } from '../overview/group-cases.ts'
import { type NeedsInput, collectNeeds } from '../overview/needs.ts'
import { buildOverview } from '../overview/overview.ts'
import { NEWEST_MAX, search } from '../overview/search.ts'
import { query, addRoute } from '../schemas/route-schema.ts'
import { withBlockers } from './requests.ts'
import { maySeeSource } from './sources.ts'

const tag = 'overview'

/**
 * Routes for problems that need attention, work in progress, and search. Each uses only reads that the caller may
 * perform.
 */
export function overviewRoutes(app: FastifyInstance, context: ApiContext): void {
  addRoute(app, 'GET', '/api/v1/needs', {
    access: 'filtered',
    tag,
    summary: 'List the problems that need attention, most severe first, with one item per cause',
    query: query(atQuery),
    answers: { 200: needsSchema },
    async handler(request, reply) {
      const { reads, pause } = await pausableReads(context, request, reply)
      return collectNeeds(await collectNeedsInput(context, request, reads), pause)
    },
  })

  addRoute(app, 'GET', '/api/v1/overview', {
    access: 'filtered',
    tag,
    summary: 'List the jobs, rollouts and deployments in progress, with counts for the rest',
    query: query(atQuery),
    answers: { 200: overviewSchema },
    async handler(request, reply) {
      const { reads, pause } = await pausableReads(context, request, reply)
      return buildOverview(reads, pause)
    },
  })

  addRoute(app, 'GET', '/api/v1/doctor', {
    access: 'filtered',
    tag,
    summary: 'Check whether each group would stop a bad change, and whether central is set up for production',
    query: query({
      groups: {
        ...text('a comma-separated list of the only groups to check'),
        maxLength: DOCTOR_GROUPS_LENGTH_MAX,
      },
    }),
    answers: { 200: doctorSchema },
    handler: request =>
      context.control.doctor(
        readerOf(context, request),
        request.query.groups?.split(',').filter(Boolean) ?? [],
        context.pacer.pauseRead,
      ),
  })

  addRoute(app, 'GET', '/api/v1/search', {
    access: 'filtered',
    tag,
    summary:
      'Search names, keys, values, users and jobs. Values that are sealed or look like secrets are excluded',
    query: query({
      search: { ...text('search terms. A result must contain all of them'), maxLength: 200 },
      limit: {
        ...integer,
        minimum: 1,
        maximum: 100,
        default: 5,
        description: 'the maximum number of results per kind',
      },
      ...atQuery,
    }),
    answers: { 200: searchSchema },
    async handler(request, reply) {
      const reads = await readsAt(context, request, reply)
      const requests = await requestsOf(reads, readerOf(context, request))
      const keys = context.control.apiKeys(ALL, listed(readerOf(context, request), 'key')).items
      return search({ reads, keys, requests }, request.query.search ?? '', request.query.limit)
    },
  })
}

async function collectNeedsInput(
  context: ApiContext,
  request: FastifyRequest,
  reads: StateReads,
): Promise<NeedsInput> {
  const { control } = context
  const reader = readerOf(context, request)
  const open = await Promise.all(
    ['pending-review', 'approved'].map(state => requestsOf(reads, reader, state)),
  )
  const requests = open.flatMap(({ items }) => items.map(one => withBlockers(context, request, one)))
  const { principal } = authenticatedCallerOf(request)
  const mayControl = (offer: string) =>
    reader.seesOffer(offer) && control.blocker(principal, upgradeAddress(offer)) === undefined
  const upgrades = reads
    .catalog(ALL, undefined, mayControl)
    .items.map(({ name }) => reads.upgrade(name, { isOwner: true, shows: () => false }))
  if ('at' in (request.query as object)) return { reads, requests, upgrades }
  const now = {
    isFrozen: control.frozen(),
    alerts: control.alerts(ALL, { state: 'raised' }, address => reader.mayList(address)).items,
    sources: control.sources(ALL).items.filter(source => maySeeSource(reader, source)),
  }
  return { reads, requests, upgrades, now }
}

async function requestsOf(reads: StateReads, reader: Reader, state?: string) {
  const { items, next } = await reads.requests(
    { limit: NEWEST_MAX },
    { ...(state !== undefined && { state }), keep: ({ id }) => !reader.mentionsHidden(requestAddress(id)) },
  )
  return { items: items.map(one => shownRequest(reader, one)), next }
}
