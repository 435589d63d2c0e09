import { contextOf, isDone } from '../../../core/kernel/actor-record.ts'
import type { ActorIndex, StateView } from '../../../core/kernel/kernel-state.ts'
import { isoTime } from '../../../lib/text/iso-time.ts'
import { endingTokens } from '../../../monitoring/health/expiring-tokens.ts'
import type { Verdict } from './group-facts.ts'

/** No group has an empty name. */
const NO_GROUP = ''

const BY_GROUP: ActorIndex<'token'> = {
  kind: 'token',
  keysOf: record => new Set(isDone(record) ? [] : [contextOf(record).group ?? NO_GROUP]),
}

/** Judges the join tokens of a group, or else those that have only labels. The most urgent one is first. */
export function judgeTokens(view: StateView, wallMs: number, group: string = NO_GROUP): readonly Verdict[] {
  const tokens = view.listUnder(BY_GROUP, group).map(record => contextOf(record))
  return endingTokens(view, tokens, wallMs)
    .toSorted((a, b) => Number(b.isDue) - Number(a.isDue) || a.token.expiresAtMs - b.token.expiresAtMs)
    .map(({ token: { id, expiresAtMs, ephemeral, binds }, whyInvalid, isDue }) => {
      const expiry =
        expiresAtMs < wallMs
          ? `expired at ${isoTime(expiresAtMs)}, so no new node can join with it`
          : `expires at ${isoTime(expiresAtMs)}. No new node can join with it afterwards`
      // `whyInvalid` names the creator, whom the reader may not be allowed to see.
      const end = "has ended with its creator's key or role, so no new node can join with it"
      const create = ['konor token create', group, ephemeral && '--ephemeral'].filter(Boolean).join(' ')
      return {
        level: isDue ? 'warn' : 'note',
        text: `the join token ${id} ${whyInvalid === undefined ? expiry : end}`,
        fix: `${create} # with the same ${binds ? 'labels and ' : ''}uses. Deploy it, and then run: konor token revoke ${id}`,
      }
    })
}
