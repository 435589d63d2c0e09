import { JOBS_KEPT_MAX } from '../../../../actors/job/statechart.ts'
import type { JobContext } from '../../../../actors/job/context.ts'
import { jobAddress } from '../../../../actors/vocabulary/addresses.ts'
import { isKonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import type { Journal } from '../../../journal/journal.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { Output } from '../../../core/kernel/input.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { decodeOutputs } from '../../../core/kernel/record-codec.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import { ChangedKeys } from './changed-keys.ts'
import type { DecodedBlobs } from './decoded-blobs.ts'
import { AUDIT_OUTPUT } from './folded-feed.ts'
import { changesOfJob, type JobAudit } from './job-changes.ts'
import { OptionalReads } from './optional-reads.ts'

/** Maximum changes named in a summary. The rest are counted. */
const CHANGES_NAMED_MAX = 3
export const SUMMARY_CHARACTERS_MAX = 200

interface AuditDetail {
  readonly job?: string
  readonly policies?: readonly string[]
  readonly after?: Readonly<Record<string, unknown>>
  readonly documents?: readonly { readonly address: string; readonly digest: string | null }[]
  readonly orders?: readonly { readonly path: string; readonly to: string }[]
}

/**
 * Describes in one line what a job changed. Most summaries need only the state. Some also need two blobs or one journal
 * record, and those results are cached. While the journal is unavailable, such a summary has less detail.
 */
export class JobSummaries {
  readonly #journal: Pick<Journal, 'read'>
  readonly #keys: ChangedKeys
  readonly #reads: OptionalReads<JobAudit>
  readonly #audits = new Map<string, JobAudit | undefined>()

  constructor(journal: Pick<Journal, 'read'>, blobs: DecodedBlobs, clock: Clock) {
    this.#journal = journal
    this.#keys = new ChangedKeys(blobs, clock)
    this.#reads = new OptionalReads(clock)
  }

  /** A change at an address that `keep` rejects is neither named nor counted. */
  async of(view: StateView, id: string, keep?: (address: string) => boolean): Promise<string | undefined> {
    const job = contextAt(view, jobAddress(id))
    if (job === undefined) return undefined
    const all = await changesOfJob({ view, keys: this.#keys, audit: one => this.#auditOf(one) }, job)
    if (all.length === 0) return (await this.#auditOf(job)) && 'no changes'
    const visible = keep === undefined ? all : all.filter(({ address }) => keep(address))
    if (visible.length === 0) return undefined
    const texts = await Promise.all(visible.slice(0, CHANGES_NAMED_MAX).map(async change => change.text()))
    const more = visible.length - texts.length
    return oneLine(texts.join('; '), more > 0 ? `; and ${more} more` : '')
  }

  async #auditOf(job: JobContext): Promise<JobAudit | undefined> {
    if (this.#audits.has(job.id)) return this.#audits.get(job.id)
    return this.#reads.attempt(job.id, async () => {
      const audit = await readJobAudit(this.#journal, job)
      if (this.#audits.size >= JOBS_KEPT_MAX) this.#audits.delete(this.#audits.keys().next().value ?? '')
      this.#audits.set(job.id, audit)
      return audit
    })
  }
}

async function readJobAudit(
  journal: Pick<Journal, 'read'>,
  { id, createdSeq }: JobContext,
): Promise<JobAudit | undefined> {
  const isOfJob = ({ type, data }: Output): boolean =>
    type === AUDIT_OUTPUT && (data['detail'] as AuditDetail | undefined)?.job === id
  try {
    for await (const { outputs } of journal.read(createdSeq, createdSeq)) {
      const entry = decodeOutputs(outputs).find(isOfJob)
      return entry && jobAuditOf(entry)
    }
  } catch (thrown) {
    if (!isKonorError(thrown, 'KONOR_JOURNAL_COMPACTED')) throw thrown
  }
  return undefined
}

function jobAuditOf({ data }: Output): JobAudit {
  const { policies = [], after = {}, documents = [], orders = [] } = data['detail'] as AuditDetail
  return {
    action: String(data['action']),
    resource: String(data['resource']),
    policies,
    reordered: Object.keys(after),
    deleted: documents.filter(({ digest }) => digest === null).map(({ address }) => address),
    operations: new Map(orders.map(({ path, to }) => [path, to])),
  }
}

/** Terminals print the summary, so it holds no control characters. */
function oneLine(text: string, suffix: string): string {
  const characters = Array.from(text.replaceAll(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, ' '))
  const room = SUMMARY_CHARACTERS_MAX - suffix.length
  const shown = characters.length > room ? [...characters.slice(0, room - 1), '…'] : characters
  return shown.join('') + suffix
}
