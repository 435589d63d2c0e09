// How a node comes into its cluster: its tokens, the addresses of central, its name, and why a group is not served yet.

import { isKonorError, KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { Token } from '../../actors/vocabulary/token.ts'
import type { Logger } from '../../runtime/lib/ports/logger.ts'
import type { BundleKey, HeldToken, NodeState } from '../store/node-state.ts'

/** Tokens that one agent keeps. */
export const TOKENS_MAX = 1_024

/**
 * The state with new tokens in it, to be redeemed. The first token that is redeemed settles the cluster; each newer
 * one brings the address where central is now. A redeemed token that is given again is fine; a refused one is tried
 * again.
 * Past the bound those of groups that the node has left make room. Throws `KONOR_AGENT_OTHER_CLUSTER` for a token of
 * another cluster, `KONOR_AGENT_TOO_MANY_GROUPS` when there is no room for one.
 */
export function withTokens(state: NodeState, tokens: readonly Token[]): NodeState {
  const [first] = tokens
  return tokens.reduce(withToken, first === undefined ? state : withoutFalseStart(state, first))
}

/** The state of a node that central has forgotten: these tokens are to be redeemed once more. */
export function withTokensAgain(state: NodeState, tokens: readonly Token[]): NodeState {
  const others = state.tokens.filter(held => !tokens.some(({ id }) => id === held.id))
  return tokens.reduce(withToken, { ...state, tokens: others })
}

/** A token that never let the node in does not tie its data directory to that cluster. */
function withoutFalseStart(state: NodeState, token: Token): NodeState {
  const hasJoined = state.epoch > 0 || state.tokens.some(one => one.state === 'redeemed')
  if (hasJoined || state.cluster === null || isSameCluster(state.cluster, token)) return state
  return { ...state, cluster: null, tokens: [], bundleKeys: [] }
}

/** Throws `KONOR_AGENT_NOT_JOINED` unless the node has joined, or has a token to try. */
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
  const others = withRoom(
    state,
    state.tokens.filter(one => one.id !== id),
  )
  const tokens = before?.state === 'redeemed' ? state.tokens : [...others, held]
  return {
    ...state,
    // What central said of others beside it is out of date when the token names another place.
    cluster: {
      ...(state.cluster?.address === address ? state.cluster : {}),
      id: token.cluster,
      address,
      key,
    },
    tokens,
    // A unit gives its token at each start, and central may have told a newer key since.
    bundleKeys: before?.state === 'redeemed' ? state.bundleKeys : withBundleKey(state, token),
  }
}

/**
 * A token of a group that was left is kept while there is room: given again at each start, it would have the node join
 * once more.
 */
function withRoom({ groups }: NodeState, tokens: readonly HeldToken[]): readonly HeldToken[] {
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

/** The key of its group that a token brings; the next welcome says which groups, and so which keys, the node has. */
function withBundleKey({ bundleKeys }: NodeState, { group, bundleKey: key }: Token): readonly BundleKey[] {
  if (key === undefined || group === undefined) return bundleKeys
  return [...bundleKeys.filter(one => one.group !== group), { group, key }]
}

function isSameCluster(cluster: NonNullable<NodeState['cluster']>, token: Token): boolean {
  return cluster.id === token.cluster && Buffer.compare(cluster.key, token.key) === 0
}

/** The state once central said what became of a token; the secret has done its work and is forgotten. */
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
 * The state with the addresses that central announced: of centrals that are new, or where it is about to move. Until
 * then it is where it was found (`linkedAt`), which may be in no token.
 */
export function withCentrals(state: NodeState, announced: readonly string[], linkedAt: string): NodeState {
  if (state.cluster === null) return state
  const isKnown = [...state.cluster.address.split(','), ...announced].includes(linkedAt)
  const centrals = isKnown ? announced : [...announced, linkedAt]
  return { ...state, cluster: { ...state.cluster, centrals } }
}

/**
 * Where to look for central, with commas between. What the token says stays among them: it was good once, and central
 * may be told of addresses that do not lead there from here. Its pinned key identifies it, wherever it is found.
 */
export function centralAddresses({ cluster }: NodeState): string {
  return [...new Set([...(cluster?.address ?? '').split(','), ...(cluster?.centrals ?? [])])].join(',')
}

/** Another `--name` for a node that has joined is refused. That does not end the agent: its programs depend on it. */
export function tellRefusedName(logger: Logger, chosen: string | undefined, name: string): void {
  if (chosen === undefined || chosen === name) return
  logger.error(
    { code: 'KONOR_AGENT_BAD_NAME', node: name, wish: chosen },
    `ignoring --name ${chosen}: this node joined as ${name} and keeps that name. Start the agent without ` +
      `--name, or run "konor node remove ${name}" and start it with --name ${chosen} and a new token`,
  )
}

/**
 * Why a group that the agent has a token for is not served, in words for a local program; undefined when joining is not
 * what it waits for. `trouble` is why the last link to central failed, while there is none that works.
 */
export function whyUnserved(
  state: NodeState,
  { group, isMember }: { readonly group: string; readonly isMember: boolean },
  trouble: Error | undefined,
): string | undefined {
  // Any group may take a node by the labels of its token.
  const tokens = state.tokens.filter(token => (token.group ?? group) === group)
  // The first welcome raises the epoch.
  const isNew = state.epoch === 0
  if (isMember && !isNew) return undefined
  if (tokens.some(token => token.state === 'pending' || (isNew && token.state === 'redeemed'))) {
    const waits = isNew
      ? 'the agent has not connected to central yet'
      : 'central has not accepted the token yet'
    const why = trouble?.message ?? 'no response so far'
    return `${waits}: ${why}. The agent is retrying`
  }
  const newest = tokens.at(-1)
  if (newest?.state !== 'refused') return undefined
  return `central rejected token ${newest.id}: ${newest.refusal ?? 'create a new one'}`
}

/** A link knows only that the key is wrong. To the operator that means: this central is of another cluster. */
export function inWordsOfJoining(reason: Error | undefined, { cluster }: NodeState): Error | undefined {
  if (cluster === null || !isKonorError(reason, 'KONOR_LINK_WRONG_PEER')) return reason
  const message =
    `the token is for cluster ${cluster.id}, but the central at ${cluster.address} has a different key. That central belongs to another ` +
    'cluster or was reinitialized. Create a new token on it'
  return new KonorError(reason.code, message, { cause: reason })
}
