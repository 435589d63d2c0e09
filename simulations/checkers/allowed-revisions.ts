import { isDeepStrictEqual } from 'node:util'
import type { Observation } from '../cluster/simulated-process.ts'
import { immediateJobs } from './declared-jobs.ts'
import {
  allRecordsEverWritten,
  type Evidence,
  revisionsIn,
  type Violation,
  asViolations,
} from './evidence.ts'
import { variantOfNode, markerKeyOf } from '../cluster/topology.ts'

/**
 * Checks guarantee 2. Every snapshot that a process sees is one complete revision that its policy had already allowed.
 * No rollout starts during a freeze, unless it is immediate.
 */
export function allowedRevisions(evidence: Evidence): Violation[] {
  return asViolations(2, [
    ...mixedSnapshots(evidence),
    ...foreignOverrides(evidence),
    ...forbiddenRevisions(evidence),
    ...startedWhileFrozen(evidence),
  ])
}

/** Checks that a revision has the same content in each variant, and that two keys written together stay together. */
function mixedSnapshots({ topology, observations, restores }: Evidence): string[] {
  // Central reuses revision numbers that a restore discarded, so the digest distinguishes those revisions.
  const forgotten = new Set(restores.flatMap(({ lost }) => lost.flatMap(revisionsIn)))
  const first = new Map<string, Observation['snapshot']>()
  return observations.flatMap(observation => {
    const { snapshot } = observation
    const { values, digest, activation } = snapshot
    if (activation === 0) return []
    const name = `${snapshot.group}@${snapshot.revision}`
    const key = forgotten.has(name) ? `${name} ${digest}` : name + variantOfNode(topology, observation.node)
    const known = first.get(key) ?? snapshot
    first.set(key, known)
    if (values['left'] !== values['right'])
      return [`${describeObservation(observation)}: ${String(values['left'])} and ${String(values['right'])}`]
    const isSame = known.digest === digest && isDeepStrictEqual(known.values, values)
    return isSame ? [] : [`${describeObservation(observation)}: another process saw different content`]
  })
}

/** Checks that no process sees an override that is meant for other nodes. */
function foreignOverrides({ topology, observations }: Evidence): string[] {
  return observations.flatMap(observation => {
    const { group, values } = observation.snapshot
    const { overrides = [] } = topology.groups.find(({ name }) => name === group) ?? {}
    const { labels = {}, laterLabels = labels } =
      topology.nodes.find(({ name }) => name === observation.node) ?? {}
    return overrides
      .filter(
        ({ where, set }) =>
          markerKeyOf(set) in values &&
          [labels, laterLabels].every(own =>
            Object.entries(where).some(([name, value]) => own[name] !== value),
          ),
      )
      .map(({ set }) => `${describeObservation(observation)}, with the override ${set} of other nodes`)
  })
}

/**
 * Checks that processes run only committed revisions under `strong`. Under other policies, the revision's rollout must
 * have started.
 */
function forbiddenRevisions({ topology, observations, ...evidence }: Evidence): string[] {
  const sinceMs = new Map<string, number>()
  const strong = new Set(
    topology.groups.filter(({ policy }) => policy.uses === 'strong').map(({ name }) => name),
  )
  for (const { atMs, outputs } of allRecordsEverWritten(evidence))
    for (const { type, data } of outputs) {
      const [group, revision] = [String(data['group']), String(data['revision'])]
      const opens =
        type === 'group.committed' ||
        (type === 'rollout.started' && (!strong.has(group) || data['policy'] === 'eventual'))
      if (opens && !sinceMs.has(`${group}@${revision}`)) sinceMs.set(`${group}@${revision}`, atMs)
    }
  return observations
    .filter(({ atMs, snapshot: { group, revision, activation } }) => {
      const allowedMs = sinceMs.get(`${group}@${revision}`) ?? Infinity
      return activation > 0 && revision > 0 && allowedMs > atMs
    })
    .map(observation => `${describeObservation(observation)}, which its policy had not allowed`)
}

/**
 * Finds changes that start during a freeze. Running rollouts continue. Rollbacks and restores are exempt. So are urgent
 * changes, because every simulated admin may end a freeze.
 */
function startedWhileFrozen({ records }: Evidence): string[] {
  const immediate = immediateJobs(records)
  let frozenSeq = 0
  return records.flatMap(({ record, outputs }) =>
    outputs.flatMap(({ type, data }) => {
      if (type === 'cluster.frozen') frozenSeq = record.seq
      if (type === 'cluster.thawed') frozenSeq = 0
      const isNew = (type === 'rollout.started' && data['policy'] !== '') || type === 'group.deleted'
      if (!isNew || frozenSeq === 0 || immediate.has(String(data['job']))) return []
      return [`${type} of ${String(data['group'])} in record ${record.seq}, frozen since ${frozenSeq}`]
    }),
  )
}

/** Describes a sighting for a violation message. */
export function describeObservation({ atMs, node, process, snapshot }: Observation): string {
  const { group, revision, activation } = snapshot
  return `${node}/${process} saw ${group}@${revision} (activation ${activation}) at ${atMs} ms`
}
