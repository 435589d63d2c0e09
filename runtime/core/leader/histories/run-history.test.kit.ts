// Performs a history through central's writes, and then lets the cluster come to rest.
import { isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Caller } from '../../contract/caller.ts'
import type { JobView } from '../../contract/job-views.ts'
import { checkFinalState } from '../check-invariants.ts'
import { ROOT, TestCore } from '../core.test.kit.ts'
import { checkInvariants } from '../invariants.test.kit.ts'
import { Cluster, documentText } from './cluster.test.kit.ts'
import {
  entriesAt,
  type History,
  keysOf,
  type Operation,
  pathOf,
  type User,
  type Write,
} from './draw-history.test.kit.ts'
import { changedKeys, Evidence, pick, type Request } from './evidence.test.kit.ts'
import { continuePipeline, merge, pollPipelines, revertOf } from './git-pipeline.test.kit.ts'

const SETTLE_STEPS = 7
const RECOVERY_STEPS_MAX = 300
const COMMANDS_MAX = 12

export async function runHistory(history: History): Promise<Evidence> {
  const evidence = new Evidence(history)
  const cluster = new Cluster(await TestCore.start(), evidence)
  try {
    await cluster.declare()
    for (const operation of history.operations) await perform(cluster, evidence, operation)
    await recover(cluster, evidence)
    if (history.git !== undefined) await turnGreen(cluster, evidence)
  } catch (thrown) {
    evidence.crash = thrown instanceof Error ? (thrown.stack ?? thrown.message) : String(thrown)
  } finally {
    await cluster.core.stop()
  }
  return evidence
}

function hasOpenJobs({ requests }: Evidence): boolean {
  return requests.some(({ job, end }) => job !== undefined && end === undefined)
}

/** Pauses end last, so that a paused value has time to escape. */
async function recover(cluster: Cluster, evidence: Evidence): Promise<void> {
  const run = (operation: Operation) => perform(cluster, evidence, operation)
  if (evidence.accepted('freeze').length > 0) await run({ do: 'thaw' })
  for (const { name, onlineSince } of cluster.nodes)
    if (onlineSince === Infinity) await run({ do: 'online', node: name })
  await run({ do: 'settle' })
  for (let step = 0; step < RECOVERY_STEPS_MAX && hasOpenJobs(evidence); step++) {
    if (step % SETTLE_STEPS === 0 && evidence.accepted('pause', 'offline').length > 0)
      for (const { name } of evidence.history.groups) await run({ do: 'resume', group: name })
    await cluster.wait()
    await pollPipelines(cluster, evidence)
  }
  await cluster.wait()
  if (hasOpenJobs(evidence)) return
  checkFinalState(cluster.core.kernel.state)
  evidence.final = await cluster.finalState()
}

/** Reruns the pipeline, and follows its advice until it is green. */
async function turnGreen(cluster: Cluster, evidence: Evidence): Promise<void> {
  evidence.healedAt = evidence.tick()
  for (let round = 0; round < COMMANDS_MAX; round++) {
    await perform(cluster, evidence, { do: 'rerun' })
    const rerun = evidence.requests.at(-1)
    await recover(cluster, evidence)
    if (rerun?.pipeline?.state !== 'stopped') return
    await perform(cluster, evidence, { do: 'continue' })
    await recover(cluster, evidence)
  }
}

async function perform(cluster: Cluster, evidence: Evidence, operation: Operation): Promise<void> {
  if ('of' in operation && evidence.numbered(operation.of)?.job === undefined) return
  const declared = await cluster.declared()
  const request: Request = { at: evidence.tick(), operation, by: 'root', declared, changes: {}, repeats: {} }
  evidence.requests.push(request)
  try {
    const job = await submit(cluster, evidence, request)
    // A control command and a repeated undo return an earlier job.
    if (job !== undefined && evidence.requestOf(job.id) === undefined) request.job = job.id
    request.behind = /behind job (\w+).*--supersede/.exec(String(job?.warnings))?.[1]
  } catch (thrown) {
    if (!isKonorError(thrown) || !/^KONOR_(ENGINE|REQUEST)/.test(thrown.code)) throw thrown
    request.refusal = thrown
  }
  if (operation.do === 'job undo' || operation.do === 'config undo') {
    const after = await cluster.declared()
    request.changes = pick(after, changedKeys(declared, after))
  }
  await cluster.observe()
  await pollPipelines(cluster, evidence)
  checkInvariants(cluster.core.kernel.state)
}

