import type { JobOutcome } from '../../../../actors/job/context.ts'
import { configSetAddress } from '../../../../actors/domain/address.ts'
import { groupAddress, jobAddress, requestAddress } from '../../../../actors/domain/addresses.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import { contextOf } from '../../../core/kernel/actor-record.ts'
import type { Output } from '../../../core/kernel/input.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import { undoneRevision } from '../reads/job-view.ts'
import { formatNames } from '../../../lib/text/format-names.ts'

/** Maximum paths or groups per log line. The job lists all of them. */
export const NAMES_MAX = 8

/** These actions have their own, more detailed log lines. */
const LOGGED_ELSEWHERE = /^(alert\.|token\.redeem$|keyring\.advance$|cluster\.bootstrap$)/

/** The audit entry fields that are logged. Other details are omitted, because a log line must never contain a value. */
interface LoggedEntry {
  readonly actor: string
  readonly action: string
  readonly resource: string
  readonly outcome: 'accepted' | 'refused'
  readonly code?: string
  readonly trace?: string
  readonly message?: string
  readonly detail: {
    readonly job?: string
    readonly request?: { readonly id: string }
    readonly reason?: string
  }
}

/**
 * Logs one line per change, with its caller, resources, reason, outcome and trace ID. A job is logged when it
 * finishes, regardless of which central accepted it. Returns an unsubscribe function.
 */
export function logChanges(leader: Pick<Leader, 'view' | 'onFolded'>, logger: Logger): () => void {
  /** Keyed by open job, so bounded by `JOBS_OPEN_MAX`. */
  const open = new Map<string, LoggedEntry>()
  return leader.onFolded(({ outputs }) => {
    const accepted = new Set(outputs.filter(isOfType('job.accepted')).map(({ data }) => data['job']))
    for (const { data } of outputs.filter(isOfType('audit'))) {
      const entry = data as unknown as LoggedEntry
      const { job } = entry.detail
      if (job !== undefined && accepted.has(job)) open.set(job, entry)
      else if (!LOGGED_ELSEWHERE.test(entry.action)) logEntry(entry, logger)
    }
    for (const { data } of outputs.filter(isOfType('job.ended'))) {
      const { job, state } = data as { readonly job: string; readonly state: string }
      const fields = { ...jobFields(leader.view, job, open.get(job)), outcome: state, job }
      open.delete(job)
      // Always `info`, because similar warnings are aggregated and each change needs its own line.
      logger.info(fields, state === 'cancelled' ? 'a change was cancelled' : `a change ${state}`)
    }
  })
}

function isOfType(wanted: string): (output: Output) => boolean {
  return ({ type }) => type === wanted
}

function logEntry(entry: LoggedEntry, logger: Logger): void {
  const { actor: by, action, resource: what, outcome, code, trace: traceId, message, detail } = entry
  const fields = { by, action, what, why: message ?? detail.reason, outcome, code, traceId }
  if (outcome === 'refused') logger.warn(fields, 'a change was rejected')
  else logger.info(fields, action === 'config.reveal' ? 'sealed values were revealed' : 'a change was made')
}

/** `entry` is undefined if the job started under an earlier leader. */
function jobFields(view: StateView, id: string, entry: LoggedEntry | undefined): object {
  const record = view.get(jobAddress(id))
  // Finished jobs are bounded. If many finish at once, the first ones are already evicted.
  if (record === undefined)
    return { by: entry?.actor, action: entry?.action, what: entry?.resource, traceId: entry?.trace }
  const job = contextOf(record)
  const { touched, relayered, documents = [], outcomes, createdAtMs, finishedAtMs } = job
  const changed = [
    ...touched.map(configSetAddress),
    ...documents.map(({ address }) => address),
    ...relayered.map(groupAddress),
  ]
  const request = entry?.detail.request?.id
  return {
    by: job.by,
    action: entry?.action ?? job.kind,
    what: formatNames([...new Set(changed)], NAMES_MAX) || entry?.resource,
    why: job.message ?? titleOf(view, request),
    request,
    groups:
      formatNames(
        outcomes.map(one => outcomeText(view, id, one)),
        NAMES_MAX,
      ) || undefined,
    reason: causeOf(outcomes),
    code: job.error?.code,
    tookMs: finishedAtMs === null ? undefined : Math.max(0, finishedAtMs - createdAtMs),
    traceId: job.trace ?? undefined,
  }
}

/** Text after the first colon or semicolon may come from a process and may quote a value. */
function causeOf(outcomes: readonly JobOutcome[]): string | undefined {
  return outcomes.find(({ reason }) => reason !== null)?.reason?.split(/[:;]/, 1)[0]
}

/** Names a rolled back change by its own revision, not by the rollback's revision. */
function outcomeText(view: StateView, job: string, { group, revision, outcome }: JobOutcome): string {
  const own = undoneRevision(view, job, group, outcome) ?? revision
  return own === null ? `${group} ${outcome}` : `${group} r${own} ${outcome}`
}

function titleOf(view: StateView, request: string | undefined): string | undefined {
  const record = request === undefined ? undefined : view.get(requestAddress(request))
  return (record && contextOf(record).title) || undefined
}
