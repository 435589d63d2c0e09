import type { Evidence, Violation } from './evidence.ts'

/**
 * Checks guarantee 9 against the journal: a group rolls out one job's change at a time. `deterministic-fold.ts`
 * checks in each state that a job proceeds only while it holds its locks.
 */
export function conflictsWait({ records }: Evidence): Violation[] {
  const rolling = new Map<string, string>()
  return records.flatMap(({ record, outputs }) =>
    outputs.flatMap(({ type, data }) => {
      const [group, job] = [String(data['group']), String(data['job'])]
      // A job releases a group when it finishes there, even if it continues in other groups.
      if (type === 'group.committed' || type === 'rollout.undone') rolling.delete(group)
      if (type === 'job.ended') for (const [name, one] of rolling) if (one === job) rolling.delete(name)
      if (type !== 'rollout.started') return []
      const other = rolling.get(group) ?? job
      rolling.set(group, job)
      // A rollback is a control command. It supersedes the running rollout without waiting.
      if (other === job || data['policy'] === null) return []
      return [
        {
          promise: 9,
          what: `${job} started in ${group} while ${other} was running, in record ${record.seq}`,
        },
      ]
    }),
  )
}
