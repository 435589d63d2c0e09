import type { FastifyInstance, FastifyRequest } from 'fastify'
import type { Digest } from '../../../actors/vocabulary/canonical/digest.ts'
import {
  array,
  boolean,
  closed,
  digest,
  integer,
  mapOf,
  object,
  oneOf,
  ref,
  text,
} from '../../manifest/json-schema.ts'
import { answerJob } from '../answer-job.ts'
import type { ApiContext } from '../api-context.ts'
import { callerOf } from '../authenticate.ts'
import { readerOf } from '../consistency.ts'
import { demandAll, shownDiff, shownPlan } from '../guard-reads.ts'
import { acceptManifestBodies, type ManifestBody } from '../parse-request.ts'
import { jobAnswers, query, routeSchema } from '../schemas/route-schema.ts'
import { fileModeSchema } from '../../kinds/offer/offer.ts'
import type { ApplyOptions } from '../../control/writes.ts'

interface ApplyQuery {
  readonly dryRun?: boolean
  readonly plan?: Digest
  readonly onFailure?: 'keep' | 'rollback-all'
  readonly supersede?: boolean
}

/** What the body parsers make of manifests in any accepted media type. */
const body = closed({
  sources: array(
    closed(
      { file: text(), text: text() },
      {
        offers: { ...mapOf(mapOf(text())), description: 'offer → path beside the manifest → base64' },
        modes: { ...mapOf(mapOf(fileModeSchema)), description: 'offer → path beside the manifest → mode' },
      },
    ),
  ),
})
const tag = 'manifests'
export const dryRunSchema = object({ dryRun: boolean, plan: ref('Plan'), diff: ref('Diff') })

/** `apply`, `plan` and `diff`: manifests in, YAML or JSON. */
export function manifestRoutes(app: FastifyInstance, context: ApiContext): void {
  const { control } = context
  acceptManifestBodies(app)

  const schema = routeSchema({
    access: 'command',
    tag,
    summary: 'Declare manifests, atomically; with `dryRun` only say what would happen',
    query: query({
      dryRun: boolean,
      plan: digest,
      onFailure: oneOf('keep', 'rollback-all'),
      supersede: { ...boolean, description: 'take back what is being rolled out, instead of waiting' },
    }),
    body,
    answers: { ...jobAnswers, 200: { anyOf: [ref('Job'), dryRunSchema] } },
  })
  app.post<{ Body: ManifestBody; Querystring: ApplyQuery }>(
    '/api/v1/apply',
    { config: { takesManifests: true, holdsValues: true }, schema },
    async (request, reply) => {
      const { dryRun, plan: planDigest, onFailure, supersede } = request.query
      const { sources } = request.body
      const caller = callerOf(request)
      const options = {
        ...(planDigest === undefined ? {} : { planDigest }),
        ...(onFailure === undefined ? {} : { onFailure }),
        ...(supersede === undefined ? {} : { supersede }),
      }
      if (dryRun === true) return answerDryRun(context, request, sources, options)
      return answerJob(context, request, reply, await control.apply(sources, options, caller))
    },
  )

  fleetDiffRoute(app, context)
  checkRoute(app, context)
  previewRoutes(app, context)
}

export async function answerDryRun(
  context: ApiContext,
  request: FastifyRequest,
  sources: ManifestBody['sources'],
  options: ApplyOptions,
): Promise<object> {
  const { control } = context
  const { plan, diff } = await control.dryRun(sources, options, callerOf(request))
  const reader = readerOf(context, request)
  return { dryRun: true, plan: shownPlan(control, reader, plan), diff: shownDiff(control, reader, diff) }
}

function previewRoutes(app: FastifyInstance, context: ApiContext): void {
  const { control } = context
  app.post<{ Body: ManifestBody }>(
    '/api/v1/plan',
    {
      config: { takesManifests: true, isPreview: true },
      schema: routeSchema({
        access: 'filtered-command',
        tag,
        summary: 'The compiled plan and its digest',
        body,
        answers: { 200: ref('Plan') },
      }),
    },
    async request => {
      const { plan } = await control.preview(request.body.sources, callerOf(request))
      return shownPlan(control, readerOf(context, request), plan)
    },
  )

  app.post<{ Body: ManifestBody }>(
    '/api/v1/diff',
    {
      config: { takesManifests: true, isPreview: true },
      schema: routeSchema({
        access: 'filtered-command',
        tag,
        summary: 'What would change',
        body,
        answers: { 200: ref('Diff') },
      }),
    },
    async request => {
      const { diff } = await control.preview(request.body.sources, callerOf(request))
      return shownDiff(control, readerOf(context, request), diff)
    },
  )
}

function fleetDiffRoute(app: FastifyInstance, context: ApiContext): void {
  const names = (description: string) => array(text(description))
  const group = object(
    {
      group: text(),
      policy: text(),
      running: { ...integer, description: 'the revision that its nodes have' },
    },
    { changes: array(ref('EntryDiff')) },
  )
  const look = object({
    told: { ...integer, description: 'nodes that have told what they run' },
    unheard: names('a node that has not come'),
    tooOld: names('a node whose agent cannot tell what it runs'),
    unknownNodes: names('what an agent calls itself whose key this data does not know'),
    unknownGroups: names('a group that a node serves, and is not in by this data'),
  })
  const schema = routeSchema({
    access: 'filtered',
    tag,
    summary: 'What nodes run that restored or copied data lacks: what taking over changes',
    answers: { 200: object({ changed: boolean, groups: array(group) }, { look }) },
  })
  app.get('/api/v1/fleet/diff', { config: { answeredBy: 'leader' }, schema }, async request => {
    // The bundles of nodes do not say which path a value is of, so nothing of them can be left out for a reader.
    demandAll(readerOf(context, request), 'what the fleet runs')
    return context.control.fleetDiff()
  })
}

function checkRoute(app: FastifyInstance, { control }: ApiContext): void {
  app.post<{ Body: ManifestBody }>(
    '/api/v1/policies/check',
    {
      config: { takesManifests: true, isPreview: true },
      schema: routeSchema({
        access: 'command',
        tag: 'policies',
        summary: 'Play policies through, and tell the shortest story that breaks a promise',
        body,
        answers: { 200: ref('PolicyVerdict') },
      }),
    },
    async request => control.checkPolicies(request.body.sources, callerOf(request)),
  )
}
