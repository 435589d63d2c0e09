import { findNonLinearizable } from './linearizable.ts'
import { type Evidence, type Violation, asViolations } from './evidence.ts'

type Operations = Evidence['operations']

/**
 * Checks that the writes and fresh reads of each key are linearizable, and that each version of a key has one value. A
 * restore that loses records ends an age. The next age may start with any value that the key could have had.
 */
export function freshReads({ operations, restores }: Evidence): Violation[] {
  const ends = [...restores.map(({ atMs }) => atMs), Infinity]
  const problems = [...new Set(operations.map(({ key }) => key))].flatMap(key => {
    const ofKey = operations.filter(one => one.key === key)
    return ends.flatMap((untilMs, index) => {
      const period = operationsInPeriod(ofKey, ends[index - 1] ?? 0, untilMs)
      const known = ofKey.flatMap(({ did }) => (did.kind === 'read' ? [] : [did.value]))
      const isLinearizable = (index === 0 ? [null] : [null, ...known]).some(
        initial => findNonLinearizable(period, initial) === undefined,
      )
      const what = `reads and writes of ${key} are not linearizable: ${period.map(describeOperation).join('; ')}`
      return [...(isLinearizable ? [] : [what]), ...checkVersions(key, period)]
    })
  })
  return asViolations(23, problems)
}

/**
 * Returns the operations that start and finish within one age. A swap that crosses the age's boundary has an unknown
 * outcome.
 */
function operationsInPeriod(operations: Operations, fromMs: number, untilMs: number): Operations {
  return operations.flatMap(one => {
    if (one.fromMs >= untilMs) return []
    if (one.fromMs >= fromMs && one.toMs < untilMs) return [one]
    const { did } = one
    const isOver = one.toMs < fromMs && one.endedAt !== Infinity
    if (did.kind !== 'swap' || isOver) return []
    return [{ ...one, endedAt: Infinity, did: { ...did, isDone: undefined } }]
  })
}

function checkVersions(key: string, operations: Operations): string[] {
  const values = new Map<number, unknown>()
  return operations.flatMap(({ did, version }) => {
    if (did.kind !== 'read' || version === undefined) return []
    const known = values.get(version) ?? did.value
    values.set(version, known)
    return known === did.value
      ? []
      : [`version ${version} of ${key} was both ${String(known)} and ${String(did.value)}`]
  })
}

function describeOperation({ startedAt, endedAt, did }: Evidence['operations'][number]): string {
  const fields = Object.entries(did).map(([name, value]) =>
    name === 'kind' ? value : `${name} ${String(value)}`,
  )
  return `${startedAt} to ${endedAt} ${fields.join(' ')}`
}
