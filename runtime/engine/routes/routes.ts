import { configSetAddress } from '../../../actors/vocabulary/address.ts'
import { CLUSTER, groupAddress } from '../../../actors/vocabulary/addresses.ts'
import type { Input, Route } from '../../kernel/input.ts'
import { authorise } from './authorise.ts'
import { absenceRoute } from './absence.ts'
import { adoptRoute } from './adopt.ts'
import { alertRoute } from './alerts.ts'
import {
  barrierRoute,
  bootstrapRoute,
  checkpointRoute,
  claimRoute,
  freezeRoute,
  handOverRoute,
  thawRoute,
  timerRoute,
} from './cluster.ts'
import { declareRoute } from './declare.ts'
import { effectRoute } from './effect.ts'
import { deleteGroupRoute, deletePolicyRoute } from './deletions.ts'
import {
  drainNodeRoute,
  helloRoute,
  livenessRoute,
  removeNodeRoute,
  reportRoute,
  undrainNodeRoute,
} from './nodes.ts'
import { createKeyRoute, revokeKeyRoute, rotateFirstKeyRoute } from './keys.ts'
import { advanceKeyringRoute, rotateKeyringRoute } from './keyring.ts'
import { allowPersonRoute, meetRoute, revokePersonRoute } from './people.ts'
import { proposalRoute } from './proposals.ts'
import { steerAppRoute } from './apps.ts'
import { revealRoute, sealKeyRoute } from './reveal.ts'
import { cancelRoute, controlRoute, rollbackRoute } from './rollout.ts'
import { createTokenRoute, redeemRoute, revokeTokenRoute } from './tokens.ts'

/**
 * Every way into the state, by name: what an input may be. Authorisation is decided inside the fold, before
 * all else.
 */
export const routes: Readonly<Record<string, Route>> = Object.fromEntries(
  Object.entries({
    absence: absenceRoute,
    adopt: adoptRoute,
    'advance-keyring': advanceKeyringRoute,
    alert: alertRoute,
    'allow-person': allowPersonRoute,
    barrier: barrierRoute,
    bootstrap: bootstrapRoute,
    cancel: cancelRoute,
    checkpoint: checkpointRoute,
    claim: claimRoute,
    control: controlRoute,
    'create-key': createKeyRoute,
    'create-token': createTokenRoute,
    declare: declareRoute,
    'delete-group': deleteGroupRoute,
    'delete-policy': deletePolicyRoute,
    'drain-node': drainNodeRoute,
    effect: effectRoute,
    freeze: freezeRoute,
    'hand-over': handOverRoute,
    hello: helloRoute,
    liveness: livenessRoute,
    meet: meetRoute,
    propose: proposalRoute,
    redeem: redeemRoute,
    'remove-node': removeNodeRoute,
    report: reportRoute,
    reveal: revealRoute,
    'revoke-key': revokeKeyRoute,
    'revoke-person': revokePersonRoute,
    'revoke-token': revokeTokenRoute,
    rollback: rollbackRoute,
    'rotate-first-key': rotateFirstKeyRoute,
    'rotate-keyring': rotateKeyringRoute,
    'seal-key': sealKeyRoute,
    'steer-app': steerAppRoute,
    thaw: thawRoute,
    timer: timerRoute,
    'undrain-node': undrainNodeRoute,
  } satisfies Record<string, Route>).map(([name, route]) => [name, authorised(route)]),
)

function authorised(route: Route): Route {
  return (view, input, at, position) => {
    const denied = authorise(view, input, at, position)
    if (denied === undefined) return route(view, input, at, position)
    const resource = position.foldVersion < 4 ? CLUSTER : subjectOf(input)
    return { refuse: denied, audit: { action: input.route, resource, detail: { denied: true } } }
  }
}

/** What a refused input wanted to change, as far as it says. */
function subjectOf({ body }: Input): string {
  const { sets, group } = (body ?? {}) as {
    readonly sets?: readonly { readonly path: string }[]
    readonly group?: string
  }
  const [set] = sets ?? []
  if (set !== undefined) return configSetAddress(set.path)
  return typeof group === 'string' ? groupAddress(group) : CLUSTER
}
