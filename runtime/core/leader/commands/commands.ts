// Every input that the state machine accepts. A command that users can send does not compile without an access rule.

import { brokenRoutesCommand } from './broken-routes.ts'
import { recordVerdictCommand } from './record-verdict.ts'
import { requestVerdictCommand } from './request-verdict.ts'
import { checkDeclared } from './declare-rights.ts'
import { checkPolicyDeletion } from './owner-rights.ts'
import { checkRollback } from './group-rights.ts'
import { checkedByHandler, operatorsOnly } from './role-checks.ts'
import {
  checkCancel,
  checkEveryGroup,
  checkGroupDeletion,
  checkNamedGroup,
  checkNewToken,
  checkNode,
  checkReveal,
  checkTokenRevocation,
} from './control-rights.ts'
import { absenceCommand } from './absence.ts'
import { adoptCommand } from './adopt.ts'
import { alertCommand, receiverCommand, testAlertsCommand } from './alerts.ts'
import { revealCommand, sealKeyCommand, controlAppCommand } from './audit-only.ts'
import {
  announceCommand,
  barrierCommand,
  bootstrapCommand,
  checkpointCommand,
  claimCommand,
  effectCommand,
  freezeCommand,
  handOverCommand,
  thawCommand,
  endTakeoverFreezeCommand,
  timerCommand,
} from './cluster.ts'
import { deleteGroupCommand, deletePolicyCommand } from './deletions.ts'
import { forgetCommand } from './ephemeral.ts'
import { advanceKeyringCommand, rotateKeyringCommand } from './keyring.ts'
import { createKeyCommand, revokeKeyCommand, rotateRootKeyCommand } from './keys.ts'
import {
  drainNodeCommand,
  helloCommand,
  linkFaultsCommand,
  livenessCommand,
  removeNodeCommand,
  reportCommand,
  forgetProcessCommand,
  undrainNodeCommand,
} from './nodes.ts'
import { allowUserCommand, recordUserCommand, revokeUserCommand } from './users.ts'
import { tokenRefusedCommand } from './refused-tokens.ts'
import { requestCommand } from './requests.ts'
import { cancelCommand, controlCommand, rollbackCommand } from './rollout.ts'
import { createTokenCommand, redeemCommand, revokeTokenCommand } from './tokens.ts'
import { forgetLostCommand, settleVacanciesCommand } from './vacancies.ts'
import { declareCommand } from './declare.ts'
import type { FoldHooks, Command, BodiesOf } from './command.ts'
import { skipWaitCommand } from './waits.ts'
import type { DeclareBody } from './declare-body.ts'
import type { Idempotency } from './idempotency.ts'

