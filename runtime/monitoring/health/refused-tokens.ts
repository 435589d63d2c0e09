// Alerts while nodes cannot join a group with a token that central issued. An alert's severity is fixed, so the page
// is a second kind.

import { alertAddress, groupAddress } from '../../../actors/domain/addresses.ts'
import { LOOP_GAP_MAX_MS, worksNow } from '../../../actors/domain/process-health.ts'
import type { GroupContext, RefusedToken } from '../../../actors/group/context.ts'
import { contextOf, isDone, isInState, liveContexts } from '../../core/kernel/actor-record.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import { ALERTS } from './alert-kinds.ts'
import type { Condition, Finding } from './watch-conditions.ts'

/** A refused container may restart this much later. */
const REFUSAL_LASTS_MS = LOOP_GAP_MAX_MS
/** A node that joins has this long to start its service. A further refusal in that time keeps the alerts. */
const RECOVERY_MS = 60_000
/** A refused container may never try again, so the page outlasts the refusal. That of a retired service must end. */
const PAGE_MS_MAX = 24 * 3_600_000
const PAGE = 'locked-out-group'

const REASONS: Readonly<Record<RefusedToken['reason'], string>> = {
  revoked: 'was revoked',
  exhausted: 'is used up',
  expired: 'has expired',
  invalid: "has ended with its creator's key or role",
}

type Refusing = GroupContext & { readonly refusedToken: RefusedToken }

/** Returns the conditions of the warning and of the page. */
export function refusedTokens(clock: Pick<Clock, 'wallMs' | 'monotonicMs'>): readonly Condition[] {
  /** Only delays a new page. The journal has the open ones. */
  let downSinceMs: ReadonlyMap<string, number> = new Map()
  const warning: Condition = {
    kind: 'refused-token',
    evaluate: view => refusingGroups(view, clock.wallMs()).map(group => findingOf(group)),
  }
  const page: Condition = {
    kind: PAGE,
    evaluate(view) {
      const nowMs = clock.monotonicMs()
      const down = refusingGroups(view, clock.wallMs()).filter(
        group =>
          (group.refusedToken.acceptedAtMs === undefined || isPaging(view, group)) && isDown(view, group),
      )
      downSinceMs = new Map(down.map(({ name }) => [name, downSinceMs.get(name) ?? nowMs]))
      return down
        .filter(
          one => isPaging(view, one) || nowMs - (downSinceMs.get(one.name) ?? nowMs) >= ALERTS[PAGE].afterMs,
        )
        .map(group => ({ ...findingOf(group, `no node of ${group.name} works, and `), severity: 'critical' }))
    },
  }
  return [warning, page]
}

function refusingGroups(view: StateView, wallMs: number): readonly Refusing[] {
  return liveContexts(view.list('group')).filter((group): group is Refusing => {
    if (group.refusedToken === undefined) return false
    const { atMs, acceptedAtMs = Infinity } = group.refusedToken
    const lastsMs = isPaging(view, group) ? PAGE_MS_MAX : REFUSAL_LASTS_MS
    return wallMs < Math.min(atMs + lastsMs, acceptedAtMs + RECOVERY_MS)
  })
}

function isPaging(view: StateView, { name }: GroupContext): boolean {
  const alert = view.get(alertAddress(PAGE, groupAddress(name)))
  return alert !== undefined && isInState(alert, 'raised')
}

/** Whether the group has worked, and no node works now. */
function isDown(view: StateView, { name, runTime, startedProcesses, processes = [] }: GroupContext): boolean {
  if (runTime === undefined && !startedProcesses?.length) return false
  return !view.listBelow(`sub/${name}/`).some(record => {
    const { offline, known = [], idle } = contextOf(record)
    // A node of a group without services, as for cron jobs, works while it is online.
    const needsProcess = idle === undefined && known.length + processes.length > 0
    return !isDone(record) && !offline && (!needsProcess || known.some(worksNow))
  })
}

function findingOf({ name, refusedToken: { token, reason } }: Refusing, effect = ''): Finding {
  return {
    subject: groupAddress(name),
    summary: `${effect}central refuses nodes of ${name}, because their token ${token} ${REASONS[reason]}: give them a new token`,
    evidence: { token, cause: reason },
  }
}
