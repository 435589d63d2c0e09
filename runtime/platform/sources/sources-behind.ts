import { addressNamed } from '../../../actors/domain/address.ts'
import type { Condition, Finding } from '../../monitoring/health/watch-conditions.ts'
import type { SourceControl } from '../../core/contract/source-views.ts'
import { SOURCES_MAX } from './commands.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import { ALERTS } from '../../monitoring/health/alert-kinds.ts'

/** Grace period, so that a restarting Git host or a quickly fixed typo causes no alert. */
export const BEHIND_GRACE_MS = ALERTS['source-behind'].afterMs

/** Raises an alert for each source that stays unreadable or has rejected files. */
export function sourcesBehind(
  reads: Pick<SourceControl, 'sources'>,
  clock: Pick<Clock, 'monotonicMs'>,
): Condition & { evaluate(): readonly Finding[] | undefined } {
  const startedMs = clock.monotonicMs()
  let sinceMs: ReadonlyMap<string, number> | undefined
  return {
    kind: 'source-behind',
    evaluate() {
      const nowMs = clock.monotonicMs()
      const behind = reads
        .sources({ limit: SOURCES_MAX })
        .items.filter(({ status }) => status.state !== 'synced' && status.state !== 'target')
      const before = sinceMs
      const since = new Map(
        behind.map(({ name }) => [name, before === undefined ? startedMs : (before.get(name) ?? nowMs)]),
      )
      sinceMs = since
      // A new leader does not know how long a source has been behind, so existing alerts stay unchanged.
      if (nowMs - startedMs < BEHIND_GRACE_MS && behind.length > 0) return undefined
      return behind
        .filter(({ name }) => nowMs - (since.get(name) ?? nowMs) >= BEHIND_GRACE_MS)
        .map(({ name, status: { state } }) => ({
          subject: addressNamed('source', name),
          // Alerts are visible to all callers, so only the source shows the reason.
          summary: `source ${name} is ${state}: run \`konor describe source ${name}\` for details`,
        }))
    },
  }
}
