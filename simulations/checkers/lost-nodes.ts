import type { GroupPlan, PolicyPlan } from '../cluster/topology.ts'
import type { DrillValue, Harm } from '../drills/drill.ts'
import { WORKER } from '../drills/platforms.ts'
import { PROMPT_MS, timeOf } from './change-history.ts'
import { asViolations, type Evidence, type Violation } from './evidence.ts'
import { nodesIn, RETURN_MS } from './policy-terms.ts'

type Amount = number | string

/** Nodes that joined during a rollout may take a lost node's place this often. */
const REFILLS_PER_PLACE = 2
/** After this many rollouts have lost their first wave, the next one waits. */
const LOSING_ROLLOUTS_MAX = 2
/** A central that stays up detects a dead node within this time. */
const DETECTED_MS = 30_000

/**
 * Guarantee 24: a value that takes its nodes down stays within the first wave that exceeds the failure budget, and
 * does not commit. A harmless value commits without a person while machines come and go. The counts come from the
 * processes that read the value, because central may never receive their reports.
 */
export function lostNodes(evidence: Evidence): Violation[] {
  const { drillValues, topology } = evidence
  const [group] = topology.groups
  if (group === undefined) return []
  return asViolations(24, [
    ...drillValues.flatMap(value =>
      value.harm === undefined
        ? missingCommit(evidence, value)
        : [...excessReach(group, value, value.harm), ...harmfulCommit(evidence, value)],
    ),
    ...repeatedLosses(drillValues),
  ])
}

function commitsUntil({ records }: Evidence, untilMs: number) {
  return records
    .filter(({ atMs }) => atMs <= untilMs)
    .flatMap(({ outputs }) => outputs.flatMap(({ type, data }) => (type === 'group.committed' ? [data] : [])))
}

function missingCommit(evidence: Evidence, { id, untilMs }: DrillValue): string[] {
  const { job } = evidence.answers.find(({ operation }) => operation.id === id) ?? {}
  const commits = commitsUntil(evidence, untilMs)
  return commits.some(one => one['job'] === job && one['kind'] !== 'rollback')
    ? []
    : [`the harmless value ${id} had not committed ${timeOf(untilMs)}`]
}

function harmfulCommit(evidence: Evidence, { id, harm, exposedMs, readers, untilMs }: DrillValue): string[] {
  const hasCommitted = (atMs: number): boolean =>
    commitsUntil(evidence, atMs).some(one => readers.some(({ revision }) => revision === one['revision']))
  // A rollout does not wait for a node that was offline before the offer, and that node may have the only worker.
  if (harm?.process === WORKER && hasCommitted((exposedMs ?? untilMs) + PROMPT_MS)) return []
  // Once its machines are gone, an unlisted worker that exits cleanly at its first start looks like a script.
  const isLikeScript =
    harm?.process === WORKER &&
    harm.effect === 'exit' &&
    harm.afterMs === 0 &&
    evidence.topology.groups[0]?.processes === undefined
  if (isLikeScript && !hasCommitted(Math.min(untilMs, workersRemovedMs(evidence, readers)))) return []
  return hasCommitted(untilMs) ? [`the harmful value ${id} had committed ${timeOf(untilMs)}`] : []
}

/** Returns when the last of the earlier machines with a worker was removed, or `Infinity`. */
function workersRemovedMs({ reactions, records }: Evidence, readers: DrillValue['readers']): number {
  const removedMs = (node: string): number =>
    records.find(({ outputs }) =>
      outputs.some(one => one.type === 'node.removed' && one.data['node'] === node),
    )?.atMs ?? Infinity
  const hosts = readers.filter(
    ({ node, isNew }) => !isNew && reactions.some(one => one.node === node && one.process === WORKER),
  )
  return hosts.length === 0 ? Infinity : Math.max(...hosts.map(({ node }) => removedMs(node)))
}

function excessReach(
  { policy, processes }: GroupPlan,
  { id, readers, fleetSize, deadCount, churn }: DrillValue,
  harm: Harm,
): string[] {
  // No wave before the last has to include a rare process.
  if (harm.process === WORKER) return []
  const initial = placesAtRisk(policy, fleetSize)
  // For a percentage, a dead machine counts along with its replacement until central stops waiting for it.
  const surplus = deadCount + (harm.replacement === undefined ? 0 : Math.min(initial, fleetSize))
  const places = Math.max(initial, placesAtRisk(policy, fleetSize + surplus + (churn?.addedCount ?? 0)))
  // Any node may take the place of one that left gracefully, once.
  const leaves = harm.effect === 'evict' || (processes === undefined && stopsCleanly(harm))
  const oldMax =
    places +
    Math.min(places, leaves ? places : readers.filter(({ node }) => churn?.disturbed.includes(node)).length)
  const limits = [
    ['nodes that predate it', readers.filter(({ isNew }) => !isNew), oldMax],
    ['nodes', readers, oldMax + REFILLS_PER_PLACE * places],
  ] as const
  return limits
    .filter(([, reached, most]) => reached.length > most)
    .map(
      ([what, reached, most]) =>
        `the harmful value ${id} reached ${reached.length} ${what}, but may reach only ${most}: ` +
        reached.map(({ node }) => node).join(' '),
    )
}

/** In a group that lists no processes, a node whose last process stays stopped counts as one that left gracefully. */
function stopsCleanly({ effect, downMs }: Harm): boolean {
  return effect === 'exit' || (effect === 'liveness-kill' && downMs >= RETURN_MS)
}

/** Returns the size of the first wave that the failure budget cannot lose entirely. */
function placesAtRisk({ with: options }: PolicyPlan, fleetSize: number): number {
  const waves = (options.waves ?? [options.cohort]) as readonly Amount[]
  const sizes = waves.map(wave => nodesIn(wave, fleetSize))
  return sizes.find(size => size > nodesIn(options.failureBudget ?? 0, size, Math.floor)) ?? Infinity
}

/** Applies if no lost node returns, and central detects each loss before the next write. */
function repeatedLosses(values: readonly DrillValue[]): string[] {
  const losing = values.filter(
    ({ harm, readers }) =>
      harm !== undefined &&
      readers.length > 0 &&
      harm.effect !== 'reboot' &&
      harm.gapMs >= DETECTED_MS &&
      harm.failoverAfterMs === undefined,
  )
  return losing.length > LOSING_ROLLOUTS_MAX
    ? [`${losing.length} harmful values in a row each cost nodes: ${losing.map(({ id }) => id).join(' ')}`]
    : []
}
