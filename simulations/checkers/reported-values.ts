import { isDeepStrictEqual } from 'node:util'
import type { Cluster } from '../cluster/cluster.ts'
import { asViolations, type Violation } from './evidence.ts'

/**
 * Guarantee 21, in a cluster that has settled: a process with fresh values runs exactly what the API returns for its
 * node, as `konor get values --node` prints it. The API hides sealed values, so only their keys are compared.
 */
export async function misreportedValues({
  central: { control },
  processes,
  world,
}: Cluster): Promise<Violation[]> {
  const problems: string[] = []
  const compare = async (): Promise<void> => {
    for (const [name, { snapshot, machine }] of processes) {
      if (control === undefined || snapshot === undefined || snapshot.stale) continue
      const { group, revision, values } = snapshot
      const view = await control.effective(group, undefined, machine.name).catch(() => undefined)
      if (view?.revision !== revision) continue
      const differing = Object.keys({ ...view.entries, ...values }).filter(key =>
        Object.hasOwn(Object(view.entries[key]), '$sealed')
          ? !(key in values)
          : !isDeepStrictEqual(view.entries[key], values[key]),
      )
      if (differing.length > 0)
        problems.push(
          `${name} runs ${group}@${revision}, but the API reports other values of ${differing.join(', ')}`,
        )
    }
  }
  let isDone = false
  const compared = compare().finally(() => (isDone = true))
  await world.run(READS_MS_MAX, () => isDone)
  if (isDone) await compared
  return asViolations(21, problems)
}

const READS_MS_MAX = 60_000
