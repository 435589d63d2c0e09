import { type Address, configSetAddress, kindOf, restOf } from '../../../actors/vocabulary/address.ts'
import { CLUSTER, groupAddress } from '../../../actors/vocabulary/addresses.ts'
import { SINCE } from '../../../actors/vocabulary/fold-version.ts'
import type { InputRefusal, Stamp } from '../../../actors/vocabulary/instruction.ts'
import { isLockedOut, personOf } from '../../governance/person.ts'
import { contextOf, isDone } from '../../kernel/actor-record.ts'
import type { Input, Route } from '../../kernel/input.ts'
import type { Position, StateView } from '../../kernel/kernel-state.ts'
import { absenceRoute } from './absence.ts'
import { adoptRoute } from './adopt.ts'
import { alertRoute, receiverRoute, testAlertsRoute } from './alerts.ts'
import { revealRoute, sealKeyRoute, steerAppRoute } from './audit-only.ts'
import {
  announceRoute,
  barrierRoute,
  bootstrapRoute,
  checkpointRoute,
  claimRoute,
  effectRoute,
  freezeRoute,
  handOverRoute,
  thawRoute,
  timerRoute,
} from './cluster.ts'
import { declareRoute } from './declare.ts'
import { deleteGroupRoute, deletePolicyRoute } from './deletions.ts'
import { forgetRoute } from './ephemeral.ts'
import { gate } from './gate.ts'
import { advanceKeyringRoute, rotateKeyringRoute } from './keyring.ts'
import { createKeyRoute, revokeKeyRoute, rotateFirstKeyRoute } from './keys.ts'
import {
  drainNodeRoute,
  helloRoute,
  livenessRoute,
  removeNodeRoute,
  reportRoute,
  forgetProcessRoute,
  undrainNodeRoute,
} from './nodes.ts'
import { allowPersonRoute, meetRoute, revokePersonRoute } from './people.ts'
import { requestRoute } from './requests.ts'
import { cancelRoute, controlRoute, rollbackRoute } from './rollout.ts'
import { checkSources, syncRoute } from './sources.ts'
import { stackFactsRoute, steerStackRoute } from './stacks.ts'
import { createTokenRoute, redeemRoute, revokeTokenRoute } from './tokens.ts'
import { steerUpgradeRoute, upgradeStepRoute } from './upgrades.ts'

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
    announce: announceRoute,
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
    forget: forgetRoute,
    freeze: freezeRoute,
    'hand-over': handOverRoute,
    hello: helloRoute,
    liveness: livenessRoute,
    meet: meetRoute,
    propose: requestRoute,
    receiver: receiverRoute,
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
    'stack-facts': stackFactsRoute,
    'steer-app': steerAppRoute,
    'steer-stack': steerStackRoute,
    'steer-upgrade': steerUpgradeRoute,
    sync: syncRoute,
    'test-alerts': testAlertsRoute,
    thaw: thawRoute,
    timer: timerRoute,
    'undrain-node': undrainNodeRoute,
    'forget-process': forgetProcessRoute,
    'upgrade-step': upgradeStepRoute,
  } satisfies Record<string, Route>).map(([name, route]) => [name, authorised(route)]),
)

function authorised(route: Route): Route {
  return (view, input, at, position) => {
    const denied = authorise(view, input, at, position)
    if (denied === undefined) return route(view, input, at, position)
    const resource = position.foldVersion < SINCE.auditNamesRefused ? CLUSTER : subjectOf(input)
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

/**
 * Scopes there are. `admin` may everything that a person may; `read` changes nothing, so no route asks for it; `node`
 * speaks for one agent; `system` is the leader.
 */
export type Scope = 'admin' | 'read' | 'node' | 'system'

/** Which scope each route asks for. A route that is not named here is the leader's own. */
const NEEDED: Readonly<Record<string, Scope>> = {
  declare: 'admin',
  propose: 'admin',
  rollback: 'admin',
  control: 'admin',
  cancel: 'admin',
  'delete-group': 'admin',
  'delete-policy': 'admin',
  'create-key': 'admin',
  'revoke-key': 'admin',
  'revoke-person': 'admin',
  'allow-person': 'admin',
  'create-token': 'admin',
  'revoke-token': 'admin',
  'drain-node': 'admin',
  'undrain-node': 'admin',
  'forget-process': 'admin',
  'remove-node': 'admin',
  'rotate-first-key': 'admin',
  'rotate-keyring': 'admin',
  'steer-app': 'admin',
  'steer-stack': 'admin',
  'steer-upgrade': 'admin',
  reveal: 'admin',
  'seal-key': 'admin',
  freeze: 'admin',
  thaw: 'admin',
  'test-alerts': 'admin',
  'hand-over': 'admin',
  announce: 'admin',
  barrier: 'admin',
  redeem: 'node',
  hello: 'node',
  report: 'node',
}

/**
 * Whether an input may do what its route does: pure, and asked inside the fold, so that no check before it can be
 * overtaken. Undefined means yes.
 */
function authorise(
  view: StateView,
  input: Input,
  at: Stamp,
  { foldVersion }: Pick<Position, 'foldVersion'>,
): InputRefusal | undefined {
  const needed = NEEDED[input.route] ?? 'system'
  const why = whyNotKey(view, input.by, at) ?? whyNotPerson(view, input.by)
  if (why !== undefined) {
    const message = `${input.by} ${why}: nothing was changed`
    return { code: 'KONOR_ENGINE_DENIED', message, details: { needed, route: input.route } }
  }
  if (input.scopes.includes(needed)) return gate(view, input, foldVersion) ?? checkSources(view, input)
  return {
    code: 'KONOR_ENGINE_DENIED',
    message: `${input.by} lacks the scope ${needed} that ${input.route} needs`,
    details: { needed, route: input.route },
  }
}

/** Why a person who signed in may change nothing: the team that took them in may have changed since. */
function whyNotPerson(view: StateView, by: string): string | undefined {
  if (kindOf(by as Address) !== 'person' || personOf(view, by).teams.size > 0) return undefined
  return isLockedOut(view, restOf(by as Address)) ? 'was locked out' : 'is in no team'
}

/**
 * Why an API key may change nothing, whatever its request claims: it may have been revoked while that was on its way.
 * Undefined for the first key, which is the cluster's own, and for callers that are no keys.
 */
function whyNotKey(view: StateView, by: string, at: Stamp): string | undefined {
  const record = kindOf(by as Address) === 'key' ? view.get(by as Address<'key'>) : undefined
  if (record === undefined) return undefined
  if (isDone(record)) return 'was revoked'
  const { name, person = name, readOnly, expiresAtMs } = contextOf(record)
  if (isLockedOut(view, person)) return `belongs to ${person}, who was locked out`
  if (expiresAtMs !== null && at.wallMs >= expiresAtMs) return 'has expired'
  return readOnly ? 'may only read' : undefined
}
