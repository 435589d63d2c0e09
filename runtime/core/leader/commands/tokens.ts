import {
  identityAddress,
  nodeAddress,
  subscriptionAddress,
  tokenAddress,
} from '../../../../actors/vocabulary/addresses.ts'
import { type Address, hasKind } from '../../../../actors/vocabulary/address.ts'
import { SINCE } from '../../../../actors/vocabulary/fold-version.ts'
import { type Instruction, spawn, type Stamp, tell } from '../../../../actors/vocabulary/instruction.ts'
import { grantOf, type TokenContext } from '../../../../actors/token/chart.ts'
import { isGoverned } from '../../governance/access.ts'
import { namespacesOf } from '../../governance/namespaces.ts'
import { personOf, sameIdentityAs } from '../../governance/person.ts'
import { type ActorRecord, contextAt, contextOf, isDone, isIn } from '../../kernel/actor-record.ts'
import type { Audit, Route, Routed } from '../../kernel/input.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { groupNamed } from '../lookups.ts'
import { heldBy } from '../selection.ts'
import { remember, settledBefore } from './idempotency.ts'
import { recordOpenJoin } from './open-groups.ts'
import { notFound, refuse } from './refusals.ts'
import { bindLabels } from './selectors.ts'
import { whyTokenInvalid } from './token-validity.ts'

/** Tokens that may be in force at once. */
export const TOKENS_MAX = 10_000
/** The share of one person who is no operator, in a cluster with access control. */
export const TOKENS_PER_PERSON_MAX = 1_000
/**
 * Tokens that are used up or ran out, and are kept once there are `TOKENS_MAX` in all: the agent that came last with
 * one may have lost its answer and come again.
 */
export const TOKENS_SPENT_KEPT_MAX = 1_000

export const createTokenRoute: Route = (view, input, at, position) => {
  const token = input.body as unknown as Omit<TokenContext, 'redeemedBy' | 'createdAtMs' | 'by'>
  const { id, group, uses, expiresAtMs, secretDigest } = token
  const life = lifeOf(token)
  const audit: Audit = {
    action: 'token.create',
    resource: tokenAddress(id),
    detail: { ...grantOf(token), uses, expiresAtMs, ...life },
  }
  const settled = settledBefore(view, input, position)
  if (settled !== undefined) return settled
  if (group !== undefined && groupNamed(view, group) === undefined) return notFound('group', group, audit)
  const namespace = token.binds?.namespace
  if (namespace !== undefined && namespacesOf(view, namespace)[0]?.path !== namespace)
    return notFound('namespace', namespace, audit)
  if (position.foldVersion >= SINCE.limitsPerPerson && hasTooManyTokens(view, input.by, at)) {
    const message = `the limit of ${TOKENS_PER_PERSON_MAX} active tokens per user is reached: revoke some`
    const details = { bound: 'TOKENS_PER_PERSON_MAX', max: TOKENS_PER_PERSON_MAX }
    return refuse('KONOR_ENGINE_QUEUE_FULL', message, details, audit)
  }
  const alive = view.count('token') - view.ended('token').length
  const spent =
    alive < TOKENS_MAX || position.foldVersion < SINCE.spentTokensMakeRoom ? [] : spentTokens(view, at)
  if (alive - spent.length >= TOKENS_MAX) {
    const message = `the limit of ${TOKENS_MAX} active tokens is reached: revoke some`
    return refuse('KONOR_ENGINE_QUEUE_FULL', message, { bound: 'TOKENS_MAX', max: TOKENS_MAX }, audit)
  }
  return {
    audit,
    reply: { token: id },
    instructions: [
      ...spent.slice(0, -TOKENS_SPENT_KEPT_MAX).map(address => ({ do: 'stop', address }) as const),
      ...remember(view, input, position, { token: id }),
      spawn(tokenAddress(id), {
        id,
        ...grantOf(token),
        secretDigest,
        uses,
        expiresAtMs,
        by: input.by,
        ...life,
        ...(position.foldVersion >= SINCE.groupIdentity && basisOf(view, input.by, at)),
      }),
    ],
  }
}

function basisOf(view: StateView, by: string, at: Stamp): Pick<TokenContext, 'createdSeq' | 'keySerial'> {
  const address = by as Address
  const key = hasKind(address, 'key') ? contextAt(view, address) : undefined
  return { createdSeq: at.seq, ...(key && { keySerial: key.serial }) }
}

