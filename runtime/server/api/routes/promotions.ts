import type { FastifyInstance } from 'fastify'
import {
  array,
  boolean,
  closed,
  digest,
  flag,
  ref,
  text,
  type Infer,
} from '../../../core/manifest/json-schema.ts'
import { SIDES_MAX } from '../../../core/contract/rest-terms.ts'
import { pathSchema } from '../../../core/manifest/schemas.ts'
import { allowJumpQuery, jobResponses, query, addRoute } from '../schemas/route-schema.ts'
import type { Promotion, ComparedSide } from '../../../core/contract/writes.ts'
import { BUNDLE_KEYS_MAX } from '../../../core/manifest/manifest-bounds.ts'
import { startVersion } from '../../../core/contract/request-views.ts'
import type { ApiContext } from '../api-context.ts'
import {
  promotionSchema,
  comparisonSchema,
  type ComparisonView,
} from '../../../core/contract/promotion-views.ts'
import { callerOf } from '../authenticate.ts'
import { respondWithJob } from '../respond-with-job.ts'
import { respondWithRequest, submitDraft } from './requests.ts'
import { atQuery, readsAt } from '../consistency.ts'
import type { StateReads } from '../../../core/contract/reads.ts'
import { isName, isPath } from '../../../../actors/domain/names.ts'
import { invalidRequest } from '../error-handler.ts'

const tag = 'config'
const GROUP_PREFIX = 'group/'

const body = closed(
  { from: pathSchema, to: pathSchema },
  {
    keys: { ...array(text()), minItems: 1, maxItems: BUNDLE_KEYS_MAX },
    all: flag('promote every key of `from`. Keys that only `to` has stay as they are'),
    job: { ...text('promote the keys that this job set or removed in `from`'), maxLength: 128 },
    base: {
      ...startVersion,
      description: 'the version of `to` to change, if its groups run different versions',
    },
    digest: { ...digest, description: 'the digest of a preview. The promotion fails if its values differ' },
  },
)

/** Routes that compare environments and promote values between them. */
export function promotionRoutes(app: FastifyInstance, context: ApiContext): void {
  const { control } = context

  addRoute(app, 'GET', '/api/v1/comparison', {
    access: 'filtered',
    tag,
    summary: 'Compare the head versions of ConfigSets or the committed values of groups, key by key',
    query: query(
      { differing: { ...boolean, description: 'return only the keys that differ' }, ...atQuery },
      { sides: text(`up to ${SIDES_MAX} paths or \`group/NAME\`, separated by commas`) },
    ),
    answers: { 200: comparisonSchema },
    config: { answeredBy: 'leader' },
    async handler(request, reply): Promise<ComparisonView> {
      const names = request.query.sides.split(',')
      if (names.length > SIDES_MAX) throw invalidRequest(`at most ${SIDES_MAX} sides can be compared`)
      const reads = await readsAt(context, request, reply)
      const sides = await Promise.all(names.map(name => readSide(reads, name)))
      const rows = await context.control.compare(sides)
      const warnings = sides.flatMap(side => side.warnings)
      return {
        sides: names,
        differs: rows.some(({ differs }) => differs),
        items: request.query.differing === true ? rows.filter(({ differs }) => differs) : rows,
        ...(warnings.length > 0 && { warnings }),
      }
    },
  })

  addRoute(app, 'POST', '/api/v1/promotions/preview', {
    access: 'command',
    tag,
    summary: 'Show what a promotion would change, and where its values ran',
    query: query(allowJumpQuery),
    body,
    answers: { 200: promotionSchema },
    config: { isPreview: true },
    handler: async request =>
      control.previewPromotion({ ...promotionOf(request.body), ...request.query }, callerOf(request)),
  })

  addRoute(app, 'POST', '/api/v1/promotions', {
    access: 'command',
    tag,
    summary:
      'Copy committed values to another ConfigSet. Creates a job, or submits a change request (201) if approvals are required',
    query: query(allowJumpQuery),
    body,
    answers: { ...jobResponses, 201: ref('Request') },
    async handler(request, reply) {
      const caller = callerOf(request)
      const made = await control.promote({ ...promotionOf(request.body), ...request.query }, caller)
      if ('job' in made) return respondWithJob(context, request, reply, made.job)
      return respondWithRequest(reply, made.request, await submitDraft(control, made.request.id, caller))
    },
  })
}

function promotionOf({ all, ...promotion }: Infer<typeof body>): Promotion {
  const { from, to, keys, job } = promotion
  if ([keys, all, job].filter(one => one !== undefined).length !== 1)
    throw invalidRequest('expected exactly one of `keys`, `all` and `job`')
  if (from === to) throw invalidRequest(`cannot promote ${from} to itself`)
  return promotion
}

async function readSide(
  reads: StateReads,
  name: string,
): Promise<ComparedSide & { readonly warnings: readonly string[] }> {
  if (name.startsWith(GROUP_PREFIX) && isName(name.slice(GROUP_PREFIX.length))) {
    const group = name.slice(GROUP_PREFIX.length)
    const { entries, from, revision, mergedFrom } = await reads.effective(group)
    const hasOverrides = (reads.group(group).overrides ?? []).length > 0
    const warnings = [
      ...(revision === null ? [`${name} has no committed revision`] : []),
      ...(hasOverrides
        ? [`the comparison omits the overrides of ${name}, so some nodes may have other values`]
        : []),
    ]
    return { entries, from, mergedFrom, warnings }
  }
  if (!isPath(name))
    throw invalidRequest(`expected a path such as /shop/prod, or group/NAME, got ${JSON.stringify(name)}`)
  const { entries, version, running } = await reads.path(name, undefined)
  const warning = `some groups do not run version ${version} of ${name}: it was rolled back or is still rolling out. To compare what they run, use group/NAME`
  return { entries, from: name, warnings: running === undefined ? [] : [warning] }
}
