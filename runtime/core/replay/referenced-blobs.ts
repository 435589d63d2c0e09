import type { Digest } from '../../../actors/domain/canonical/digest.ts'
import { isKonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { RevisionContent } from '../../../actors/domain/group-plan.ts'
import { bundleDigests } from '../../../actors/domain/layering.ts'
import type { BlobReference, CheckOptions, OnProgress, StateRange } from '../../journal/blob-references.ts'
import type { Journal } from '../../journal/journal.ts'
import { RecentDigests } from '../../journal/recent-digests.ts'
import { silentLogger } from '../../lib/ports/logger.ts'
import { type ActorRecord, contextOf, isKind } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import type { Registry } from '../leader/module.ts'
import { openKernel } from '../leader/open-kernel.ts'
import { NO_ENTRIES_DIGEST } from '../planner/observed.ts'

/** A digest is listed again only after this many others. */
const RECENT_DIGESTS = 16_384

/**
 * Replays a journal, and yields the blobs that any state in the range references. A record alone does not show them,
 * because a rejected input may name a blob that was never stored. Throws `KONOR_KERNEL_DIVERGED` for a record that
 * folds differently, unless a checkpoint follows it and `onUnverified` receives the gap.
 */
export async function* referencedBlobs(
  registry: Registry,
  journal: Journal,
  { fromSeq, toSeq }: StateRange,
  options: CheckOptions = {},
): AsyncGenerator<BlobReference> {
  const { onProgress, onUnverified } = options
  const kernel = registry.createKernel()
  const finder = new ReferenceFinder()
  const checkpoint = fromSeq === 0 ? undefined : await journal.getCheckpoint(fromSeq)
  if (checkpoint !== undefined) kernel.restore(checkpoint.state)
  const startSeq = kernel.position.seq
  for (const actor of kernel.state.actors()) yield* finder.newIn(actor, startSeq)
  try {
    for await (const record of journal.read(startSeq + 1, toSeq)) {
      const changed = [...kernel.replay(record).changed()].flatMap(address => kernel.state.get(address) ?? [])
      yield* changed.flatMap(actor => finder.newIn(actor, record.seq))
      onProgress?.('records replayed', record.seq - startSeq)
    }
  } catch (thrown) {
    if (!isKonorError(thrown, 'KONOR_KERNEL_DIVERGED')) throw thrown
    // Central starts from the newest checkpoint, so an earlier record that folds differently must not stop a backup.
    const seq = kernel.position.seq + 1
    const nextSeq = await firstCheckpointIn(journal, { fromSeq: seq, toSeq })
    if (nextSeq === undefined || onUnverified === undefined) throw thrown
    onUnverified(`the values of records ${seq} to ${nextSeq} were not checked: ${thrown.message}`)
    yield* referencedBlobs(registry, journal, { fromSeq: nextSeq, toSeq }, options)
  }
}

/** The state at the head of a journal, and the blobs that any state since the newest checkpoint references. */
export interface ReplayedTail {
  readonly state: StateView
  readonly references: readonly BlobReference[]
}

/** Replays only what a start of central replays, so its cost does not grow with the history. Throws like that start. */
export async function replayTail(
  registry: Registry,
  journal: Journal,
  onProgress?: OnProgress,
): Promise<ReplayedTail> {
  let found = { finder: new ReferenceFinder(), references: [] as BlobReference[], startSeq: 0 }
  const { kernel } = await openKernel(
    registry,
    journal,
    silentLogger,
    ({ state, position: { seq } }, changed) => {
      if (changed === undefined) found = { finder: new ReferenceFinder(), references: [], startSeq: seq }
      const actors =
        changed === undefined ? state.actors() : [...changed].flatMap(one => state.get(one) ?? [])
      for (const actor of actors) for (const one of found.finder.newIn(actor, seq)) found.references.push(one)
      onProgress?.('records replayed', seq - found.startSeq)
    },
  )
  return { state: kernel.state, references: found.references }
}

async function firstCheckpointIn(
  journal: Journal,
  { fromSeq, toSeq }: StateRange,
): Promise<number | undefined> {
  const seq = (await journal.getCheckpoint(toSeq))?.seq
  if (seq === undefined || seq < fromSeq) return undefined
  return (await firstCheckpointIn(journal, { fromSeq, toSeq: seq - 1 })) ?? seq
}

/**
 * Knows which fields of the state name blobs. Most other digests are only fingerprints, such as those of a policy or
 * a secret. Add each new field that names a blob here.
 */
export class ReferenceFinder {
  readonly #listed = new RecentDigests<true>(RECENT_DIGESTS)
  /** Contexts are immutable and share their unchanged parts, so each part needs one visit. */
  readonly #visited = new WeakSet<object>()

  /** Returns an actor's references, without those that a recent call returned. */
  newIn(actor: ActorRecord, seq: number): BlobReference[] {
    return this.#digestsOf(actor).flatMap(digest => {
      if (digest === undefined || this.#listed.get(digest)) return []
      this.#listed.set(digest, true)
      return [{ digest, seq, owner: actor.address }]
    })
  }

  #digestsOf(actor: ActorRecord): readonly (Digest | undefined)[] {
    if (isKind(actor, 'configset')) {
      const { versions, manifest } = contextOf(actor)
      return [...this.#unvisited(versions).flatMap(one => [one.digest, one.versions]), manifest]
    }
    if (isKind(actor, 'group')) {
      const { committed, previous, candidate, lastRun, restoreTo, revisions } = contextOf(actor)
      return this.#ofRevisions([committed, previous, candidate, lastRun, restoreTo, ...revisions])
    }
    if (isKind(actor, 'job')) {
      const {
        plan,
        specs,
        submitted,
        scope,
        logs = [],
        groupValues = [],
        ownVersions = [],
      } = contextOf(actor)
      const entries = [...groupValues, ...ownVersions].map(one => one.digest)
      return [
        ...this.#unvisited([plan]).flatMap(one => [one.blob, ...this.#ofRevisions(one.groups)]),
        specs?.before,
        submitted,
        ...logs.map(one => one.digest),
        ...[...entries, ...(scope?.paths ?? []).map(one => one.whole)].filter(isStoredPin),
      ]
    }
    if (isKind(actor, 'stack')) {
      const { declared, order, next, touched, applied, previous, plan, state, kept } = contextOf(actor)
      const operations = [declared, order, next, touched, applied, previous]
      return [plan, state, kept, ...operations.flatMap(one => [one?.offer, one?.state])].map(
        one => one?.digest,
      )
    }
    if (isKind(actor, 'wait')) return this.#ofRevisions([contextOf(actor).plan])
    if (isKind(actor, 'proposal')) return [contextOf(actor).content, contextOf(actor).review]
    if (isKind(actor, 'offer'))
      return contextOf(actor).versions.flatMap(one => (one.deleted ? [] : one.digest))
    if (isKind(actor, 'upgrade')) return [contextOf(actor).to.digest]
    if (isKind(actor, 'turn')) return [contextOf(actor).from.digest, contextOf(actor).to.digest]
    return []
  }

  #ofRevisions(revisions: readonly (RevisionContent | null | undefined)[]): (Digest | undefined)[] {
    return this.#unvisited(revisions).flatMap(one => [
      ...bundleDigests(one),
      ...Object.values(one.pins)
        .map(pin => pin.digest)
        .filter(isStoredPin),
      one.adopted?.instead,
    ])
  }

  #unvisited<Part extends object>(parts: readonly (Part | null | undefined)[]): Part[] {
    const fresh = parts.filter((part): part is Part => !!part && !this.#visited.has(part))
    for (const part of fresh) this.#visited.add(part)
    return fresh
  }
}

/** The pin of an undeclared path has no blob. */
function isStoredPin(digest: Digest | undefined): boolean {
  return digest !== NO_ENTRIES_DIGEST
}
