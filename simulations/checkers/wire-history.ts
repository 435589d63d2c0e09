import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { decodeCbor } from '../../actors/domain/canonical/decode-cbor.ts'
import { type Digest, digestOfBytes } from '../../actors/domain/canonical/digest.ts'
import { DeltaLog } from '../../agent/store/delta-log.ts'
import { openSlot, SLOTS } from '../../agent/store/sealed-files.ts'
import type { SimulatedFiles } from '../world/simulated-files.ts'
import { messageKind } from '../world/simulated-link.ts'
import type { WireMessage, World } from '../world/world.ts'
import type { GroupReport } from '../../actors/domain/report.ts'
import type { DesiredState } from '../../actors/domain/desired-state.ts'

type Fields = { readonly [key: string]: CborValue }

/** A link message, decoded from its bytes. */
export interface WireEntry {
  readonly atMs: number
  /** True if captured at the sender, false if captured at the receiver's handler. */
  readonly isSent: boolean
  /** Machine names. */
  readonly from: string
  readonly to: string
  /** Link number, in order of first use. */
  readonly link: number
  readonly t: string
  readonly body: Fields
  /**
   * For a sent report, the revisions that it reports as staged although a power loss would destroy their generation.
   */
  readonly notDurable?: readonly string[]
}

/** Message types that the checkers need. Excludes bundle chunks and heartbeats. */
const RECORDED_TYPES: ReadonlySet<string> = new Set(['hello', 'report', 'welcome', 'desire'])

/** Starts recording the messages on all links of a world. */
export function recordWire(world: World): readonly WireEntry[] {
  const entries: WireEntry[] = []
  const links = new Map<object, number>()
  /** The digest that each machine received for each revision of a group. */
  const digests = new Map<string, string>()
  world.onWire = ({ isSent, from, to, link, bytes }: WireMessage) => {
    const t = messageKind(bytes)
    if (t === undefined || !RECORDED_TYPES.has(t)) return
    const body = decodeCbor(bytes) as Fields
    const number = links.get(link) ?? links.size + 1
    links.set(link, number)
    const [sender, receiver] = [from.machine.name, to.machine.name]
    const entry = { atMs: world.nowMs, isSent, from: sender, to: receiver, link: number, t, body }
    if (!isSent && t === 'desire') {
      const { group, candidate, committed } = desiredStateIn(body)
      for (const one of [candidate, committed])
        if (one) digests.set(`${receiver} ${group}@${one.revision}`, one.digest)
    }
    const { files } = from.machine
    const isWatched = isSent && t === 'report' && !files.conditions.fakesSync
    const notDurable = (isWatched ? reportedGroups(body) : [])
      .filter(({ progress }) => progress?.phase === 'staged')
      .map(({ group, progress }) => `${group}@${progress?.revision}`)
      .filter(name => {
        const digest = digests.get(`${sender} ${name}`)
        return digest !== undefined && !files.isDurable(digest) && !isEmbeddedInState(files, digest)
      })
    entries.push(notDurable.length === 0 ? entry : { ...entry, notDurable })
  }
  return entries
}

/**
 * Returns whether the agent's newest durable state embeds the bundle, or deltas from a durable file. Also returns true
 * if a copy is corrupted, because it might have.
 */
function isEmbeddedInState(files: SimulatedFiles, digest: string): boolean {
  const key = Buffer.from(Buffer.from(files.durableBytes('seal.key') ?? []).toString(), 'hex')
  const copies = SLOTS.flatMap(slot => {
    const bytes = files.durableBytes(slot)
    return bytes === undefined ? [] : [openSlot(key, bytes)]
  })
  const sound = copies.filter(copy => typeof copy !== 'string')
  const newest = sound.toSorted((one, other) => other.counter - one.counter)[0]
  return (
    sound.length < copies.length ||
    new DeltaLog(newest?.deltas ?? []).chainTo(digest as Digest).some(({ base }) => files.isDurable(base)) ||
    (newest?.carried ?? []).some(bytes => digestOfBytes(bytes) === digest)
  )
}

/** Returns the groups of a report, from its link message or its journal input. */
export function reportedGroups(body: Fields): readonly GroupReport[] {
  return body['groups'] as unknown as readonly GroupReport[]
}

/** Returns the desired state in a `desire` message. */
export function desiredStateIn(body: Fields): DesiredState {
  return body['desire'] as unknown as DesiredState
}
