// Every input that the state accepts. A command that people can send does not compile without an access rule.

import type { Route } from '../../kernel/input.ts'
import { checkDeclared } from './declare-rights.ts'
import { checkPolicyDeletion } from './owner-rights.ts'
import { checkRollback } from './group-rights.ts'
import { type AccessRule, checkedByRoute, operatorsOnly } from './role-checks.ts'
import {
  checkCancel,
  checkEveryGroup,
  checkGroupDeletion,
  checkNamedGroup,
  checkNewToken,
  checkNode,
  checkReveal,
  checkTokenRevocation,
} from './steering-rights.ts'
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
import { deleteGroupRoute, deletePolicyRoute } from './deletions.ts'
import { forgetRoute } from './ephemeral.ts'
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
import { createTokenRoute, redeemRoute, revokeTokenRoute } from './tokens.ts'
import type { FoldHooks } from '../module.ts'
import { declareCommand } from './declare.ts'

/** Who may send a command: a person with write access, an agent, or the leader itself. */
export type Command =
  | {
      readonly scope: 'admin'
      readonly authorize: AccessRule
      readonly apply: Route
      /** A control command stops or rolls back work. The leader accepts it even when its queue is full. */
      readonly isControl?: true
    }
  | { readonly scope: 'node' | 'system'; readonly apply: Route }

const COMMANDS = {
  announce: { scope: 'admin', authorize: operatorsOnly, apply: announceRoute },
  'allow-person': { scope: 'admin', authorize: operatorsOnly, apply: allowPersonRoute },
  barrier: { scope: 'admin', authorize: changesNothing, apply: barrierRoute },
  cancel: { scope: 'admin', authorize: checkCancel, apply: cancelRoute, isControl: true },
  control: { scope: 'admin', authorize: checkNamedGroup, apply: controlRoute, isControl: true },
  'create-key': { scope: 'admin', authorize: operatorsOnly, apply: createKeyRoute },
  'create-token': { scope: 'admin', authorize: checkNewToken, apply: createTokenRoute },
  'delete-group': { scope: 'admin', authorize: checkGroupDeletion, apply: deleteGroupRoute },
  'delete-policy': { scope: 'admin', authorize: checkPolicyDeletion, apply: deletePolicyRoute },
  'drain-node': { scope: 'admin', authorize: checkNode, apply: drainNodeRoute },
  'forget-process': { scope: 'admin', authorize: checkNode, apply: forgetProcessRoute },
  freeze: { scope: 'admin', authorize: checkEveryGroup, apply: freezeRoute, isControl: true },
  'hand-over': { scope: 'admin', authorize: operatorsOnly, apply: handOverRoute },
  // `whyNotStep` decides. Its refusal is audited under the request.
  propose: { scope: 'admin', authorize: checkedByRoute, apply: requestRoute },
  'remove-node': { scope: 'admin', authorize: checkNode, apply: removeNodeRoute },
  reveal: { scope: 'admin', authorize: checkReveal, apply: revealRoute },
  'revoke-key': { scope: 'admin', authorize: operatorsOnly, apply: revokeKeyRoute },
  'revoke-person': { scope: 'admin', authorize: operatorsOnly, apply: revokePersonRoute },
  'revoke-token': { scope: 'admin', authorize: checkTokenRevocation, apply: revokeTokenRoute },
  rollback: { scope: 'admin', authorize: checkRollback, apply: rollbackRoute },
  // Only the root key rotates itself, with or without Namespaces.
  'rotate-first-key': { scope: 'admin', authorize: checkedByRoute, apply: rotateFirstKeyRoute },
  'rotate-keyring': { scope: 'admin', authorize: operatorsOnly, apply: rotateKeyringRoute },
  'seal-key': { scope: 'admin', authorize: operatorsOnly, apply: sealKeyRoute },
  'steer-app': { scope: 'admin', authorize: checkNode, apply: steerAppRoute },
  'test-alerts': { scope: 'admin', authorize: operatorsOnly, apply: testAlertsRoute },
  thaw: { scope: 'admin', authorize: checkEveryGroup, apply: thawRoute, isControl: true },
  'undrain-node': { scope: 'admin', authorize: checkNode, apply: undrainNodeRoute },

  hello: { scope: 'node', apply: helloRoute },
  redeem: { scope: 'node', apply: redeemRoute },
  report: { scope: 'node', apply: reportRoute },

  absence: { scope: 'system', apply: absenceRoute },
  adopt: { scope: 'system', apply: adoptRoute },
  'advance-keyring': { scope: 'system', apply: advanceKeyringRoute },
  alert: { scope: 'system', apply: alertRoute },
  bootstrap: { scope: 'system', apply: bootstrapRoute },
  checkpoint: { scope: 'system', apply: checkpointRoute },
  claim: { scope: 'system', apply: claimRoute },
  effect: { scope: 'system', apply: effectRoute },
  forget: { scope: 'system', apply: forgetRoute },
  liveness: { scope: 'system', apply: livenessRoute },
  meet: { scope: 'system', apply: meetRoute },
  receiver: { scope: 'system', apply: receiverRoute },
  timer: { scope: 'system', apply: timerRoute },
} as const satisfies Readonly<Record<string, Command>>

export type CommandName = keyof typeof COMMANDS | 'declare'

export function coreCommands(hooks: readonly FoldHooks[]): Readonly<Record<CommandName, Command>> {
  const declare: Command = {
    scope: 'admin',
    authorize: (view, person, body, foldVersion) => checkDeclared(hooks, view, person, body, foldVersion),
    apply: declareCommand(hooks),
  }
  return { ...COMMANDS, declare }
}

/** A barrier only proves that this central still leads. */
function changesNothing(): undefined {
  return undefined
}
