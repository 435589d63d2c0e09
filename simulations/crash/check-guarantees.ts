import assert from 'node:assert/strict'
import type { AuditView, JobView, RevisionView } from '../../runtime/core/contract/views.ts'
import type { CrashCluster, Reader } from './crash-cluster.ts'

/**
 * Checks a cluster's guarantees from outside after a crash: no accepted job is lost, a repeated request returns the
 * same job, each change has one audit entry, and no process sees an unreported rollback.
 */
export async function checkGuarantees(cluster: CrashCluster): Promise<void> {
  await checkJobs(cluster)
  await checkRepetition(cluster)
  await checkAudit(cluster)
  await checkObservations(cluster)
}

/** Checks that every job acknowledged with 202 exists and has ended, and that no other job exists. */
async function checkJobs({ control }: CrashCluster): Promise<void> {
  const jobs = new Map((await control.all<JobView>('/api/v1/jobs')).map(job => [job.id, job]))
  for (const { job: id, request } of control.accepted) {
    const job = jobs.get(id)
    assert(job !== undefined, `the accepted job ${id} (${request.method} ${request.path}) is gone`)
    const hasReason = job.state === 'paused' && job.reason !== undefined
    const hasEnded = ['succeeded', 'failed', 'cancelled'].includes(job.state)
    assert(hasEnded || hasReason, `job ${id} neither ended nor has a reason: ${JSON.stringify(job)}`)
    jobs.delete(id)
  }
  assert.deepEqual([...jobs.keys()], [], 'jobs that no caller was acknowledged for')
}

/** Checks that the latest writes return the same jobs when repeated with their idempotency keys. */
async function checkRepetition({ control }: CrashCluster): Promise<void> {
  for (const accepted of control.accepted.slice(-7)) {
    const { method, path } = accepted.request
    assert.equal(
      await control.repeat(accepted),
      accepted.job,
      `${method} ${path} became another job when repeated`,
    )
  }
}

/** Checks that each accepted job has exactly one audit entry. */
async function checkAudit({ control }: CrashCluster): Promise<void> {
  const entries = await control.all<AuditView>('/api/v1/audit')
  const count = new Map<string, number>()
  for (const { outcome, detail } of entries) {
    if (outcome !== 'accepted' || typeof detail['job'] !== 'string') continue
    count.set(detail['job'], (count.get(detail['job']) ?? 0) + 1)
  }
  for (const { job } of control.accepted) assert.equal(count.get(job), 1, `audit entries of job ${job}`)
}

/**
 * Checks that each revision has one content, and that a process sees an older revision only after its agent logged a
 * fallback.
 */
async function checkObservations(cluster: CrashCluster): Promise<void> {
  const digests = new Map<string, string>()
  for (const group of cluster.groups) {
    for (const { revision, digest } of await cluster.control.all<RevisionView>(
      `/api/v1/groups/${group}/revisions`,
    ))
      digests.set(`${group}@${revision}`, digest)
  }
  for (const reader of cluster.readers) checkReader(cluster, reader, digests)
}

function checkReader(cluster: CrashCluster, reader: Reader, digests: Map<string, string>): void {
  const last = new Map<string, { readonly revision: number; readonly activation: number }>()
  for (const observation of cluster.observationsOf(reader)) {
    const { instance, group, revision, activation, digest } = observation
    if (activation === 0) continue
    const description = `${instance} saw ${JSON.stringify(observation)}`
    const known = digests.get(`${group}@${revision}`) ?? digest
    assert.equal(digest, known, `${description}, which is not what revision ${revision} holds`)
    digests.set(`${group}@${revision}`, digest)
    const before = last.get(group) ?? { revision: 0, activation: 0 }
    assert(activation >= before.activation, `${description} after activation ${before.activation}`)
    if (activation === before.activation) assert.equal(revision, before.revision, description)
    if (revision < before.revision)
      assert(
        isAnnounced(cluster, reader.node, group, activation),
        `${description} after ${before.revision}, unannounced`,
      )
    last.set(group, { revision, activation })
  }
}

/** Returns whether the node's agent logged this activation as a fallback. */
function isAnnounced(cluster: CrashCluster, node: string, group: string, activation: number): boolean {
  return cluster.fallbacksOf(node).some(one => one.group === group && one.activation === activation)
}
