import {
  identityAddress,
  nodeAddress,
  subscriptionAddress,
  tokenAddress,
} from '../../../../actors/domain/addresses.ts'
import { type Address, hasKind } from '../../../../actors/domain/address.ts'
import { SINCE } from '../../../../actors/domain/fold-version.ts'
import { type Instruction, spawn, type Stamp, send } from '../../../../actors/domain/instruction.ts'
import type { RefusedToken } from '../../../../actors/group/context.ts'
import { grantOf, type TokenContext } from '../../../../actors/token/statechart.ts'
import { namespacesOf } from '../../governance/namespaces.ts'
import { needsRoles, userOf, sameIdentityAs } from '../../governance/user.ts'
import { type ActorRecord, contextAt, contextOf, isDone, isInState } from '../../kernel/actor-record.ts'
import type { Audit, CommandHandler, CommandResult } from '../../kernel/input.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { groupNamed } from '../state-queries.ts'
import { joinedVia } from '../selection.ts'
import { storeReceipt, idempotent } from './idempotency.ts'
import { recordOpenJoin } from './open-groups.ts'
import { notFound, refuse } from './refusals.ts'
import { recordAcceptance } from './refused-tokens.ts'
import { bindLabels } from './selectors.ts'
import { whyTokenInvalid } from './token-validity.ts'
import { ephemeralField } from '../../../../actors/domain/token.ts'

/** Maximum number of active tokens. */
export const TOKENS_MAX = 10_000
/** The limit per user, except operators, in a cluster with access control. */
export const TOKENS_PER_PERSON_MAX = 1_000
/**
 * Number of used-up or expired tokens to retain once the total reaches `TOKENS_MAX`. The last agent to redeem one may
 * have lost the response and may retry.
 */
const TOKENS_SPENT_KEPT_MAX = 1_000

export type CreateTokenBody = Omit<TokenContext, 'redeemedBy' | 'createdAtMs' | 'by'>

export const createTokenCommand: CommandHandler<CreateTokenBody> = idempotent((view, input, at, position) => {
  const token = input.body
  const { id, group, uses, expiresAtMs, secretDigest } = token
  const life = ephemeralField(token)
  const audit: Audit = {
    action: 'token.create',
    resource: tokenAddress(id),
    detail: { ...grantOf(token), uses, expiresAtMs, ...life },
  }
  if (group !== undefined && groupNamed(view, group) === undefined) return notFound('group', group, audit)
  const namespace = token.binds?.namespace
  if (namespace !== undefined && namespacesOf(view, namespace)[0]?.path !== namespace)
    return notFound('namespace', namespace, audit)
  if (position.foldVersion >= SINCE.limitsPerUser && hasTooManyTokens(view, input.by, at)) {
    const message = `the limit of ${TOKENS_PER_PERSON_MAX} active tokens per user is reached: revoke some`
    const details = { bound: 'TOKENS_PER_PERSON_MAX', max: TOKENS_PER_PERSON_MAX }
    return refuse('KONOR_ENGINE_QUEUE_FULL', message, details, audit)
  }
  const alive = view.count('token') - view.ended('token').length
  const spent =
    alive < TOKENS_MAX || position.foldVersion < SINCE.spentTokensEvicted ? [] : spentTokens(view, at)
  if (alive - spent.length >= TOKENS_MAX) {
    const message = `the limit of ${TOKENS_MAX} active tokens is reached: revoke some`
    return refuse('KONOR_ENGINE_QUEUE_FULL', message, { bound: 'TOKENS_MAX', max: TOKENS_MAX }, audit)
  }
  return {
    audit,
    reply: { token: id },
    instructions: [
      ...spent.slice(0, -TOKENS_SPENT_KEPT_MAX).map(address => ({ do: 'stop', address }) as const),
      ...storeReceipt(view, input, position, { token: id }),
      spawn(tokenAddress(id), {
        id,
        ...grantOf(token),
        secretDigest,
        uses,
        expiresAtMs,
        by: input.by,
        ...life,
        ...(position.foldVersion >= SINCE.groupIdentity && creationFields(view, input.by, at)),
      }),
    ],
  }
})

function creationFields(
  view: StateView,
  by: string,
  at: Stamp,
): Pick<TokenContext, 'createdSeq' | 'keySerial'> {
  const address = by as Address
  const key = hasKind(address, 'key') ? contextAt(view, address) : undefined
  return { createdSeq: at.seq, ...(key && { keySerial: key.serial }) }
}

/** Makes `to` the creator of the tokens of `from`. A token that has already ended must not return. */
export function passTokens(view: StateView, from: string, to: string, at: Stamp): readonly Instruction[] {
  const { keySerial } = creationFields(view, to, at)
  return view
    .list('token')
    .filter(record => !isDone(record) && contextOf(record).by === from)
    .filter(record => whyTokenInvalid(view, contextOf(record), at.wallMs) === undefined)
    .map(({ address }) => send(address, { type: 'PASS', by: to, ...(keySerial && { keySerial }) }))
}

