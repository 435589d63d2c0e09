import type { FastifyInstance, FastifyRequest } from 'fastify'
import { upgradeAddress } from '../../../../actors/domain/addresses.ts'
import type { StateReads } from '../../../core/contract/reads.ts'
import { type UpgradeAction, upgradeActionPath } from '../../../core/contract/upgrade-states.ts'
import { closed, integer, nullable, ref } from '../../../core/manifest/json-schema.ts'
import { nameSchema } from '../../../core/manifest/schemas.ts'
import type { ApiContext } from '../api-context.ts'
import { callerOf } from '../authenticate.ts'
import { atQuery, readerOf, readsAt } from '../consistency.ts'
import { nameParam, query, addRoute } from '../schemas/route-schema.ts'

const SUMMARIES: Readonly<Record<UpgradeAction, string>> = {
  start: "Upgrade an offer's deployments to its latest version, in waves",
  pause: 'Pause the upgrade. Operations that have started continue',
  resume: 'Resume a paused upgrade',
  promote: 'Start the next wave, or continue without the blocked deployments. This does not approve any plan',
  abort: 'Abort the upgrade and roll back the upgraded deployments. The usual plan approvals apply',
  retry: 'Retry the upgrade for the deployments that are still outdated',
  undo: 'Roll back every deployment that was upgraded to this version. The usual plan approvals apply',
}

interface ByName {
  readonly Params: { readonly name: string }
}

const seen = {
  number: {
    ...integer,
    description: 'the expected upgrade number. Central rejects the request if the current number differs',
  },
  wave: {
    ...integer,
    description: 'the expected wave. Central rejects the request if the current wave differs',
  },
}
const policy = { ...nameSchema, description: 'default: the policy of the offer, or of the previous upgrade' }

export function upgradeRoutes(app: FastifyInstance, context: ApiContext): void {
  const { control } = context
  const url = '/api/v1/catalog/:name'
  const common = { tag: 'deployments', params: nameParam, answers: { 200: ref('Upgrade') } }
  const shown = (reads: Pick<StateReads, 'upgrade'>, request: FastifyRequest<ByName>) => {
    const { name } = request.params
    const reader = readerOf(context, request)
    control.offer(name, reader.seesOffer)
    const isOwner = control.blocker(callerOf(request).principal, upgradeAddress(name)) === undefined
    return reads.upgrade(name, { isOwner, shows: path => reader.may('viewer', path) })
  }
  const summary = 'Get the upgrade of an offer, with its waves and outdated deployments'
  addRoute(app, 'GET', `${url}/rollout`, {
    access: 'filtered',
    ...common,
    summary,
    query: query(atQuery),
    handler: async (request, reply) => shown(await readsAt(context, request, reply), request),
  })
  for (const action of Object.keys(SUMMARIES) as UpgradeAction[]) {
    const body = nullable(closed({}, action === 'start' || action === 'retry' ? { ...seen, policy } : seen))
    addRoute(app, 'POST', `${url}/${upgradeActionPath(action)}`, {
      access: 'filtered-command',
      ...common,
      summary: SUMMARIES[action],
      body,
      config: { hasNoRateLimit: action === 'abort' || action === 'pause' },
      async handler(request) {
        await control.controlUpgrade(request.params.name, action, callerOf(request), request.body ?? {})
        return shown(control, request)
      },
    })
  }
}
