// A refused node leaves no actor behind, so its groups store the last refusal. The alerts read it from there.

import { groupAddress, tokenAddress } from '../../../../actors/domain/addresses.ts'
import { type Instruction, send } from '../../../../actors/domain/instruction.ts'
import type { GroupContext, RefusedToken } from '../../../../actors/group/context.ts'
import type { TokenContext } from '../../../../actors/token/statechart.ts'
import { contextAt } from '../../kernel/actor-record.ts'
import type { CommandHandler } from '../../kernel/input.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { groupsSelecting } from '../selection.ts'
import { groupNamed } from '../state-queries.ts'
import { hasItsGroup } from './token-validity.ts'

/** A crash loop of any size changes a group at most this often. */
const REFUSAL_INTERVAL_MS = 60_000

export type TokenRefusedBody = Pick<RefusedToken, 'token' | 'reason'>

/** Stores a refusal in the token's groups. Central submits it only if the node had the token's secret. */
export const tokenRefusedCommand: CommandHandler<TokenRefusedBody> = (view, { body }, { wallMs }) => ({
  reply: null,
  instructions: groupsToNotify(view, body.token, wallMs).map(({ name }) =>
    record(name, { token: body.token, reason: body.reason, atMs: wallMs }),
  ),
})

/** Returns the groups that must store a refusal of this token. The others have a recent one. */
export function groupsToNotify(view: StateView, id: string, wallMs: number): readonly GroupContext[] {
  const token = contextAt(view, tokenAddress(id))
  return (token === undefined ? [] : groupsOfToken(view, token)).filter(
    ({ refusedToken: last }) =>
      last === undefined || last.acceptedAtMs !== undefined || wallMs - last.atMs >= REFUSAL_INTERVAL_MS,
  )
}

/** Records that nodes can join the token's groups again. */
export function recordAcceptance(
  view: StateView,
  token: TokenContext,
  wallMs: number,
): readonly Instruction[] {
  return groupsOfToken(view, token).flatMap(({ name, refusedToken: last }) =>
    last === undefined || last.acceptedAtMs !== undefined
      ? []
      : record(name, { ...last, acceptedAtMs: wallMs }),
  )
}

/** Returns the token's own group, and the groups that select its labels. */
function groupsOfToken(view: StateView, token: TokenContext): readonly GroupContext[] {
  const own = token.group !== undefined && hasItsGroup(view, token) ? [token.group] : []
  const names = new Set([...own, ...groupsSelecting(view, token.binds)])
  return [...names].flatMap(name => groupNamed(view, name) ?? [])
}

function record(group: string, refusedToken: RefusedToken): Instruction {
  return send(groupAddress(group), { type: 'RECORD_REFUSED_TOKEN', refusedToken })
}
