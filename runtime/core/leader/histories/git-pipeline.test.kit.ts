// The guide's pipeline: applies the whole repository, and polls the condition of `konor wait --for=committed`.
import type { JobView } from '../../contract/views.ts'
import { SEES_ALL } from '../../governance/reader.ts'
import { ROOT } from '../core.test.kit.ts'
import { type Cluster, documentText } from './cluster.test.kit.ts'
import { entriesAt, pathsOf, type Values } from './draw-history.test.kit.ts'
import { changedKeys, type Evidence, pick, type Request } from './evidence.test.kit.ts'

/** Returns the repository before a moment. A refused pull request is not merged. */
export function repositoryAt({ requests }: Evidence, at: number): Values {
  return requests.findLast(one => one.at < at && one.git !== undefined)?.git ?? requests[0]?.declared ?? {}
}

/** Returns the changes of `git revert`. The keys that later commits changed stay. */
export function revertOf(evidence: Evidence, { at, changes }: Request): Values {
  const now = repositoryAt(evidence, Infinity)
  return pick(
    repositoryAt(evidence, at),
    Object.keys(changes).filter(key => now[key] === changes[key]),
  )
}

export async function merge(
  cluster: Cluster,
  evidence: Evidence,
  request: Request,
  redeliver?: string,
): Promise<JobView> {
  const before = repositoryAt(evidence, request.at)
  const git = { ...before, ...request.changes }
  request.changes = pick(git, changedKeys(before, git))
  const text = pathsOf(evidence.history.groups)
    .map(path => documentText('ConfigSet', path, { entries: entriesAt(path, git) }))
    .join('')
  const skipRejected = evidence.history.git === 'skip-rejected' || redeliver !== undefined
  const options = { keepEdits: true, skipRejected, ...(redeliver && { redeliver }) }
  const job = await cluster.writes.apply([{ file: 'git.yaml', text }], options, ROOT)
  request.git = git
  return job
}

export async function pollPipelines(cluster: Cluster, evidence: Evidence): Promise<void> {
  for (const request of evidence.requests) {
    if (request.git === undefined || request.job === undefined || request.pipeline !== undefined) continue
    const view = await cluster.reads.jobSubmission(request.job, SEES_ALL)
    if (view.state !== 'pending') request.pipeline = { ...view, at: evidence.tick() }
  }
}

/** Runs the first command that the last pipeline printed. After each failure, it tries the next one. */
export function continuePipeline(cluster: Cluster, evidence: Evidence, request: Request): Promise<JobView> {
  const { stopped = [] } = evidence.requests.findLast(one => one.pipeline)?.pipeline ?? {}
  const tries = evidence.requests.filter(one => one.operation.do === 'continue' && one !== request)
  const failures = tries.length - 1 - tries.findLastIndex(({ end }) => end?.state === 'succeeded')
  const command = stopped[failures % stopped.length]?.command ?? ''
  const last = command.split(' ').at(-1) ?? ''
  if (command.startsWith('konor job retry ')) return cluster.writes.retryJob(last, ROOT)
  if (command.startsWith('konor rollout retry ')) return cluster.writes.rollout(last, 'retry', ROOT)
  return merge(cluster, evidence, request, last)
}
