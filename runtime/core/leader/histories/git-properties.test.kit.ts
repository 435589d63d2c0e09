// What a team with a Git pipeline relies on.
import { type Group, keysOf, type Values } from './draw-history.test.kit.ts'
import { changedKeys, type Evidence, has, nameOf, type Request, valuesText } from './evidence.test.kit.ts'

function committedAt(evidence: Evidence, { name }: Group, at: number): Values {
  return evidence.commits(name, at).at(-1)?.values ?? {}
}

/** Returns the accepted merges and hotfixes of a key in a period. */
function writesOf(evidence: Evidence, key: string, from: number, to: number): readonly Request[] {
  return evidence.between(from, to, 'write', 'revert').filter(({ changes }) => key in changes)
}

/** Returns the keys in which a group differs from a pipeline's commit, unless a later write or a hotfix explains it. */
function unexplainedKeys(
  evidence: Evidence,
  { at, git = {}, pipeline }: Request,
  group: Group,
): readonly string[] {
  const { at: end = 0, kept = [] } = pipeline ?? {}
  const values = committedAt(evidence, group, end)
  return keysOf(group.paths).filter(key => {
    const isNamed = kept.some(({ keys }) => keys.includes(key))
    const since = isNamed ? (writesOf(evidence, key, 0, at + 1).findLast(one => one.git)?.at ?? 0) : at
    const isReplaced = writesOf(evidence, key, since, end).some(({ changes }) =>
      has(changes, key, values[key]),
    )
    return values[key] !== git[key] && !isReplaced
  })
}

export function* greenIsTrue(evidence: Evidence): Iterable<string> {
  for (const request of evidence.requests.filter(one => one.pipeline?.state === 'committed'))
    for (const group of evidence.history.groups)
      for (const key of unexplainedKeys(evidence, request, group))
        yield `the pipeline of ${nameOf(request)} is green, but ${group.name} lacks its ${key}`
}

/** At rest, each group equals Git, except for named hotfixes and for the stopped values that a red pipeline names. */
export function* groupsEqualGit(evidence: Evidence): Iterable<string> {
  for (const request of evidence.requests.filter(one => one.git && !one.pipeline))
    yield `the pipeline of ${nameOf(request)} never ends`
  const last = evidence.between(evidence.healedAt, Infinity, 'rerun')[0]
  for (const group of last === undefined ? [] : evidence.history.groups) {
    const named = last?.pipeline?.stopped.flatMap(one => (one.groups.includes(group.name) ? one.keys : []))
    const missing = last && unexplainedKeys(evidence, last, group)
    if (String(missing?.toSorted()) !== String(named?.sort()))
      yield `${group.name} lacks [${String(missing)}], but the pipeline names [${String(named)}]`
  }
}

/** The undo of one merge is no decision against another, whose values later pipelines would then leave out. */
export function* onlyUsersAbort(evidence: Evidence): Iterable<string> {
  if (evidence.accepted('abort', 'cancel --abort', 'rollout undo', 'config undo').length > 0) return
  const undone = evidence.accepted('job undo').flatMap(one => evidence.family(evidence.targetOf(one)))
  for (const { pipeline } of evidence.requests)
    for (const { cause, job, text } of pipeline?.stopped ?? [])
      if (cause === 'aborted' && !undone.some(one => one.job === job))
        yield `nobody stopped that job: ${text}`
}

/** Once processes accept every value, the printed commands turn the pipeline green. */
export function* commandsContinue({ requests }: Evidence): Iterable<string> {
  const { pipeline } = requests.findLast(one => one.pipeline) ?? {}
  if (pipeline?.state === 'stopped') yield `the pipeline stays red: ${pipeline.stopped[0]?.text}`
}

/**
 * A group that commits a merge's value, or the correction of a stopped one, has no older value in its other keys.
 * A hotfix takes its key out of the merge.
 */
export function* wholeCommits(evidence: Evidence): Iterable<string> {
  for (const { at, group, values, before } of evidence.events('commits'))
    for (const one of evidence.between(0, at, 'write').filter(({ git }) => git)) {
      const laterOf = (key: string) => writesOf(evidence, key, one.at, at)
      const keys = keysOf(group.paths).filter(
        key => key in one.changes && laterOf(key).every(({ git }) => git),
      )
      const writerOf = (key: string) =>
        [one, ...laterOf(key)].findLast(({ changes }) => has(changes, key, values[key]))
      const isCorrection = ({ operation, at: mergedAt }: Request): boolean =>
        operation.do === 'write' &&
        mergedAt > (one.pipeline?.at ?? Infinity) &&
        keys.some(key => committedAt(evidence, group, mergedAt)[key] !== one.changes[key])
      // A removal has no unique value, so it may be that of an earlier merge that was still open.
      const isEarlierRemoval = (key: string): boolean =>
        values[key] === undefined &&
        writesOf(evidence, key, 0, one.at).some(
          other => other !== one && has(other.changes, key, undefined) && (other.end?.at ?? Infinity) > at,
        )
      const arrives = (key: string): boolean =>
        values[key] !== before[key] &&
        !isEarlierRemoval(key) &&
        writerOf(key) !== undefined &&
        (writerOf(key) === one || laterOf(key).every(isCorrection))
      if (keys.some(arrives) && keys.some(key => writerOf(key) === undefined))
        yield `${group.name} commits half of ${nameOf(one)}: ${valuesText(values, keys)}`
    }
}

/** The merges that share no key with another write, and that no user stopped or retried. */
function loneMerges(evidence: Evidence): readonly Request[] {
  if (evidence.history.git !== 'skip-rejected') return []
  return evidence
    .accepted('write')
    .filter(
      one =>
        one.git &&
        Object.keys(one.changes).every(key => writesOf(evidence, key, 0, Infinity).length === 1) &&
        !evidence.requests.some(other => evidence.targetOf(other) === one),
    )
}

/** Neither the rejection nor the undo of another merge costs a good merge its values. */
export function* neighborsArrive(evidence: Evidence): Iterable<string> {
  if (evidence.accepted('abort', 'cancel --abort', 'rollout undo', 'config undo').length > 0) return
  for (const one of loneMerges(evidence).filter(
    ({ operation }) => operation.do === 'write' && !operation.badIn,
  ))
    for (const group of evidence.history.groups)
      for (const key of keysOf(group.paths).filter(own => own in one.changes))
        if (committedAt(evidence, group, evidence.healedAt)[key] !== one.changes[key])
          yield `${group.name} never gets ${key} of ${nameOf(one)}`
}

export function* rejectedStaysOut(evidence: Evidence): Iterable<string> {
  for (const one of loneMerges(evidence))
    for (const { at, group, values, before } of one.end?.state === 'failed'
      ? evidence.events('offers')
      : []) {
      const isOffered = changedKeys(before, values).some(key => has(one.changes, key, values[key]))
      if (isOffered && at > (one.end?.at ?? 0) && at < evidence.healedAt)
        yield `${group.name} offers a value of the failed ${nameOf(one)} again`
    }
}
