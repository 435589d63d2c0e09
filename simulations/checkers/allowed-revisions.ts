import { isDeepStrictEqual } from 'node:util'
import type { Sighting } from '../cluster/simulated-process.ts'
import { everWritten, type Evidence, revisionsIn, type Violation } from './evidence.ts'

/**
 * Promise 2: whatever a process sees is one revision as a whole, and one that its policy allowed by then. While the
 * cluster is frozen no rollout begins.
 */
export function allowedRevisions(evidence: Evidence): Violation[] {
  return [...mixed(evidence), ...forbidden(evidence), ...thawed(evidence)].map(what => ({ promise: 2, what }))
}

/** A revision has one content, everywhere; and two keys that are written together are read together. */
function mixed({ sightings, restores }: Evidence): string[] {
  // Numbers that a restore forgot are given out again: there the digest tells the two apart.
  const forgotten = new Set(restores.flatMap(({ lost }) => lost.flatMap(revisionsIn)))
  const first = new Map<string, Sighting['snapshot']>()
  return sightings.flatMap(sighting => {
    const { snapshot } = sighting
    const { values, digest, activation } = snapshot
    if (activation === 0) return []
    const name = `${snapshot.group}@${snapshot.revision}`
    const key = forgotten.has(name) ? `${name} ${digest}` : name
    const known = first.get(key) ?? snapshot
    first.set(key, known)
    if (values['left'] !== values['right'])
      return [`${toldOf(sighting)}: ${String(values['left'])} and ${String(values['right'])}`]
    const isSame = known.digest === digest && isDeepStrictEqual(known.values, values)
    return isSame ? [] : [`${toldOf(sighting)}: another process saw different content`]
  })
}

/** Under `strong` nobody runs what is not committed; under any policy, nobody what no rollout was begun for. */
function forbidden({ topology, sightings, ...evidence }: Evidence): string[] {
  const sinceMs = new Map<string, number>()
  const strong = new Set(
    topology.groups.filter(({ policy }) => policy.uses === 'strong').map(({ name }) => name),
  )
  for (const { atMs, outputs } of everWritten(evidence))
    for (const { type, data } of outputs) {
      const [group, revision] = [String(data['group']), String(data['revision'])]
      const opens = type === 'group.committed' || (type === 'rollout.started' && !strong.has(group))
      if (opens && !sinceMs.has(`${group}@${revision}`)) sinceMs.set(`${group}@${revision}`, atMs)
    }
  return sightings
    .filter(({ atMs, snapshot: { group, revision, activation } }) => {
      const allowedMs = sinceMs.get(`${group}@${revision}`) ?? Infinity
      return activation > 0 && revision > 0 && allowedMs > atMs
    })
    .map(sighting => `${toldOf(sighting)}, which its policy had not allowed`)
}

/** What was begun goes on, and the way back stays open: a rollback and a restore need no leave. */
function thawed({ records }: Evidence): string[] {
  let frozenSeq = 0
  return records.flatMap(({ record, outputs }) =>
    outputs.flatMap(({ type, data }) => {
      if (type === 'cluster.frozen') frozenSeq = record.seq
      if (type === 'cluster.thawed') frozenSeq = 0
      const isNew = (type === 'rollout.started' && data['policy'] !== '') || type === 'group.deleted'
      if (!isNew || frozenSeq === 0) return []
      return [`${type} of ${String(data['group'])} in record ${record.seq}, frozen since ${frozenSeq}`]
    }),
  )
}

/** Which process saw what, in words. */
export function toldOf({ atMs, node, process, snapshot }: Sighting): string {
  const { group, revision, activation } = snapshot
  return `${node}/${process} saw ${group}@${revision} (activation ${activation}) at ${atMs} ms`
}
