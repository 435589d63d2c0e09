import type { Evidence } from './evidence.ts'
import { desiredStateIn } from './wire-history.ts'

/** Returns whether a revision has the bundle that its group had committed before. Such a change needs no soak. */
export function hasSameBundle({ records, wire }: Evidence, group: string, revision: number): boolean {
  const commits = records
    .flatMap(({ outputs }) => outputs)
    .flatMap(({ type, data }) => (type === 'group.committed' && data['group'] === group ? [data] : []))
  const own = commits.find(one => one['revision'] === revision)?.['digest']
  if (own !== undefined)
    return own === commits.findLast(one => Number(one['revision']) < revision)?.['digest']
  const offers = wire
    .flatMap(({ t, body }) => (t === 'desire' ? desiredStateIn(body) : []))
    .filter(one => one.group === group && one.candidate?.revision === revision)
  return offers.length > 0 && offers.every(one => one.candidate?.digest === one.committed?.digest)
}
