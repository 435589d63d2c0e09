import { isKonorError, KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { NodeState } from '../store/node-state.ts'

/**
 * Why a group that the agent has a token for is not served, in words for a local program; undefined when joining is not
 * what it waits for. `trouble` is why the last link to central failed, while there is none that works.
 */
export function whyUnserved(
  state: NodeState,
  { group, isMember }: { readonly group: string; readonly isMember: boolean },
  trouble: Error | undefined,
): string | undefined {
  const tokens = state.tokens.filter(token => token.group === group)
  // The first welcome raises the epoch.
  const isNew = state.epoch === 0
  if (isMember && !isNew) return undefined
  if (tokens.some(token => token.state === 'pending' || (isNew && token.state === 'redeemed'))) {
    const waits = isNew ? 'central has not welcomed this agent yet' : 'central has not taken its token yet'
    const why = trouble?.message ?? 'no answer has come so far'
    return `${waits}: ${why}. The agent goes on trying`
  }
  const newest = tokens.at(-1)
  if (newest?.state !== 'refused') return undefined
  return `central refused token ${newest.id}: ${newest.refusal ?? 'create a new one'}`
}

/** A link knows only that the key is wrong. To the operator that means: this central is of another cluster. */
export function inWordsOfJoining(reason: Error | undefined, { cluster }: NodeState): Error | undefined {
  if (cluster === null || !isKonorError(reason, 'KONOR_LINK_WRONG_PEER')) return reason
  const message =
    `the token is of cluster ${cluster.id}, and what answers at ${cluster.address} has not its key: it is of another ` +
    'cluster, or was set up anew since, and needs a token of its own'
  return new KonorError(reason.code, message, { cause: reason })
}
