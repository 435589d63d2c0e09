import { addressNamed } from '../../../actors/vocabulary/address.ts'
import type { Condition, Finding } from '../../monitoring/health/watch-conditions.ts'
import type { SourceControl } from '../../core/contract/source-views.ts'
import { SOURCES_MAX } from './commands.ts'
import type { Clock } from '../../lib/ports/clock.ts'

/** A host that restarts, or a typo that is mended at once, wakes nobody. */
export const BEHIND_GRACE_MS = 10 * 60_000

/** An alert for each source that stays unreadable, or that has files which are not taken. */
export function sourcesBehind(
  reads: Pick<SourceControl, 'sources'>,
  clock: Pick<Clock, 'monotonicMs'>,
): Condition & { look(): readonly Finding[] | undefined } {
  const beganMs = clock.monotonicMs()
  let sinceMs: ReadonlyMap<string, number> | undefined
  return {
    kind: 'source-behind',
    whyOver: 'the source is in sync, or was deleted',
    look() {
      const nowMs = clock.monotonicMs()
      const behind = reads
        .sources({ limit: SOURCES_MAX })
        .items.filter(({ status }) => status.state !== 'synced' && status.state !== 'target')
      const before = sinceMs
      const since = new Map(
        behind.map(({ name }) => [name, before === undefined ? beganMs : (before.get(name) ?? nowMs)]),
      )
      sinceMs = since
      // A new leader does not know for how long: an alert from before stays.
      if (nowMs - beganMs < BEHIND_GRACE_MS && behind.length > 0) return undefined
      return behind
        .filter(({ name }) => nowMs - (since.get(name) ?? nowMs) >= BEHIND_GRACE_MS)
        .map(({ name, status: { state } }) => ({
          subject: addressNamed('source', name),
          // Everybody sees alerts, so the reason is left to the source.
          summary: `source ${name} is ${state}: run \`konor describe source ${name}\` for details`,
        }))
    },
  }
}