function hasTooManyTokens(view: StateView, by: string, at: Stamp): boolean {
  if (view.count('token') < TOKENS_PER_PERSON_MAX || !isGoverned(view) || personOf(view, by).isOperator)
    return false
  const isTheirs = sameIdentityAs(view, by)
  const own = view
    .list('token')
    .filter(one => !isDone(one) && !isSpent(one, at) && isTheirs(contextOf(one).by))
  return own.length >= TOKENS_PER_PERSON_MAX
}

function isSpent(record: ActorRecord<'token'>, at: Stamp): boolean {
  const { ephemeral, expiresAtMs } = contextOf(record)
  return (isIn(record, 'exhausted') && ephemeral !== true) || expiresAtMs < at.wallMs
}

/** Nothing for an ordinary token, whose records stay as they always were. */
function lifeOf({ ephemeral }: Pick<TokenContext, 'ephemeral'>): Pick<TokenContext, 'ephemeral'> {
  return ephemeral === true ? { ephemeral } : {}
}

/** Tokens that let nobody new in any more, those that were used last at the end. */
function spentTokens(view: StateView, at: Stamp): readonly Address[] {
  return view
    .list('token')
    .filter(record => !isDone(record) && isSpent(record, at))
    .sort((a, b) => a.changedSeq - b.changedSeq)
    .map(({ address }) => address)
}

export const revokeTokenRoute: Route = (view, input) => {
  const { id } = input.body as { id: string }
  const audit: Audit = { action: 'token.revoke', resource: tokenAddress(id), detail: {} }
  if (view.get(tokenAddress(id)) === undefined) return notFound('token', id, audit)
  return { audit, instructions: [tell(tokenAddress(id), { type: 'REVOKE', expectsReply: true })] }
}

const UNKNOWN =
  'central does not know the token: it was altered, expired long ago, or is newer than the restored backup'

interface RedeemBody {
  readonly token: string
  readonly secretDigest: string
  readonly key: string
  readonly name: string
}

/**
 * Redeems a token for a key: a new node, or a further group or labels for the node of that key. Idempotent per
 * (token, key): the same key again gets the same answer, also when no use is left.
 */
export const redeemRoute: Route = (view, input, at, { foldVersion }) => {
  const body = input.body as unknown as RedeemBody
  const audit: Audit = {
    action: 'token.redeem',
    resource: tokenAddress(body.token),
    detail: { node: body.name },
  }
  const record = view.get(tokenAddress(body.token))
  const token = record === undefined ? undefined : contextOf(record)
  // One refusal for an unknown id and a wrong secret: only the holder of a token learns what became of it.
  if (record === undefined || token === undefined || token.secretDigest !== body.secretDigest)
    return refused('unknown', UNKNOWN, audit)
  if (isIn(record, 'revoked')) return refused('revoked', 'the token was revoked', audit)
  if (!token.redeemedBy.includes(body.key)) {
    const nodes = token.uses === 1 ? 'one node' : `${token.uses} nodes`
    if (isIn(record, 'exhausted'))
      return refused('exhausted', `the token is used up: ${nodes} already joined with it`, audit)
    if (at.wallMs > token.expiresAtMs)
      return refused('expired', `the token expired at ${new Date(token.expiresAtMs).toISOString()}`, audit)
  }
  const invalid = whyTokenInvalid(view, token, at.wallMs, foldVersion)
  if (invalid !== undefined) return refused('invalid', `the token is no longer valid: ${invalid}`, audit)
  const known = view.get(identityAddress(body.key))
  const node = known === undefined ? body.name : contextOf(known).node
  const existing = view.get(nodeAddress(node))
  const lives = existing !== undefined && !isDone(existing)
  if (known === undefined && lives) {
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
      ...(lives ? [] : [spawn(nodeAddress(node), { name: node, key: body.key, ...lifeOf(token) })]),
      tell(tokenAddress(body.token), { type: 'REDEEM', key: body.key }),
      ...(group === undefined ? [] : addGroup(view, group, node)),
      ...(group === undefined ? [] : recordOpenJoin(view, { node, group, by: token.by }, foldVersion)),
      ...binding,
    ],
  }
}

function addGroup(view: StateView, group: string, node: string): Instruction[] {
  const held = heldBy(view, group, node)
  // It may have been in a group of this name that was deleted since: then it joins anew.
  if (held === undefined) return [tell(nodeAddress(node), { type: 'JOIN_GROUP', group })]
  return held === 'labels' ? [tell(subscriptionAddress(group, node), { type: 'REDEEMED' })] : []
}

function refused(
  reason: 'unknown' | 'revoked' | 'exhausted' | 'expired' | 'invalid',
  message: string,
  audit: Audit,
): Routed {
  return refuse('KONOR_ENGINE_TOKEN_REFUSED', `${message}. Ask an admin for a new one`, { reason }, audit)
}
