import type { Observation } from '../cluster/simulated-process.ts'
import { describeObservation } from './allowed-revisions.ts'
import { allRecordsEverWritten, type Evidence, type Violation, asViolations } from './evidence.ts'
import { type WireEntry, reportedGroups, desiredStateIn } from './wire-history.ts'
import { variantOfNode } from '../cluster/topology.ts'

/**
 * Checks guarantee 4. The revisions that a process sees only increase, unless central ordered a rollback or the node
 * reported a fallback. This requires that each revision has one content and that revision numbers are never reused.
 */
export function announcedRollbacks(evidence: Evidence): Violation[] {
  return asViolations(4, [
    ...silentRollbacks(evidence),
    ...reusedRevisions(evidence),
    ...changedDigests(evidence),
  ])
}

function silentRollbacks({ observations, fallbacks, rebuilt, wire, ...evidence }: Evidence): string[] {
  const announced: Pick<Evidence['fallbacks'][number], 'node' | 'group' | 'activation'>[] = [...fallbacks]
  for (const { inputs } of allRecordsEverWritten(evidence))
    for (const { route, body } of inputs)
      if (route === 'report')
        for (const { fallback, group, activation } of reportedGroups(body))
          if (fallback !== null) announced.push({ node: String(body['node']), group, activation })
  // After a restore, a node may rejoin a group that was deleted or that it had left.
  const left = evidence.restores.length === 0 ? [] : wire.filter(isLeaving)
  const last = new Map<string, Observation>()
  return observations.flatMap(observation => {
    const { node, process, atMs, snapshot } = observation
    const { group, revision, activation } = snapshot
    if (activation === 0) return []
    // A machine with an empty disk restarts its activation count.
    const rebuilds = rebuilt.filter(one => one.node === node && one.atMs <= atMs).length
    const before = last.get(`${node} ${rebuilds} ${process}`)
    last.set(`${node} ${rebuilds} ${process}`, observation)
    if (before === undefined) return []
    const was = before.snapshot
    if (activation < was.activation)
      return [`${describeObservation(observation)} after activation ${was.activation}`]
    if (activation === was.activation && revision !== was.revision)
      return [`${describeObservation(observation)}, but that activation was revision ${was.revision} earlier`]
    // A process may miss activations, so accept any fallback reported since its previous snapshot.
    const isAnnounced = announced.some(
      one =>
        one.node === node &&
        one.group === group &&
        one.activation > was.activation &&
        one.activation <= activation,
    )
    const hasLeft = left.some(
      one =>
        one.to === node &&
        desiredStateIn(one.body).group === group &&
        one.atMs > before.atMs &&
        one.atMs <= atMs,
    )
    return revision >= was.revision || isAnnounced || hasLeft
      ? []
      : [`${describeObservation(observation)} after revision ${was.revision}, without a reported fallback`]
  })
}

function isLeaving(entry: WireEntry): boolean {
  return !entry.isSent && entry.t === 'desire' && desiredStateIn(entry.body).removed
}

function reusedRevisions({ records }: Evidence): string[] {
  const newest = new Map<string, number>()
  return records.flatMap(({ record, outputs }) =>
    outputs.flatMap(({ type, data }) => {
      if (type !== 'rollout.started') return []
      const [group, revision] = [String(data['group']), Number(data['revision'])]
      const last = newest.get(group) ?? 0
      newest.set(group, Math.max(last, revision))
      return revision > last ? [] : [`${group} used revision ${revision} again in record ${record.seq}`]
    }),
  )
}

/** Checks that all messages in one journal timeline give each variant of a revision the same digest. */
function changedDigests({ topology, wire }: Evidence): string[] {
  const bundles = new Map<string, string>()
  return wire.flatMap(entry => {
    if (!entry.isSent || entry.t !== 'desire') return []
    const { group, timeline, committed, candidate } = desiredStateIn(entry.body)
    return [committed, candidate].flatMap(one => {
      if (!one) return []
      const name = `revision ${one.revision} of ${group} in timeline ${timeline}${variantOfNode(topology, entry.to)}`
      const known = bundles.get(name) ?? one.digest
      bundles.set(name, known)
      return known === one.digest ? [] : [`${name} has digest ${one.digest}, but had ${known} earlier`]
    })
  })
}
