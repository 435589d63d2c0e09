import { encodeStatistics, type Statistics } from '../../network/links/statistics-codec.ts'
import type { Condition } from '../../monitoring/health/watch-conditions.ts'
import { declare, TestCore } from '../../core/leader/core.test.kit.ts'
import { contextOf } from '../../core/kernel/actor-record.ts'
import { MemoryJournal } from '../../journal/memory-journal.ts'
import { silentLogger } from '../../lib/ports/logger.ts'
import { openAnalytics, type CentralAnalyticsOptions } from './open-analytics.ts'

export const EVALUATION_MS = 10_000

export const SELF: Statistics = {
  loopLagP99Ms: 2,
  loopLagMaxMs: 5,
  load1: 0.5,
  cpuShare: 0.1,
  rssBytes: 64 * 1_048_576,
  memoryFreeBytes: 4e9,
  memoryTotalBytes: 8e9,
  peerRoundTripMs: 1,
  peerLoss: 0,
  version: '1',
  platform: 'cloud',
  uptimeMs: 1_000,
  processes: 1,
}

/** Starts a real leader with analytics and one group of three nodes, on a virtual clock. */
export async function startAnalytics(
  analytics: CentralAnalyticsOptions = {},
  journal = new MemoryJournal(),
  conditions: readonly Condition[] = [],
) {
  const core = await TestCore.start(journal)
  const opened = openAnalytics({ clock: core.clock, logger: silentLogger, analytics })
  if (core.leader.view.count('group') === 0) {
    await core.apply(declare('one'))
    await core.quiet()
    await core.join('web', 'n1', 'n2', 'n3')
  }
  const started = opened.start(core.leader, 0, conditions)
  /** Sends a heartbeat from each named node and then runs one evaluation, `rounds` times. */
  const sendHeartbeats = async (
    rounds: number,
    nodes: readonly string[],
    changes: Partial<Statistics> = {},
  ) => {
    for (let current = 0; current < rounds; current++) {
      const heartbeat = encodeStatistics({ ...SELF, ...changes })
      for (const node of nodes) opened.sink.received({ node, via: 'link', heartbeat })
      core.clock.advanceBy(EVALUATION_MS)
      await core.quiet()
    }
  }
  const raised = () =>
    core.leader.view.list('alert').flatMap(record => {
      const { kind, subject, clearedAtMs } = contextOf(record)
      return clearedAtMs === null ? [`${kind} ${subject}`] : []
    })
  return {
    core,
    journal,
    reads: started.reads,
    sink: opened.sink,
    step: opened.postingFor(core.leader, 'c1').webhook,
    started,
    sendHeartbeats,
    raised,
  }
}
