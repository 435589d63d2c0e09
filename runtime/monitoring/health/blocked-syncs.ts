import { alertAddress, groupAddress } from '../../../actors/domain/addresses.ts'
import { contextOf, isInState } from '../../core/kernel/actor-record.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import { visibleText } from '../../lib/text/printable-text.ts'
import { reasonLine } from './symptom-text.ts'
import type { Condition, Finding } from './watch-conditions.ts'
import { ALERTS } from './alert-kinds.ts'

const KIND = 'blocked-sync'
/** The Kubernetes API often fails a few requests, as when it restarts. */
const BLOCKED_AFTER_MS = ALERTS['blocked-sync'].afterMs

/** Raises one warning for each group whose changes `kube-sync` cannot deliver. Its pods may still work. */
export function blockedSyncs(clock: Pick<Clock, 'wallMs'>): Condition {
  /** By subscription. A report changes with each error's text, so its own time does not date the block. */
  let blockedMs = new Map<string, number>()
  return {
    kind: KIND,
    evaluate(view) {
      const [findings, before] = [new Map<string, Finding>(), blockedMs]
      blockedMs = new Map()
      for (const record of view.list('sub')) {
        const { group, node, offline, sinceMs, known = [] } = contextOf(record)
        const blocked = known.find(({ slow, state, paused }) => paused ?? (slow && state === 'stale'))
        if (blocked === undefined || offline || !isInState(record, 'following')) continue
        const fromMs = before.get(record.address) ?? sinceMs
        blockedMs.set(record.address, fromMs)
        const subject = groupAddress(group)
        const alert = view.get(alertAddress(KIND, subject))
        const isRaised = alert !== undefined && isInState(alert, 'raised')
        if (clock.wallMs() - fromMs < BLOCKED_AFTER_MS && !isRaised) continue
        // An admission webhook's denial can quote a value. Central logs no summary whose evidence has a reason.
        const reason = reasonLine(blocked.said ?? 'no reason given')
        const summary = `${group}: ${visibleText(blocked.process)} on ${node} cannot deliver changes: ${reason}`
        findings.set(group, { subject, summary, evidence: { group, reason } })
      }
      return [...findings.values()]
    },
  }
}
