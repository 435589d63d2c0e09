// What an undo and an urgent change have in common: they wait for nothing, and leave other changes as they are.

import { type AcceptedJob, type ChangeHistory, nameOf, timeOf, type Write } from './change-history.ts'
import { replacerOf } from './replaced-values.ts'

/** Operations that give no write a reason to fail. */
const HARMLESS_OPERATIONS: ReadonlySet<string> = new Set(['set-keys', 'undo-job', 'undo-config', 'freeze'])

/** Finds the events in which a job waits for upstream groups or for an earlier wave. */
export function waitsOf(history: ChangeHistory, job: AcceptedJob): string[] {
  return history
    .eventsOf(job, 'rollout.waiting', 'rollout.soaking', 'rollout.wave', 'rollout.handed-over')
    .filter(({ type, data }) => type !== 'rollout.wave' || Number(data['wave']) > 1)
    .map(({ type, group, atMs }) => `${nameOf(job)} had to wait in ${group}: ${type} ${timeOf(atMs)}`)
}

/** Finds values of `others` that a job brings to a group, or removes from it. */
export function movedValues(history: ChangeHistory, job: AcceptedJob, others: readonly Write[]): string[] {
  const ownKeys = history.writes.find(({ id }) => id === job.id)?.keys ?? []
  return history.eventsOf(job, 'rollout.started', 'group.committed').flatMap(event => {
    const { group, seq, atMs } = event
    const before = history.commitBefore(group, seq)
    return others.flatMap(other =>
      other.keys.flatMap(key => {
        const [had, has] = [history.has(before, other, key), history.has(event, other, key)]
        if (had === undefined || has === undefined || had === has || ownKeys.includes(key)) return []
        const what = has ? `carried ${key}=${other.value} to` : `removed ${key}=${other.value} from`
        return [`${nameOf(job)} ${what} ${group} ${timeOf(atMs)}`]
      }),
    )
  })
}

/** Finds writes among `others` that a job overtook, and that then failed without cause or never arrived. */
export function lostWrites(history: ChangeHistory, job: AcceptedJob, others: readonly Write[]): string[] {
  const { answers, spans } = history.evidence
  const mayFail =
    spans.length > 0 || answers.some(({ operation }) => !HARMLESS_OPERATIONS.has(operation.kind))
  return others
    .filter(other => other.seq < job.seq && other.endSeq >= job.seq)
    .filter(other => history.jobs.every(one => one.id === job.id || !mayUndo(one, other)))
    .flatMap(other => {
      const keys = other.keys.filter(key => replacerOf(history, other, [key]) === undefined)
      if (keys.length === 0) return []
      const overtaken = `${nameOf(job)} overtook ${nameOf(other)}`
      if (other.state !== 'succeeded') return mayFail ? [] : [`${overtaken}, which ended as ${other.state}`]
      return history.groupsOf(other).flatMap(group => {
        const commit = history.commitBefore(group, other.endSeq + 1)
        return keys
          .filter(key => history.has(commit, other, key) === false)
          .map(key => `${overtaken}, which succeeded although ${group} lacks ${key}=${other.value}`)
      })
    })
}

function mayUndo({ seq, isEdit, operation }: AcceptedJob, write: Write): boolean {
  if (isEdit || seq < write.seq || seq > write.endSeq) return false
  return operation?.kind !== 'undo-job' || operation.of === write.value
}