async function submit(cluster: Cluster, evidence: Evidence, request: Request): Promise<JobView | undefined> {
  const [{ writes }, { operation: one }] = [cluster, request]
  const target = evidence.targetOf(request)
  const { job = '', declared = {}, changes = {} } = target ?? {}
  switch (one.do) {
    case 'write':
      request.changes = { ...pick({}, one.remove), ...Object.fromEntries(one.set.map(key => [key, one.id])) }
      return evidence.history.git && one.as !== 'edit'
        ? merge(cluster, evidence, request)
        : write(cluster, request, one)
    case 'rerun':
      return merge(cluster, evidence, request)
    case 'continue':
      return continuePipeline(cluster, evidence, request)
    case 'job retry':
      return writes.retryJob(job, ROOT)
    case 'revert':
      if (evidence.history.git && target) {
        request.changes = revertOf(evidence, target)
        return merge(cluster, evidence, request)
      }
      request.changes = pick(declared, Object.keys(changes))
      return write(cluster, request, {
        as: one.id % 3 === 0 ? 'manifest' : 'edit',
        by: 'fee' in changes ? 'root' : 'shop',
        isUrgent: false,
      })
    case 'job undo':
      return writes.undoJob(job, ROOT)
    case 'config undo':
      return writes.changeEntries({ path: one.path, set: {}, remove: [], isRollback: true }, ROOT)
    case 'rollout undo':
      return writes.rollback(one.group, undefined, ROOT)
    case 'cancel':
    case 'cancel --abort':
      return writes.cancelJob(job, one.do === 'cancel' ? 'stop-after-current' : 'abort-and-observe', ROOT)
    case 'pause':
    case 'resume':
    case 'abort':
    case 'retry':
      return writes.rollout(one.group, one.do, callerOf(one.group === 'bank' ? 'bank' : 'root'))
    case 'keep':
      return writes.keepRunning(one.group, ROOT)
    case 'skip-wait':
      request.released = (await writes.skipWait(one.group, ROOT, false)).id
      break
    case 'freeze':
    case 'thaw':
      await cluster.core.submit(ROOT, one.do, {})
      break
    case 'answer':
      await cluster.answer(one.group)
      break
    case 'offline':
    case 'online':
      await cluster.setOnline(one.node, one.do === 'online')
      break
    case 'settle':
      for (let step = 0; step < SETTLE_STEPS && hasOpenJobs(evidence); step++) await cluster.wait()
      break
    case 'wait':
    case 'restart':
      await cluster[one.do]()
  }
  return undefined
}

function callerOf(user: User): Caller {
  return { ...ROOT, ...(user !== 'root' && { principal: `key/${user}` }), message: 'why' }
}

/** An edit of several paths is an import. It becomes a manifest if it is urgent or removes a key. */
async function write(
  { writes }: Cluster,
  request: Request,
  { as, by, isUrgent: urgent }: Pick<Write, 'as' | 'by' | 'isUrgent'>,
): Promise<JobView | undefined> {
  request.by = by
  const { changes, declared } = request
  const paths = [...new Set(Object.keys(changes).map(pathOf))]
  const remove = Object.keys(changes).filter(key => changes[key] === undefined)
  const edits = paths.map(path => ({ path, set: entriesAt(path, changes) }))
  const [first] = edits
  if (first === undefined) return undefined
  if (as === 'edit' && edits.length === 1)
    return writes.changeEntries({ ...first, remove, urgent }, callerOf(by))
  if (as === 'edit' && !urgent && remove.length === 0) return writes.importEntries(edits, callerOf(by))
  const all = { ...declared, ...changes }
  request.changes = pick(all, changedKeys(declared, all))
  request.repeats = pick(
    all,
    keysOf(paths).filter(key => !(key in request.changes)),
  )
  const text = paths.map(path => documentText('ConfigSet', path, { entries: entriesAt(path, all) })).join('')
  const onFailure = as === 'rollback-all' ? as : 'keep'
  return writes.apply([{ file: 'history.yaml', text }], { urgent, onFailure }, callerOf(by))
}
