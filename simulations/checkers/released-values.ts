import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { textsIn } from '../cluster/behaviour.ts'
import type { Observation } from '../cluster/simulated-process.ts'
import { ownedPath, USERS } from '../cluster/teams.ts'
import { type GroupPlan, layersOf, markerKeyOf } from '../cluster/topology.ts'
import type { OperationOf } from '../workload/admin-operation.ts'
import { describeObservation } from './allowed-revisions.ts'
import { type AcceptedJob, ChangeHistory } from './change-history.ts'
import { asViolations, type Evidence, type Violation } from './evidence.ts'

type Release = OperationOf<'release'>

/** A release that central accepted. */
interface Accepted {
  readonly release: Release
  readonly job: AcceptedJob
}

/**
 * Follows each released value to the processes that read it. A job that succeeded has had its effect, until someone
 * changes the key (guarantee 21). A value that a group rolled back does not return unasked (22). A write that its
 * author may not make is refused (14), and the journal never has the plaintext of a sealed value (15).
 */
export function releasedValues(evidence: Evidence): Violation[] {
  const history = new ReleaseHistory(evidence)
  const perGroup = (check: typeof withoutEffect): string[] =>
    history.accepted.flatMap(one =>
      evidence.topology.groups.flatMap(group => check(history, one, group).slice(0, 1)),
    )
  return [
    ...asViolations(21, [...perGroup(withoutEffect), ...wrongLayers(evidence)]),
    ...asViolations(22, perGroup(unrequestedReturns)),
    ...asViolations(14, forbiddenWrites(evidence)),
    ...asViolations(15, plaintexts(evidence)),
  ]
}

class ReleaseHistory extends ChangeHistory {
  readonly releases: readonly Release[]
  readonly accepted: readonly Accepted[]

  constructor(evidence: Evidence) {
    super(evidence)
    this.releases = evidence.answers.flatMap(({ operation }) =>
      operation.kind === 'release' ? [operation] : [],
    )
    this.accepted = this.jobs.flatMap(job =>
      job.operation?.kind === 'release' ? [{ release: job.operation, job }] : [],
    )
  }

  /** Returns the releases that the texts in a value came from. */
  sourcesOf(value: CborValue | undefined): Release[] {
    return textsIn(value).flatMap(text => this.releases.filter(one => one.value === text))
  }

  /** Returns the sightings of a group's revisions that were issued between two records. */
  observationsOf(group: string, afterSeq: number, untilSeq: number): Observation[] {
    const issued = this.ofType('rollout.started', 'group.committed').filter(one => one.group === group)
    const seqOf = (revision: number): number => issued.find(one => one.revision === revision)?.seq ?? 0
    return this.evidence.observations.filter(
      ({ snapshot }) =>
        snapshot.group === group &&
        seqOf(snapshot.revision) > afterSeq &&
        seqOf(snapshot.revision) < untilSeq,
    )
  }
}

function withoutEffect(history: ReleaseHistory, { release, job }: Accepted, group: GroupPlan): string[] {
  const { path, key, field, value, how } = release
  // A write whose response was lost has no known operation.
  const isCompetingWrite = ({ operation }: AcceptedJob): boolean =>
    operation === undefined ||
    (operation.kind === 'release' && operation.path === path && operation.key === key)
  const competing = history.jobs.find(one => one.seq > job.seq && isCompetingWrite(one))
  const untilSeq = Math.min(competing?.seq ?? Infinity, history.onlyEditsUntil(job.seq))
  const { revision = Infinity } = history.commitBefore(group.name, job.endSeq + 1) ?? {}
  const wasDeleted = history
    .ofType('group.deleted')
    .some(one => one.group === group.name && one.seq <= job.endSeq)
  if (job.state !== 'succeeded' || untilSeq <= job.endSeq || wasDeleted) return []
  // A write that only repeats an unfinished job succeeds at once, and must name that job.
  const { warnings = [] } = history.evidence.answers.find(one => one.job === job.id) ?? {}
  if (history.openAt(job).some(({ id }) => warnings.some(warning => warning.includes(id)))) return []
  const isInHigherLayer = (other: Release): boolean =>
    layersOf(group).indexOf(other.path) > layersOf(group).indexOf(path)
  return history
    .observationsOf(group.name, 0, untilSeq)
    .filter(({ snapshot }) => snapshot.revision >= revision && markerKeyOf(path) in snapshot.values)
    .filter(({ snapshot: { values } }) => {
      const sources = history.sourcesOf(values[key])
      if (sources.some(one => one.path === path && one !== release)) return true
      if (how === 'remove' || textsIn(values[key]).includes(value)) return false
      return !sources.some(one => isInHigherLayer(one) && (group.merge !== 'deep' || one.field === field))
    })
    .map(observation => {
      const value = JSON.stringify(observation.snapshot.values[key])
      return `${release.id} succeeded, but ${describeObservation(observation)} with ${key}=${value}`
    })
}

