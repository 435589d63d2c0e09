import type { CentralStatus } from './centrals-registry.ts'

/**
 * Returns a central that can lead and that more centrals reach than reach `name`. Each handover to it raises that
 * number, so a lasting fault causes no cycle.
 */
export function betterLeader(
  statuses: readonly CentralStatus[],
  name: string,
  except?: string,
): string | undefined {
  const countUnableToReach = (one: string): number =>
    statuses.filter(({ unreached }) => unreached?.includes(one)).length
  const [best] = statuses
    .filter(one => one.unable === undefined && one.name !== except)
    .toSorted((a, b) => countUnableToReach(a.name) - countUnableToReach(b.name))
  return best !== undefined && countUnableToReach(best.name) < countUnableToReach(name)
    ? best.name
    : undefined
}
