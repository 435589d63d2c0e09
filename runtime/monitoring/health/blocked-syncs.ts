import { alertAddress, groupAddress } from '../../../actors/domain/addresses.ts'
import { contextOf, isInState } from '../../core/kernel/actor-record.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import { visibleText } from '../../lib/text/printable-text.ts'
import type { Condition, Finding } from './watch-conditions.ts'

const KIND = 'blocked-sync'
/** The Kubernetes API often fails a few requests, as when it restarts. */
const BLOCKED_AFTER_MS = 30_000

/** Raises one warning for each group whose changes `kube-sync` cannot deliver. Its pods may still work. */
export function blockedSyncs(clock: Pick<Clock, 'wallMs'>): Condition {
  return {
    kind: KIND,
    clearReason: 'kube-sync can deliver changes again',
    evaluate(view) {
      const findings = new Map<string, Finding>()
      for (const record of view.list('sub')) {
        const { group, node, offline, sinceMs, known = [] } = contextOf(record)
        const blocked = known.find(({ slow, state, paused }) => paused ?? (slow && state === 'stale'))
        if (blocked === undefined || offline || !isInState(record, 'following')) continue
        const subject = groupAddress(group)
        const alert = view.get(alertAddress(KIND, subject))
        if (
          clock.wallMs() - sinceMs < BLOCKED_AFTER_MS &&
          (alert === undefined || !isInState(alert, 'raised'))
        )
          continue
        const summary = `${group}: ${blocked.process} on ${node} cannot deliver changes: ${blocked.said ?? 'no reason given'}`
        findings.set(group, { subject, summary: visibleText(summary), evidence: { group } })
      }
      return [...findings.values()]
    },
  }
}
