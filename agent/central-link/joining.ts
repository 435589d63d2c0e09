// Joining a cluster: tokens, central's addresses, the node name, and why a group is not served yet.

import { isKonorError, KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Token } from '../../actors/domain/token.ts'
import type { Logger } from '../../runtime/lib/ports/logger.ts'
import type { BundleKey, HeldToken, NodeState } from '../store/node-state.ts'

/** Maximum number of tokens that an agent stores. */
export const TOKENS_MAX = 1_024

/**
 * Adds tokens to the state as pending. The first redeemed token fixes the cluster, and each newer token updates
 * central's address. A token that was already redeemed stays so, and a rejected one is retried. At the limit, tokens
 * of groups that the node has left are evicted. Throws `KONOR_AGENT_OTHER_CLUSTER` for a token of another cluster, and
 * `KONOR_AGENT_TOO_MANY_GROUPS` if none can be evicted.
 */
export function withTokens(state: NodeState, tokens: readonly Token[]): NodeState {
  const [first] = tokens
  return tokens.reduce(withToken, first === undefined ? state : withoutUnconfirmedCluster(state, first))
}

/** Marks these tokens as pending again, after central has removed the node. */
export function withTokensPending(state: NodeState, tokens: readonly Token[]): NodeState {
  const others = state.tokens.filter(held => !tokens.some(({ id }) => id === held.id))
  return tokens.reduce(withToken, { ...state, tokens: others })
}

/** A token that never admitted the node does not bind the data directory to its cluster. */
function withoutUnconfirmedCluster(state: NodeState, token: Token): NodeState {
  const hasJoined = state.epoch > 0 || state.tokens.some(one => one.state === 'redeemed')
  if (hasJoined || state.cluster === null || isSameCluster(state.cluster, token)) return state
  return { ...state, cluster: null, tokens: [], bundleKeys: [] }
}

/** Throws `KONOR_AGENT_NOT_JOINED` unless the node has joined or has a token to try. */
export function mustHaveToken({ cluster, tokens }: NodeState): void {
  if (cluster !== null && tokens.some(token => token.state !== 'refused')) return
  const last = tokens.at(-1)
  const message =
    last === undefined
      ? 'this agent has no join token: start it with --token'
      : `this agent has no valid token left. Central rejected token ${last.id}: ${last.refusal ?? 'create a new one'}`
  throw new KonorError('KONOR_AGENT_NOT_JOINED', message)
}

function withToken(state: NodeState, token: Token): NodeState {
  const { id, group, secret, address, key } = token
  if (state.cluster !== null && !isSameCluster(state.cluster, token))
    throw new KonorError(
      'KONOR_AGENT_OTHER_CLUSTER',
      `token ${id} is for cluster ${token.cluster}, but this data directory belongs to cluster ${state.cluster.id}`,
    )
  const held: HeldToken = { id, ...(group !== undefined && { group }), secret, state: 'pending' }
  const before = state.tokens.find(one => one.id === id)
  const others = withFreeSlot(
    state,
    state.tokens.filter(one => one.id !== id),
  )
  const tokens = before?.state === 'redeemed' ? state.tokens : [...others, held]
  return {
    ...state,
    // If the token has a different address, the addresses that central announced are outdated.
    cluster: {
      ...(state.cluster?.address === address ? state.cluster : {}),
      id: token.cluster,
      address,
      key,
    },
    tokens,
    // A service unit passes its token at every start, and central may have sent a newer key since.
    bundleKeys: before?.state === 'redeemed' ? state.bundleKeys : withBundleKey(state, token),
  }
}

/**
 * Evicts a token only at the limit. Otherwise, passing the token of a departed group at the next start would rejoin
 * that group.
 */
function withFreeSlot({ groups }: NodeState, tokens: readonly HeldToken[]): readonly HeldToken[] {
  if (tokens.length < TOKENS_MAX) return tokens
  const left = new Set(groups.filter(({ member }) => !member).map(({ group }) => group))
  const oldest = tokens.findIndex(
    ({ state, group }) =>
      state === 'refused' || (state === 'redeemed' && group !== undefined && left.has(group)),
  )
  if (oldest >= 0) return tokens.toSpliced(oldest, 1)
  throw new KonorError(
    'KONOR_AGENT_TOO_MANY_GROUPS',
    `this agent already has the maximum of ${TOKENS_MAX} tokens`,
  )
}