const COMMANDS = {
  announce: { scope: 'admin', authorize: operatorsOnly, apply: announceCommand },
  'allow-person': { scope: 'admin', authorize: operatorsOnly, apply: allowUserCommand },
  barrier: { scope: 'admin', authorize: changesNothing, apply: barrierCommand },
  cancel: { scope: 'admin', authorize: checkCancel, apply: cancelCommand, isControl: true },
  control: { scope: 'admin', authorize: checkNamedGroup, apply: controlCommand, isControl: true },
  'create-key': { scope: 'admin', authorize: operatorsOnly, apply: createKeyCommand },
  'create-token': { scope: 'admin', authorize: checkNewToken, apply: createTokenCommand },
  'delete-group': { scope: 'admin', authorize: checkGroupDeletion, apply: deleteGroupCommand },
  'delete-policy': { scope: 'admin', authorize: checkPolicyDeletion, apply: deletePolicyCommand },
  'drain-node': { scope: 'admin', authorize: checkNode, apply: drainNodeCommand },
  'forget-lost': { scope: 'admin', authorize: checkNamedGroup, apply: forgetLostCommand },
  'forget-process': { scope: 'admin', authorize: checkNode, apply: forgetProcessCommand },
  freeze: { scope: 'admin', authorize: checkEveryGroup, apply: freezeCommand, isControl: true },
  'hand-over': { scope: 'admin', authorize: operatorsOnly, apply: handOverCommand },
  // `whyStepRefused` authorizes this command. A denial is audited under the change request.
  propose: { scope: 'admin', authorize: checkedByHandler, apply: requestCommand },
  'remove-node': { scope: 'admin', authorize: checkNode, apply: removeNodeCommand },
  reveal: { scope: 'admin', authorize: checkReveal, apply: revealCommand },
  'revoke-key': { scope: 'admin', authorize: operatorsOnly, apply: revokeKeyCommand },
  'revoke-person': { scope: 'admin', authorize: operatorsOnly, apply: revokeUserCommand },
  'revoke-token': { scope: 'admin', authorize: checkTokenRevocation, apply: revokeTokenCommand },
  rollback: { scope: 'admin', authorize: checkRollback, apply: rollbackCommand },
  // Only the root key can rotate the root key, with or without Namespaces.
  'rotate-first-key': { scope: 'admin', authorize: checkedByHandler, apply: rotateRootKeyCommand },
  'rotate-keyring': { scope: 'admin', authorize: operatorsOnly, apply: rotateKeyringCommand },
  'seal-key': { scope: 'admin', authorize: operatorsOnly, apply: sealKeyCommand },
  'skip-wait': { scope: 'admin', authorize: checkNamedGroup, apply: skipWaitCommand, isControl: true },
  'steer-app': { scope: 'admin', authorize: checkNode, apply: controlAppCommand },
  'test-alerts': { scope: 'admin', authorize: operatorsOnly, apply: testAlertsCommand },
  thaw: { scope: 'admin', authorize: checkEveryGroup, apply: thawCommand, isControl: true },
  'end-takeover-freeze': { scope: 'system', apply: endTakeoverFreezeCommand },
  'undrain-node': { scope: 'admin', authorize: checkNode, apply: undrainNodeCommand },

  hello: { scope: 'node', apply: helloCommand },
  redeem: { scope: 'node', apply: redeemCommand },
  report: { scope: 'node', apply: reportCommand },

  absence: { scope: 'system', apply: absenceCommand },
  adopt: { scope: 'system', apply: adoptCommand },
  'advance-keyring': { scope: 'system', apply: advanceKeyringCommand },
  alert: { scope: 'system', apply: alertCommand },
  bootstrap: { scope: 'system', apply: bootstrapCommand },
  checkpoint: { scope: 'system', apply: checkpointCommand },
  claim: { scope: 'system', apply: claimCommand },
  effect: { scope: 'system', apply: effectCommand },
  forget: { scope: 'system', apply: forgetCommand },
  'link-faults': { scope: 'system', apply: linkFaultsCommand },
  liveness: { scope: 'system', apply: livenessCommand },
  meet: { scope: 'system', apply: recordUserCommand },
  receiver: { scope: 'system', apply: receiverCommand },
  'broken-routes': { scope: 'system', apply: brokenRoutesCommand },
  'record-verdict': { scope: 'system', apply: recordVerdictCommand },
  'request-verdict': { scope: 'system', apply: requestVerdictCommand },
  'token-refused': { scope: 'system', apply: tokenRefusedCommand },
  'settle-vacancies': { scope: 'system', apply: settleVacanciesCommand },
  timer: { scope: 'system', apply: timerCommand },
} as const satisfies Readonly<Record<string, Command>>

/** The body of each command. A module adds its commands with `declare module`. */
export interface CommandBodies extends BodiesOf<typeof COMMANDS> {
  readonly declare: DeclareBody
}

export type CommandName = keyof CommandBodies

export type CommandBody<Name extends CommandName> = CommandBodies[Name] & {
  readonly idempotency?: Idempotency | null
}

export function coreCommands(hooks: readonly FoldHooks[]) {
  const declare = {
    scope: 'admin',
    authorize: (view, person, body, foldVersion) => checkDeclared(hooks, view, person, body, foldVersion),
    apply: declareCommand(hooks),
  } satisfies Command
  return { ...COMMANDS, declare }
}

/** A barrier only proves that this central is still the leader. */
function changesNothing(): undefined {
  return undefined
}
