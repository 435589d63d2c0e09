import type { JobOutcome } from '../../../../actors/job/context.ts'
import { configSetAddress } from '../../../../actors/vocabulary/address.ts'
import { groupAddress, jobAddress, requestAddress } from '../../../../actors/vocabulary/addresses.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import { contextOf } from '../../../core/kernel/actor-record.ts'
import type { Output } from '../../../core/kernel/input.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import { undoneRevision } from '../reads/job-view.ts'

/** Paths and groups that one line names; the job has all of them. */
export const NAMES_MAX = 8

/** These have lines of their own, with more in them. */
const LOGGED_ELSEWHERE = /^(alert\.|token\.redeem$|keyring\.advance$|cluster\.bootstrap$)/

/** What is taken from an entry of the audit. Its other details stay there: a line must never hold a value. */
interface Asked {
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
 * Writes one line for each change: who, what, why, how it ended, and its trace id. A job has its line when it ends,
 * whichever central accepted it. Answers how to stop.
 */
export function logChanges(leader: Pick<Leader, 'view' | 'onFolded'>, logger: Logger): () => void {
  /** By job, until it ends: so at most `JOBS_OPEN_MAX`. */
  const open = new Map<string, Asked>()
  return leader.onFolded(({ outputs }) => {
    const accepted = new Set(outputs.filter(isOf('job.accepted')).map(({ data }) => data['job']))
    for (const { data } of outputs.filter(isOf('audit'))) {
      const asked = data as unknown as Asked
      const { job } = asked.detail
      if (job !== undefined && accepted.has(job)) open.set(job, asked)
      else if (!LOGGED_ELSEWHERE.test(asked.action)) logAsked(asked, logger)
    }
    for (const { data } of outputs.filter(isOf('job.ended'))) {
      const { job, state } = data as { readonly job: string; readonly state: string }
      const fields = { ...jobFields(leader.view, job, open.get(job)), outcome: state, job }
      open.delete(job)
      // Not a warning, whatever its end: warnings of one sort are counted, and each change keeps its line.
      logger.info(fields, state === 'cancelled' ? 'a change was cancelled' : `a change ${state}`)
    }
  })
}

function isOf(wanted: string): (output: Output) => boolean {
  return ({ type }) => type === wanted
}

function logAsked(asked: Asked, logger: Logger): void {
  const { actor: by, action, resource: what, outcome, code, trace: traceId, message, detail } = asked
  const fields = { by, action, what, why: message ?? detail.reason, outcome, code, traceId }
  if (outcome === 'refused') logger.warn(fields, 'a change was rejected')
  else logger.info(fields, action === 'config.reveal' ? 'sealed values were revealed' : 'a change was made')
}

/** `asked` is missing where the job began under an earlier leader. */
function jobFields(view: StateView, id: string, asked: Asked | undefined): object {
  const record = view.get(jobAddress(id))
  // Ended jobs are bounded: of very many that end at once the first are forgotten already.
  if (record === undefined)
    return { by: asked?.actor, action: asked?.action, what: asked?.resource, traceId: asked?.trace }
  const job = contextOf(record)
  const { touched, relayered, documents = [], outcomes, createdAtMs, finishedAtMs } = job
  const changed = [
    ...touched.map(configSetAddress),
    ...documents.map(({ address }) => address),
    ...relayered.map(groupAddress),
  ]
  const request = asked?.detail.request?.id
  return {
    by: job.by,
    action: asked?.action ?? job.kind,
    what: named([...new Set(changed)]) ?? asked?.resource,
    why: job.message ?? titleOf(view, request),
    request,
    groups: named(outcomes.map(one => outcomeText(view, id, one))),
    reason: causeOf(outcomes),
    code: job.error?.code,
    tookMs: finishedAtMs === null ? undefined : Math.max(0, finishedAtMs - createdAtMs),
    traceId: job.trace ?? undefined,
  }
}

/** What follows the first colon or semicolon may be the words of a program, and those may quote a value. */
function causeOf(outcomes: readonly JobOutcome[]): string | undefined {
  return outcomes.find(({ reason }) => reason !== null)?.reason?.split(/[:;]/, 1)[0]
}

/** A change that went back is named by its own revision, and not by the one that restored the old values. */
function outcomeText(view: StateView, job: string, { group, revision, outcome }: JobOutcome): string {
  const own = undoneRevision(view, job, group, outcome) ?? revision
  return own === null ? `${group} ${outcome}` : `${group} r${own} ${outcome}`
}

function titleOf(view: StateView, request: string | undefined): string | undefined {
  const record = request === undefined ? undefined : view.get(requestAddress(request))
  return (record && contextOf(record).title) || undefined
}

function named(names: readonly string[]): string | undefined {
  if (names.length === 0) return undefined
  const more = names.length > NAMES_MAX ? `, and ${names.length - NAMES_MAX} more` : ''
  return `${names.slice(0, NAMES_MAX).join(', ')}${more}`
}
