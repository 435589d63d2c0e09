import type { Evidence, Violation } from './evidence.ts'

/**
 * Promise 9, as the journal shows it: a group rolls out the change of one job at a time. That a job goes on only
 * while it holds its locks is asked of each state (`same-fold.ts`).
 */
export function conflictsWait({ records }: Evidence): Violation[] {
  const rolling = new Map<string, string>()
  return records.flatMap(({ record, outputs }) =>
    outputs.flatMap(({ type, data }) => {
      const [group, job] = [String(data['group']), String(data['job'])]
      // What a job is done with in one group it gives back, though it goes on in others.
      if (type === 'group.committed' || type === 'rollout.undone') rolling.delete(group)
      if (type === 'job.ended') for (const [name, one] of rolling) if (one === job) rolling.delete(name)
      if (type !== 'rollout.started') return []
      const other = rolling.get(group) ?? job
      rolling.set(group, job)
      // A rollback takes the place of what rolls: it is a control, and waits for nobody.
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
