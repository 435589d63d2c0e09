import { subscriptionAddress } from '../../../../actors/vocabulary/addresses.ts'
import { isKonorError, KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import { groupNamed } from '../../../core/leader/lookups.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import { isBeyond, isLater, type Signed } from '../../../core/leader/commands/adopt.ts'
import type { AgentHello, GroupRun } from '../../../network/links/protocol.ts'
import type { AfterSurvey, HistoryGate, Surveyed } from '../link-host/survey.ts'
import type { Digest } from '../../../../actors/vocabulary/canonical/digest.ts'
import type { FleetDiffView, FleetGroupDiff } from '../../../core/contract/fleet-views.ts'
import { contextOf, isDone } from '../../../core/kernel/actor-record.ts'
import { decodeEntries } from '../../../core/manifest/canonical-entries.ts'
import type { Entries } from '../../../core/manifest/manifest-document.ts'
import { diffEntries, type EntryDiff, layerEntries } from '../../../core/planner/resolve-bundle.ts'
import { DecodedBlobs } from '../reads/decoded-blobs.ts'
import { type Signer, signedOf } from './adoption.ts'

/** Bundles of the fleet that a look holds in memory. Of further groups it is told that they differ, and not how. */
const LOOK_BYTES_MAX = 256 * 1024 * 1024
/** Names that keys give themselves which this journal does not know, and groups that it does not know a node in. */
const UNKNOWN_KEPT_MAX = 1_000

/** The newest generation of a group that a node has shown; with its bundle, where this journal lacks that. */
interface Newest extends Signed {
  readonly bytes?: Uint8Array
}

/**
 * The gate of a central that only looks: it asks each agent that comes what it runs, and then turns it away. What it
 * hears is kept in memory alone, since agents come again every few seconds while they have no central.
 */
export class FleetLook implements HistoryGate {
  readonly closed: KonorError
  /** Nodes that have said what they run. */
  readonly heard = new Set<string>()
  /** Nodes whose agents are too old to say it. */
  readonly tooOld = new Set<string>()
  readonly strangers = new Set<string>()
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
    if (node === undefined && this.strangers.size < UNKNOWN_KEPT_MAX) this.strangers.add(name)
    if (node !== undefined && history === undefined) this.tooOld.add(node)
    if (node === undefined || history === undefined) throw this.closed
    return async surveyed => {
      for (const run of surveyed.runs) await this.#note(node, run, surveyed)
      this.tooOld.delete(node)
      this.heard.add(node)
      throw this.closed
    }
  }

  /** What the nodes of a group run, where this journal lacks it. */
  beyond(group: string): Newest | undefined {
    const newest = this.#newest.get(group)
    return newest && isBeyond(this.#leader.view, group, newest) ? newest : undefined
  }

  async #note(node: string, run: GroupRun, { fetch }: Surveyed): Promise<void> {
    const { view } = this.#leader
    const { group, proof } = run
    if (groupNamed(view, group) === undefined || view.get(subscriptionAddress(group, node)) === undefined) {
      if (this.unknownGroups.size < UNKNOWN_KEPT_MAX) this.unknownGroups.add(group)
      return
    }
    const known = this.#newest.get(group)
    if (proof === undefined || this.#fetching.has(group)) return
    const lacksBytes =
      known?.digest === proof.digest && known.bytes === undefined && isBeyond(view, group, known)
    if (!isLater(proof, known) && !lacksBytes) return
    const signed = signedOf(this.#signer, run)
    if (signed === undefined) return
    this.#newest.set(group, signed)
    if (!isBeyond(view, group, signed)) return
    const heldBytes = [...this.#newest.values()].reduce((sum, { bytes }) => sum + (bytes?.length ?? 0), 0)
    if (heldBytes + signed.sizeBytes > LOOK_BYTES_MAX) return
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
 * What goes from the nodes when this data is rolled out to them. While it looks, a central knows that from the nodes
 * that have come; after a take-over, from the groups that are still on what it adopted.
 */
export async function fleetDiff(
  leader: Pick<Leader, 'view' | 'getBlob'>,
  look?: FleetLook,
): Promise<FleetDiffView> {
  const blobs = new DecodedBlobs(digest => leader.getBlob(digest))
  const changesTo = async (running: Entries, digest: Digest) =>
    diffEntries(effective(running), effective(await blobs.get(digest))).map(withoutPath)
  const groups: FleetGroupDiff[] = []
  for (const record of leader.view.list('group')) {
    const { name: group, policy, committed } = contextOf(record)
    if (isDone(record) || committed === null) continue
    const { adopted, digest } = committed
    const beyond = look?.beyond(group)
    if (beyond !== undefined) {
      const changes =
        beyond.bytes && (await changesTo(decodeEntries(beyond.bytes), adopted?.instead ?? digest))
      groups.push({ group, policy, running: beyond.revision, ...(changes && { changes }) })
    } else if (adopted !== undefined) {
      const changes = await changesTo(await blobs.get(digest), adopted.instead)
      groups.push({ group, policy, running: committed.revision, changes })
    }
  }
  return { changed: groups.length > 0, groups, ...(look && { look: heardBy(leader, look) }) }
}

function heardBy({ view }: Pick<Leader, 'view'>, look: FleetLook): NonNullable<FleetDiffView['look']> {
  const nodes = view.list('node').flatMap(record => (isDone(record) ? [] : contextOf(record).name))
  return {
    told: look.heard.size,
    unheard: nodes.filter(node => !look.heard.has(node) && !look.tooOld.has(node)).sort(),
    tooOld: [...look.tooOld].sort(),
    unknownNodes: [...look.strangers].sort(),
    unknownGroups: [...look.unknownGroups].sort(),
  }
}

/** A bundle does not say which path a value came from. */
function effective(entries: Entries) {
  return layerEntries([{ path: '', entries }])
}

function withoutPath(change: EntryDiff): EntryDiff {
  const { from: _, ...rest } = change
  return rest
}