function hasTooManyTokens(view: StateView, by: string, at: Stamp): boolean {
  if (view.count('token') < TOKENS_PER_PERSON_MAX || !needsRoles(view, userOf(view, by))) return false
  const isTheirs = sameIdentityAs(view, by)
  const own = view
    .list('token')
    .filter(one => !isDone(one) && !isSpent(one, at) && isTheirs(contextOf(one).by))
  return own.length >= TOKENS_PER_PERSON_MAX
}

function isSpent(record: ActorRecord<'token'>, at: Stamp): boolean {
  const { ephemeral, expiresAtMs } = contextOf(record)
  return (isInState(record, 'exhausted') && ephemeral !== true) || expiresAtMs < at.wallMs
}

/** Returns the tokens that can admit no new nodes, least recently used first. */
function spentTokens(view: StateView, at: Stamp): readonly Address[] {
  return view
    .list('token')
    .filter(record => !isDone(record) && isSpent(record, at))
    .sort((a, b) => a.changedSeq - b.changedSeq)
    .map(({ address }) => address)
}

export const revokeTokenCommand: CommandHandler<{ readonly id: string }> = (view, input) => {
  const { id } = input.body
  const audit: Audit = { action: 'token.revoke', resource: tokenAddress(id), detail: {} }
  if (view.get(tokenAddress(id)) === undefined) return notFound('token', id, audit)
  return { audit, instructions: [send(tokenAddress(id), { type: 'REVOKE', expectsReply: true })] }
}

const UNKNOWN =
  'central does not know the token: it was altered, expired long ago, or is newer than the restored backup'

export interface RedeemBody {
  readonly token: string
  readonly secretDigest: string
  readonly key: string
  readonly name: string
}

/**
 * Redeems a token for a node key. Creates a node, or adds a group or labels to the key's existing node. Idempotent per
 * (token, key), even when no uses are left.
 */
export const redeemCommand: CommandHandler<RedeemBody> = (view, input, at, { foldVersion }) => {
  const { body } = input
  const audit: Audit = {
    action: 'token.redeem',
    resource: tokenAddress(body.token),
    detail: { node: body.name },
  }
  const record = view.get(tokenAddress(body.token))
  const token = record === undefined ? undefined : contextOf(record)
  // An unknown ID and a wrong secret get the same error, so only a token's holder can learn its state.
  if (record === undefined || token === undefined || token.secretDigest !== body.secretDigest)
    return refused('unknown', UNKNOWN, audit)
  if (isInState(record, 'revoked')) return refused('revoked', 'the token was revoked', audit)
  if (!token.redeemedBy.includes(body.key)) {
    const nodes = token.uses === 1 ? 'one node' : `${token.uses} nodes`
    if (isInState(record, 'exhausted'))
      return refused('exhausted', `the token is used up: ${nodes} already joined with it`, audit)
    if (at.wallMs > token.expiresAtMs)
      return refused('expired', `the token expired at ${new Date(token.expiresAtMs).toISOString()}`, audit)
  }
  const invalid = whyTokenInvalid(view, token, at.wallMs, foldVersion)
  if (invalid !== undefined) return refused('invalid', `the token is no longer valid: ${invalid}`, audit)
  const known = view.get(identityAddress(body.key))
  const node = known === undefined ? body.name : contextOf(known).node
  const existing = view.get(nodeAddress(node))
  const isLive = existing !== undefined && !isDone(existing)
  if (known === undefined && isLive) {
    const message = `another node is named ${node}: start this agent with another name, or remove that node`
    return refuse('KONOR_ENGINE_NAME_TAKEN', message, { node }, audit)
  }
  const { group, binds } = token
  if (group !== undefined && groupNamed(view, group) === undefined) return notFound('group', group, audit)
  const binding = binds === undefined ? [] : bindLabels(view, node, binds, group)
  if ('code' in binding) return { refuse: binding, audit }
  return {
    audit: { ...audit, detail: { node, ...grantOf(token) } },
    reply: { node, ...(group !== undefined && { group }) },
    instructions: [
      ...(known === undefined ? [spawn(identityAddress(body.key), { key: body.key, node })] : []),
      ...(isLive ? [] : [spawn(nodeAddress(node), { name: node, key: body.key, ...ephemeralField(token) })]),
      send(tokenAddress(body.token), { type: 'REDEEM', key: body.key }),
      ...(group === undefined ? [] : addGroup(view, group, node)),
      ...(group === undefined ? [] : recordOpenJoin(view, { node, group, by: token.by }, foldVersion)),
      ...binding,
      ...recordAcceptance(view, token, at.wallMs),
    ],
  }
}

function addGroup(view: StateView, group: string, node: string): Instruction[] {
  const held = joinedVia(view, group, node)
  // The node may have been in a deleted group with this name. In that case it joins again.
  if (held === undefined) return [send(nodeAddress(node), { type: 'JOIN_GROUP', group })]
  return held === 'labels' ? [send(subscriptionAddress(group, node), { type: 'REDEEMED' })] : []
}

function refused(reason: 'unknown' | RefusedToken['reason'], message: string, audit: Audit): CommandResult {
  return refuse('KONOR_ENGINE_TOKEN_REFUSED', `${message}. Ask an admin for a new one`, { reason }, audit)
}
