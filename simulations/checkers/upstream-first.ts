import { hasSameBundle } from './same-bundle.ts'
import { durationMs } from '../../actors/domain/duration.ts'
import type { Evidence, Violation } from './evidence.ts'

/** Machine clocks drift, so central may measure a soak as slightly longer than it was. */
const CLOCK_TOLERANCE = 0.9

/**
 * Guarantee 16: if a job starts a rollout in a group and in a group before it, the earlier group committed that job's
 * change at least the soak time before. Rollbacks, skipped waits and a group's first revision are exempt.
 */
export function upstreamFirst(evidence: Evidence): Violation[] {
  const { topology, records } = evidence
  const events = records.flatMap(({ outputs, atMs }) => outputs.map(one => ({ ...one, atMs })))
  const starts = events.filter(({ type, data }) => type === 'rollout.started' && data['policy'] !== '')
  const exempt = new Set(
    records
      .flatMap(({ inputs }) => inputs)
      .map(({ body }) => body['job'] as { readonly id?: string; readonly skipsWait?: true } | undefined)
      .flatMap(job => (job?.skipsWait === true ? [job.id] : [])),
  )
  const isSkipped = (group: string, atMs: number, job: string): boolean =>
    events.some(
      ({ type, data, atMs: skippedMs }) =>
        type === 'audit' &&
        data['action'] === 'rollout.skip-wait' &&
        data['resource'] === `group/${group}` &&
        Object(data['detail']).job === job &&
        skippedMs <= atMs,
    )
  return starts.flatMap(start => {
    const { group, job } = start.data as { readonly group: string; readonly job: string }
    const after = topology.groups.find(({ name }) => name === group)?.after
    const earlier = events.slice(0, events.indexOf(start))
    const commits = earlier.filter(({ type }) => type === 'group.committed')
    const last = earlier.findLast(
      ({ type, data }) => data['group'] === group && (type === 'group.committed' || type === 'group.deleted'),
    )
    if (after === undefined || exempt.has(job) || last?.type !== 'group.committed') return []
    if (isSkipped(group, start.atMs, job)) return []
    const latestMs = start.atMs - durationMs(after.soak ?? '0s') * CLOCK_TOLERANCE
    return after.groups
      .filter(upstream => starts.some(({ data }) => data['job'] === job && data['group'] === upstream))
      .filter(
        upstream =>
          !commits.some(
            ({ data, atMs }) => data['job'] === job && data['group'] === upstream && atMs <= latestMs,
          ),
      )
      .filter(() => !hasSameBundle(evidence, group, Number(start.data['revision'])))
      .map(upstream => ({
        promise: 16,
        what: `job ${job} started in ${group} before ${upstream} had run its change for the soak time`,
      }))
  })
}
