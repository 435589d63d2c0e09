import { Member } from '../../../runtime/network/gossip/core/member.ts'
import { MemberTable } from '../../../runtime/network/gossip/core/member-table.ts'

const IDLE_MS = 3_600_000

/**
 * Returns a function that adds a live record to the table of this process's newest gossip member. Call it before that
 * member starts. No member of the process then sends or receives anything, because no peer would answer its probes.
 */
export function assumeMembers(): (id: string) => void {
  let add: ((id: string) => void) | undefined
  // oxlint-disable-next-line typescript/unbound-method
  const { set } = MemberTable.prototype
  // A member that takes no step stores only its own record.
  MemberTable.prototype.set = function (own) {
    add = id => void set.call(this, { ...own, id })
    return set.call(this, own)
  }
  Member.prototype.step = ({ nowMs }) => ({ outputs: [], events: [], nextWakeMs: nowMs + IDLE_MS })
  return id => add?.(id)
}
