import type { Sighting } from '../cluster/simulated-process.ts'
import { toldOf } from './allowed-revisions.ts'
import { everWritten, type Evidence, type Violation } from './evidence.ts'
import type { WireEntry } from './wire-history.ts'

/**
 * Promise 4: what a process sees goes forward, unless its node was told to go back or said that it did. For that a
 * revision has one content, and no number is used again.
 */
export function announcedReturns(evidence: Evidence): Violation[] {
  return [...silentReturns(evidence), ...usedAgain(evidence), ...renamed(evidence)].map(what => ({
    promise: 4,
    what,
  }))
}

interface Report {
  readonly group: string
  readonly activation: number
  readonly fallback: object | null
}

function silentReturns({ sightings, fallbacks, rebuilt, wire, ...evidence }: Evidence): string[] {
  const announced: Pick<Evidence['fallbacks'][number], 'node' | 'group' | 'activation'>[] = [...fallbacks]
  for (const { inputs } of everWritten(evidence))
    for (const { route, body } of inputs)
      if (route === 'report')
        for (const { fallback, group, activation } of body['groups'] as unknown as readonly Report[])
          if (fallback !== null) announced.push({ node: String(body['node']), group, activation })
  // In the timeline of a restore a node may belong again to a group that was deleted, or that it had left.
  const left = evidence.restores.length === 0 ? [] : wire.filter(isLeaving)
  const last = new Map<string, Sighting>()
  return sightings.flatMap(sighting => {
    const { node, process, atMs, snapshot } = sighting
    const { group, revision, activation } = snapshot
    if (activation === 0) return []
    // A machine with an empty disk begins to count anew.
    const lives = rebuilt.filter(one => one.node === node && one.atMs <= atMs).length
    const before = last.get(`${node} ${lives} ${process}`)
    last.set(`${node} ${lives} ${process}`, sighting)
    if (before === undefined) return []
    const was = before.snapshot
    if (activation < was.activation) return [`${toldOf(sighting)} after activation ${was.activation}`]
    if (activation === was.activation && revision !== was.revision)
      return [`${toldOf(sighting)}, but that activation was revision ${was.revision} earlier`]
    // A process may miss activations: a step back that was told of in between is the one that it now sees.
    const isAnnounced = announced.some(
      one =>
        one.node === node &&
        one.group === group &&
        one.activation > was.activation &&
        one.activation <= activation,
    )
    const hasLeft = left.some(
      one => one.to === node && desireIn(one).group === group && one.atMs > before.atMs && one.atMs <= atMs,
    )
    return revision >= was.revision || isAnnounced || hasLeft
      ? []
      : [`${toldOf(sighting)} after revision ${was.revision}, without a reported fallback`]
  })
}

function isLeaving(entry: WireEntry): boolean {
  return !entry.isSent && entry.t === 'desire' && desireIn(entry).removed
}

interface Desire {
  readonly group: string
  readonly removed: boolean
  readonly timeline: number
  readonly committed?: Named | null
  readonly candidate?: Named | null
}

interface Named {
  readonly revision: number
  readonly digest: string
}

function desireIn({ body }: WireEntry): Desire {
  return body['desire'] as unknown as Desire
}

function usedAgain({ records }: Evidence): string[] {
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

/** One bundle for a revision as long as its timeline lasts, in every message that names it. */
function renamed({ wire }: Evidence): string[] {
  const bundles = new Map<string, string>()
  return wire.flatMap(entry => {
    if (!entry.isSent || entry.t !== 'desire') return []
    const { group, timeline, committed, candidate } = desireIn(entry)
    return [committed, candidate].flatMap(one => {
      if (!one) return []
      const name = `revision ${one.revision} of ${group} in timeline ${timeline}`
      const known = bundles.get(name) ?? one.digest
      bundles.set(name, known)
      return known === one.digest ? [] : [`${name} has digest ${one.digest}, but had ${known} earlier`]
    })
  })
}
