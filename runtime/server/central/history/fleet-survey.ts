import { subscriptionAddress } from '../../../../actors/domain/addresses.ts'
import { isKonorError, KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import {
  isAdopted,
  keepsLostValues,
  nodesWithLostValues,
  openJobsOf,
} from '../../../core/leader/adopted-groups.ts'
import { tokenLabelsOf } from '../../../core/leader/differing-keys.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import { isFromLostHistory, isLater, type SignedGeneration } from '../../../core/leader/commands/adopt.ts'
import type { AgentHello, GroupRun } from '../../../network/links/protocol.ts'
import type { AfterSurvey, HistoryGuard, SurveyResult } from '../link-host/revision-survey.ts'
import type { Digest } from '../../../../actors/domain/canonical/digest.ts'
import type { FleetDiffView, FleetGroupDiff } from '../../../core/contract/fleet-views.ts'
import { contextOf, isDone } from '../../../core/kernel/actor-record.ts'
import { decodeEntries } from '../../../core/manifest/canonical-entries.ts'
import type { Entries } from '../../../core/manifest/manifest-document.ts'
import { diffEntries, type EntryDiff, layerEntries } from '../../../core/planner/resolve-bundle.ts'
import { DecodedBlobs } from '../reads/decoded-blobs.ts'
import { ignoreStorageError } from '../reads/job-delivery.ts'
import { type Signer, signedGenerationOf } from './adoption.ts'
import { bundleFor } from '../../../../actors/domain/layering.ts'

/**
 * Maximum total size of the bundles that recovery mode holds in memory. Further groups are reported as different,
 * without a diff.
 */
const SURVEY_BYTES_MAX = 256 * 1024 * 1024
/** Maximum number of unknown node names, and of unknown group memberships, to store. */
const UNKNOWN_KEPT_MAX = 1_000

/** The newest generation of a group that a node has presented, with its bundle if this journal lacks it. */
interface Newest extends SignedGeneration {
  readonly bytes?: Uint8Array
}

/**
 * The link guard in recovery mode. It surveys what each connecting agent runs and then rejects the link. Results stay
 * in memory only, because agents without a central reconnect every few seconds.
 */
export class FleetSurvey implements HistoryGuard {
  readonly closed: KonorError
  /** Nodes that have reported what they run. */
  readonly reported = new Set<string>()
  /** Nodes whose agents are too old to report that. */
  readonly tooOld = new Set<string>()
  readonly unknownNodes = new Set<string>()
  readonly unknownGroups = new Set<string>()
  readonly #newest = new Map<string, Newest>()
  readonly #leader: Pick<Leader, 'view'>
  readonly #signer: Signer
  readonly #fetching = new Set<string>()

  constructor(leader: Pick<Leader, 'view'>, signer: Signer, why: string) {
    this.#leader = leader
    this.#signer = signer
    this.closed = new KonorError('KONOR_LINK_LOOKING', why)
  }

  async admit({ name, history }: AgentHello, node: string | undefined): Promise<AfterSurvey> {
    if (node === undefined && this.unknownNodes.size < UNKNOWN_KEPT_MAX) this.unknownNodes.add(name)
    if (node !== undefined && history === undefined) this.tooOld.add(node)
    if (node === undefined || history === undefined) throw this.closed
    return async surveyed => {
      for (const run of surveyed.runs) await this.#recordRun(node, run, surveyed)
      this.tooOld.delete(node)
      this.reported.add(node)
      throw this.closed
    }
  }

  /** Returns what a group's nodes run, if this journal lacks it. */
  missingRevisionOf(group: string): Newest | undefined {
    const newest = this.#newest.get(group)
    return newest && isFromLostHistory(this.#leader.view, group, newest) ? newest : undefined
  }

  async #recordRun(node: string, run: GroupRun, { fetch }: SurveyResult): Promise<void> {
    const { view } = this.#leader
    const { group, proof } = run
    if (groupNamed(view, group) === undefined || view.get(subscriptionAddress(group, node)) === undefined) {
      if (this.unknownGroups.size < UNKNOWN_KEPT_MAX) this.unknownGroups.add(group)
      return
    }
    const known = this.#newest.get(group)
    if (proof === undefined || this.#fetching.has(group)) return
    const lacksBytes =
      known?.digest === proof.digest && known.bytes === undefined && isFromLostHistory(view, group, known)
    if (!isLater(proof, known) && !lacksBytes) return
    const variant = signedGenerationOf(this.#signer, run, true)
    const signed = variant ?? signedGenerationOf(this.#signer, run)
    if (signed === undefined) return
    this.#newest.set(group, signed)
    // One variant does not show what the other nodes run, so the group is reported without a diff.
    if (variant !== undefined || !isFromLostHistory(view, group, signed)) return
    const heldBytes = [...this.#newest.values()].reduce((sum, { bytes }) => sum + (bytes?.length ?? 0), 0)
    if (heldBytes + signed.sizeBytes > SURVEY_BYTES_MAX) return
    this.#fetching.add(group)
    try {
      this.#newest.set(group, { ...signed, bytes: await fetch(signed) })
    } catch (cause) {
      // Another node may have the bundle.
      if (!isKonorError(cause, 'KONOR_LINK_BLOB_REFUSED')) throw cause
    } finally {
      this.#fetching.delete(group)
    }
  }
}

/**
 * Returns what would change on the nodes if this data were rolled out. In recovery mode, this comes from the nodes
 * that have connected. After a takeover, it comes from the groups that still run an adopted revision, and
 * from the plan of each one's next job. A group has no `changes` if its values are unknown or unreadable.
 */
export async function fleetDiff(
  leader: Pick<Leader, 'view' | 'getBlob'>,
  survey?: FleetSurvey,
): Promise<FleetDiffView> {
  const blobs = new DecodedBlobs(digest => leader.getBlob(digest))
  const changesTo = async (running: Entries, digest: Digest) =>
    diffEntries(effective(running), effective(await blobs.get(digest))).map(withoutPath)
  const groups: FleetGroupDiff[] = []
  for (const record of leader.view.list('group')) {
    const { name: group, policy, committed, shown } = contextOf(record)
    if (isDone(record) || committed === null) continue
    const { adopted } = committed
    const { digest } = bundleFor(committed)
    const beyond = survey?.missingRevisionOf(group)
    if (beyond !== undefined) {
      const changes =
        beyond.bytes && (await changesTo(decodeEntries(beyond.bytes), adopted?.instead ?? digest))
      groups.push({ group, policy, running: beyond.revision, ...(changes && { changes }) })
    } else if (adopted !== undefined) {
      const [job] = openJobsOf(leader.view, new Set([group]))
      const plan = job?.plan?.groups.find(one => one.group === group)
      const next = plan ? bundleFor(plan).digest : adopted.instead
      const changes =
        next === digest
          ? []
          : await blobs
              .get(digest)
              .then(running => changesTo(running, next))
              .catch(ignoreStorageError)
      groups.push({
        group,
        policy,
        running: committed.revision,
        ...(changes && { changes }),
        ...(job && { job: job.id }),
      })
    } else if (shown !== undefined && keepsLostValues(leader.view, group)) {
      groups.push({ group, policy, running: shown.revision, ...unadoptedChanges(leader, group) })
    }
  }
  return {
    changed: groups.some(({ changes }) => changes?.length !== 0),
    groups,
    ...(survey && { look: surveySummary(leader, survey) }),
  }
}

/** Central lacks the bundles that these nodes run, but their digests show whether the open jobs keep them. */
function unadoptedChanges(
  { view }: Pick<Leader, 'view'>,
  group: string,
): Pick<FleetGroupDiff, 'job' | 'changes'> {
  const nodes = nodesWithLostValues(view, group)
  const jobs = openJobsOf(view, new Set([group]))
  const changing = jobs.find(job => {
    const plan = job.plan?.groups.find(one => one.group === group)
    return (
      plan === undefined ||
      nodes.some(({ node, digest }) => digest !== bundleFor(plan, tokenLabelsOf(view, node)).digest)
    )
  })
  if (changing !== undefined) return { job: changing.id }
  return jobs[0] === undefined ? {} : { job: jobs[0].id, changes: [] }
}

/** Returns the groups whose running values a thaw may change. An adopted revision stays unless a job replaces it. */
export async function thawReverts(
  leader: Pick<Leader, 'view' | 'getBlob'>,
): Promise<readonly FleetGroupDiff[]> {
  return (await fleetDiff(leader)).groups.filter(
    ({ group, job, changes }) =>
      changes?.length !== 0 && (job !== undefined || !isAdopted(leader.view, group)),
  )
}

function surveySummary(
  { view }: Pick<Leader, 'view'>,
  survey: FleetSurvey,
): NonNullable<FleetDiffView['look']> {
  const nodes = view.list('node').flatMap(record => (isDone(record) ? [] : contextOf(record).name))
  return {
    told: survey.reported.size,
    unheard: nodes.filter(node => !survey.reported.has(node) && !survey.tooOld.has(node)).sort(),
    tooOld: [...survey.tooOld].sort(),
    unknownNodes: [...survey.unknownNodes].sort(),
    unknownGroups: [...survey.unknownGroups].sort(),
  }
}

/** A bundle does not record which path a value came from. */
function effective(entries: Entries) {
  return layerEntries([{ path: '', entries }])
}

function withoutPath(change: EntryDiff): EntryDiff {
  const { from: _, ...rest } = change
  return rest
}