/** Stores the group key from a token. The next welcome determines the node's actual groups and keys. */
function withBundleKey({ bundleKeys }: NodeState, { group, bundleKey: key }: Token): readonly BundleKey[] {
  if (key === undefined || group === undefined) return bundleKeys
  return [...bundleKeys.filter(one => one.group !== group), { group, key }]
}

function isSameCluster(cluster: NonNullable<NodeState['cluster']>, token: Token): boolean {
  return cluster.id === token.cluster && Buffer.compare(cluster.key, token.key) === 0
}

/** Records the outcome of a redemption and erases the token's secret. */
export function withTokenSettled(
  state: NodeState,
  id: string,
  outcome: 'redeemed' | 'refused',
  refusal?: string,
): NodeState {
  const why = refusal === undefined ? {} : { refusal }
  const tokens = state.tokens.map(token =>
    token.id === id ? { ...token, secret: null, state: outcome, ...why } : token,
  )
  return { ...state, tokens }
}

/**
 * Stores the addresses that central announced, for new centrals or an upcoming move. Also retains the current address
 * `linkedAt`, which may be in no token.
 */
export function withCentrals(state: NodeState, announced: readonly string[], linkedAt: string): NodeState {
  if (state.cluster === null) return state
  const isKnown = [...state.cluster.address.split(','), ...announced].includes(linkedAt)
  const centrals = isKnown ? announced : [...announced, linkedAt]
  return { ...state, cluster: { ...state.cluster, centrals } }
}

/**
 * Returns central's addresses, separated by commas. Includes those from the token, because they worked once and
 * announced ones may be unreachable from this node. The pinned key authenticates central at any address.
 */
export function centralAddresses({ cluster }: NodeState): string {
  return [...new Set([...(cluster?.address ?? '').split(','), ...(cluster?.centrals ?? [])])].join(',')
}

/**
 * Logs that a joined node ignores a different `--name`. The agent keeps running, because its processes depend on it.
 */
export function logIgnoredName(logger: Logger, chosen: string | undefined, name: string): void {
  if (chosen === undefined || chosen === name) return
  logger.error(
    { code: 'KONOR_AGENT_BAD_NAME', node: name, wish: chosen },
    `ignoring --name ${chosen}: this node joined as ${name} and keeps that name. Start the agent without ` +
      `--name, or run "konor node remove ${name}" and start it with --name ${chosen} and a new token`,
  )
}

/**
 * Explains to a local process why a group with a token is not served. Returns `undefined` if the node is not waiting
 * to join. `linkError` is the reason of the last link failure, while the link is down.
 */
export function whyUnserved(
  state: NodeState,
  { group, isMember }: { readonly group: string; readonly isMember: boolean },
  linkError: Error | undefined,
): string | undefined {
  // A token without a group can match any group through its labels.
  const tokens = state.tokens.filter(token => (token.group ?? group) === group)
  // The first welcome raises the epoch.
  const isNew = state.epoch === 0
  if (isMember && !isNew) return undefined
  if (tokens.some(token => token.state === 'pending' || (isNew && token.state === 'redeemed'))) {
    const waits = isNew
      ? 'the agent has not connected to central yet'
      : 'central has not accepted the token yet'
    const why = linkError?.message ?? 'no response so far'
    return `${waits}: ${why}. The agent is retrying`
  }
  const newest = tokens.at(-1)
  if (newest?.state !== 'refused') return undefined
  return `central rejected token ${newest.id}: ${newest.refusal ?? 'create a new one'}`
}

/**
 * Translates a key mismatch on the link into what it means for the operator: this central belongs to another cluster.
 */
export function explainLinkError(reason: Error | undefined, { cluster }: NodeState): Error | undefined {
  if (cluster === null || !isKonorError(reason, 'KONOR_LINK_WRONG_PEER')) return reason
  const message =
    `the token is for cluster ${cluster.id}, but the central at ${cluster.address} has a different key. That central belongs to another ` +
    'cluster or was reinitialized. Create a new token on it'
  return new KonorError(reason.code, message, { cause: reason })
}