/** Without `merge: deep`, a map comes from one write. Each release writes a map with one field. */
function wrongLayers({ topology, observations }: Evidence): string[] {
  return observations
    .filter(({ snapshot }) => topology.groups.find(({ name }) => name === snapshot.group)?.merge !== 'deep')
    .filter(({ snapshot }) => textsIn(snapshot.values['db']).length > 1)
    .map(observation => `${describeObservation(observation)} with a merged map`)
}

function unrequestedReturns(history: ReleaseHistory, { release, job }: Accepted, group: GroupPlan): string[] {
  const view = history.evidence.jobs.find(({ id }) => id === job.id)
  const { outcome = 'unchanged' } = view?.groups.find(one => one.group === group.name) ?? {}
  // A replaced job reports the outcome of its successor.
  if (['committed', 'unchanged', 'pending'].includes(outcome) || view?.supersededBy !== undefined) return []
  // A cancellation must name a group whose rollout already includes the value.
  const isNamed = history.evidence.answers.some(
    ({ job: id, operation, warnings = [] }) =>
      id === job.id && operation !== release && warnings.some(text => text.includes(group.name)),
  )
  if (isNamed) return []
  // A group's first revision has the newest version of each path, unless an upstream group rolled it back.
  const failedUpstream = view?.groups.some(
    one => group.after?.groups.includes(one.group) && one.outcome === 'rolled-back',
  )
  const last = history
    .ofType('group.committed', 'group.deleted')
    .findLast(one => one.group === group.name && one.seq < job.endSeq)
  if (failedUpstream !== true && last?.type !== 'group.committed') return []
  // So has a layer that the group adds later.
  const { revision } = history.commitBefore(group.name, job.endSeq) ?? {}
  const hadLayer = history.evidence.observations.some(
    ({ snapshot }) =>
      snapshot.group === group.name &&
      snapshot.revision === revision &&
      markerKeyOf(release.path) in snapshot.values,
  )
  if (release.path === group.spareSet && !hadLayer) return []
  return history
    .observationsOf(group.name, job.endSeq, history.onlyEditsUntil(job.seq))
    .filter(({ snapshot }) => textsIn(snapshot.values[release.key]).includes(release.value))
    .map(
      observation =>
        `${release.id} was ${outcome} in ${group.name}, but ${describeObservation(observation)} with its value`,
    )
}

function forbiddenWrites({ topology, answers, observations, jobs }: Evidence): string[] {
  const { editor, publisher, outsider } = USERS
  const isAllowed = ({ path, by, how }: Release): boolean => {
    if (path === ownedPath(topology, outsider)) return by === outsider.name
    if (path !== ownedPath(topology, editor)) return true
    return topology.teams?.approvals === 0 ? by !== outsider.name : how === 'request' && by !== outsider.name
  }
  return answers.flatMap(({ operation, job }) => {
    if (operation.kind !== 'release' || isAllowed(operation)) return []
    const isSeen = observations.some(({ snapshot }) =>
      textsIn(snapshot.values[operation.key]).includes(operation.value),
    )
    const who = operation.by ?? publisher.name
    // A write that changes nothing needs no approval.
    const hasRollout = jobs.some(({ id, groups }) => id === job && groups.length > 0)
    return hasRollout || isSeen
      ? [`${who} may not write ${operation.path} alone, but ${operation.id} took effect`]
      : []
  })
}

function plaintexts({ records, blobs, answers }: Evidence): string[] {
  const stored = [...records.flatMap(({ record }) => [record.payload, record.outputs]), ...blobs.values()]
  return answers.flatMap(({ operation }) =>
    operation.kind === 'release' &&
    operation.how === 'seal' &&
    stored.some(bytes => Buffer.from(bytes).includes(operation.value))
      ? [`the journal contains the plaintext of the sealed value of ${operation.id}`]
      : [],
  )
}
