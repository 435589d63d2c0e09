// Judges histories, and reduces a failing one to a short trace.
import { drawHistory, type History, type Operation } from './draw-history.test.kit.ts'
import { changedKeys, type Evidence, nameOf, type Request, valuesText } from './evidence.test.kit.ts'
import { goodSurvives, validPasses } from './failure-properties.test.kit.ts'
import { pause, schemas, undo, wholeJobs } from './gate-properties.test.kit.ts'
import * as gitProperties from './git-properties.test.kit.ts'
import * as jobProperties from './job-properties.test.kit.ts'
import * as paceProperties from './pace-properties.test.kit.ts'
import { runHistory } from './run-history.test.kit.ts'

const PROPERTIES = {
  schemas,
  wholeJobs,
  undo,
  pause,
  ...jobProperties,
  ...paceProperties,
  goodSurvives,
  validPasses,
}

const GIT_PROPERTIES = { ...gitProperties, order: jobProperties.order, jobsEnd: jobProperties.jobsEnd }

/** Returns the first violation of each property. */
export function violationsOf(evidence: Evidence): ReadonlyMap<string, string> {
  const found = new Map<string, string>(evidence.crash === undefined ? [] : [['crash', evidence.crash]])
  for (const [name, property] of Object.entries(evidence.history.git ? GIT_PROPERTIES : PROPERTIES)) {
    const [first] = property(evidence)
    if (first !== undefined) found.set(name, first)
  }
  return found
}

/** Returns the failing seeds of an inclusive range, by property. */
export async function checkSeeds(first: number, last: number, draw = drawHistory) {
  const failures: Record<string, { seed: number; violation: string }[]> = {}
  for (let seed = first; seed <= last; seed++)
    for (const [name, violation] of violationsOf(await runHistory(draw(seed))))
      (failures[name] ??= []).push({ seed, violation })
  return failures
}

/** Removes and simplifies operations for as long as the property still fails. */
export async function shrink(failing: Evidence, property: string): Promise<Evidence> {
  let best = failing
  for (let index = failing.history.operations.length - 1; index >= 0; index--)
    for (const history of simplerAt(best.history, index)) {
      const evidence = await runHistory(history)
      if (!violationsOf(evidence).has(property)) continue
      best = evidence
      break
    }
  return best === failing ? best : shrink(best, property)
}

function* simplerAt(history: History, index: number): Iterable<History> {
  const replaced = (...by: Operation[]) => ({
    ...history,
    operations: history.operations.toSpliced(index, 1, ...by),
  })
  const one = history.operations[index]
  yield replaced()
  if (one?.do !== 'write') return
  if (one.as !== 'edit' && !history.git) yield replaced({ ...one, as: 'edit' })
  if (one.isUrgent) yield replaced({ ...one, isUrgent: false })
  if (one.badIn !== undefined) yield replaced({ ...one, badIn: undefined })
  const keys = [...one.set, ...one.remove]
  for (const key of keys.length > 1 ? keys : [])
    yield replaced({
      ...one,
      set: one.set.filter(own => own !== key),
      remove: one.remove.filter(own => own !== key),
    })
}

/** Prints operations, changes in groups and job results in order. Job IDs appear as the numbers of their requests. */
export function traceOf(evidence: Evidence): string {
  const { history, requests, final } = evidence
  const lines: string[] = []
  for (const one of requests) {
    if (one.operation.do !== 'resume' || one.refusal === undefined) lines[one.at] = requestText(one)
    const successor = one.successor === undefined ? '' : ` (taken over by ${one.successor})`
    if (one.end) lines[one.end.at] = `    ${nameOf(one)} ${one.end.state}${successor} ${one.end.reason}`
    const { at, state, stopped = [] } = one.pipeline ?? {}
    const causes = stopped.map(({ keys, job, cause }) => `, ${keys.join(' ')} of ${job} ${cause}`).join('')
    if (at) lines[at] = `    the pipeline of ${nameOf(one)} is ${state}${causes}`
  }
  for (const { at, is, group, node, job, values, before } of evidence.events(
    'offers',
    'commits',
    'restores',
    'rejects',
  )) {
    const text = valuesText(values, changedKeys(before, values))
    if (text !== '') lines[at] = `    ${node ?? group.name} ${is} ${text} (${job})`
  }
  const text = [
    `groups: ${history.groups.map(({ name, after }) => (after ? `${name} after ${after}` : name)).join(', ')}`,
    ...lines.filter(Boolean),
    ...(final ? [`declared: ${valuesText(final.declared)}`] : []),
    ...(final?.nodes ?? []).map(({ name, values, held }) =>
      [`${name}: ${valuesText(values)}`, ...held].join(', holds '),
    ),
    ...[...violationsOf(evidence)].map(([name, violation]) => `FAILS ${name}: ${violation}`),
  ].join('\n')
  return requests.reduce((all, one) => (one.job ? all.replaceAll(one.job, nameOf(one)) : all), text)
}

function requestText({ operation: one, changes, repeats, refusal, behind, git }: Request): string {
  return [
    'id' in one && `#${one.id}`,
    one.do,
    'of' in one && `#${one.of}`,
    'group' in one && one.group,
    'path' in one && one.path,
    'node' in one && one.node,
    valuesText(changes),
    Object.keys(repeats).length > 0 && 'in a manifest',
    git && 'in Git',
    ...(one.do === 'write'
      ? [
          `by ${one.by}`,
          one.isUrgent && '--urgent',
          one.as === 'rollback-all' && one.as,
          one.badIn && `(bad in ${one.badIn})`,
        ]
      : []),
    behind && '(queues)',
    refusal && `REFUSED ${refusal.code}: ${refusal.message}`,
  ]
    .filter(Boolean)
    .join(' ')
}
