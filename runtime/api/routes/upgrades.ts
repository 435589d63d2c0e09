import type { FastifyInstance, FastifyRequest } from 'fastify'
import { upgradeAddress } from '../../../actors/vocabulary/addresses.ts'
import type { StateReads } from '../../control/reads.ts'
import { type UpgradeAction, upgradeTail, type UpgradeWish } from '../../control/upgrade-views.ts'
import { closed, integer, nullable, ref } from '../../manifest/json-schema.ts'
import { nameSchema } from '../../manifest/schemas.ts'
import type { ApiContext } from '../api-context.ts'
import { callerOf } from '../authenticate.ts'
import { atQuery, readerOf, readsAt } from '../consistency.ts'
import { nameParam, query, routeSchema } from '../schemas/route-schema.ts'

const STEERING: Readonly<Record<UpgradeAction, string>> = {
  start: "Bring the offer's newest version to its deployments, in waves",
  pause: 'Place no further order; those that are placed go on',
  resume: 'Go on with a paused upgrade',
  promote: 'Begin the next wave, or go on without the orders that wait; no plan passes a gate by it',
  abort: 'Give the upgrade up: what it has moved goes back, each through its gate',
  retry: 'Upgrade again those that are still behind',
  undo: 'Take this version back from all that upgrades brought it to, each through its gate',
}

interface ByName {
  readonly Params: { readonly name: string }
}

const seen = {
  number: { ...integer, description: 'of the upgrade that was looked at: refused when it is another by now' },
  wave: { ...integer, description: 'the wave that was looked at: refused when it is another by now' },
}
const policy = { ...nameSchema, description: 'default: that of the offer, or of the upgrade before' }

export function upgradeRoutes(app: FastifyInstance, context: ApiContext): void {
  const { control } = context
  const url = '/api/v1/catalog/:name'
  const common = { tag: 'deployments', params: nameParam, answers: { 200: ref('Upgrade') } }
  const shown = (reads: Pick<StateReads, 'upgrade'>, request: FastifyRequest<ByName>) => {
    const { name } = request.params
    const reader = readerOf(context, request)
    control.offer(name, reader.seesOffer)
    const isOwner = control.hindrance(callerOf(request).principal, upgradeAddress(name)) === undefined
    return reads.upgrade(name, { isOwner, shows: path => reader.may('viewer', path) })
  }
  const summary = "The upgrade of an offer's deployments: its waves, and who is behind"
  app.get<ByName>(
    `${url}/rollout`,
    { schema: routeSchema({ access: 'filtered', ...common, summary, query: query(atQuery) }) },
    async (request, reply) => shown(await readsAt(context, request, reply), request),
  )
  for (const action of Object.keys(STEERING) as UpgradeAction[]) {
    const body = nullable(closed({}, action === 'start' || action === 'retry' ? { ...seen, policy } : seen))
    app.post<ByName & { Body: UpgradeWish | null | undefined }>(
      `${url}/${upgradeTail(action)}`,
      {
        config: { hasNoRateLimit: action === 'abort' || action === 'pause' },
        schema: routeSchema({ access: 'filtered-command', ...common, summary: STEERING[action], body }),
      },
      async request => {
        await control.steerUpgrade(request.params.name, action, callerOf(request), request.body ?? {})
        return shown(control, request)
      },
    )
  }
}
