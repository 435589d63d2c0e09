import type { MemberEvent, Output } from '../../runtime/network/gossip/core/step.ts'
import type { Member } from '../../runtime/network/gossip/core/member.ts'
import type { UdpHost } from '../../runtime/network/gossip/udp/udp-host.ts'
import type { Program, ProgramLifetime } from '../world/program.ts'
import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import type { MemberRecord } from '../../runtime/network/gossip/core/member-record.ts'
import type { Update } from '../../runtime/network/gossip/core/messages.ts'

/** One run of a gossip member, as the simulator observes it. */
export interface MemberLifetime {
  readonly id: string
  readonly epoch: number
  readonly machine: string
  readonly program: ProgramLifetime
  /** True time at which the member bound its socket. It sends nothing earlier. */
  readonly atMs: number
  /** When the member started a graceful leave or closed its socket voluntarily. */
  silentSinceMs: number | undefined
  readonly member: Pick<Member, 'records' | 'self'>
}

/** An event that one member emitted about another. */
export interface GossipObservation {
  readonly atMs: number
  readonly observer: MemberLifetime
  readonly type: ObservationType
  readonly subject: string
  /** The subject's epoch that the event refers to. */
  readonly epoch: number
}

type ObservationType =
  | 'MEMBER_JOINED'
  | 'MEMBER_ALIVE'
  | 'MEMBER_SUSPECT'
  | 'MEMBER_DEAD'
  | 'MEMBER_LEFT'
  | 'MEMBER_UPDATED'

/** Passive, ordered log of the events that gossip members emit about each other. */
export class GossipLog {
  readonly lifetimes: MemberLifetime[] = []
  readonly observations: GossipObservation[] = []
  /** Machines whose members currently forge updates about others, each with its random source. */
  readonly forgers = new Map<string, SeededRandom>()
  /** Number of detected conflicts by reason. */
  readonly conflicts = new Map<string, number>()

  /** Registers a started member and returns the listener for its events. */
  register(program: Program, host: UdpHost<Member>): (event: MemberEvent) => void {
    const { world, name: machine } = program.machine
    const { member } = host
    const { id, epoch } = member.self
    const times = { atMs: world.nowMs, silentSinceMs: undefined }
    const observer: MemberLifetime = { id, epoch, machine, program: program.lifetime, ...times, member }
    this.lifetimes.push(observer)
    const step = member.step.bind(member)
    member.step = input => {
      const result = step(input)
      const random = this.forgers.get(machine)
      if (random === undefined || !program.isAlive) return result
      return { ...result, outputs: [...result.outputs, ...forgeries(random, observer, this.lifetimes)] }
    }
    const [leave, close] = [host.leave.bind(host), host.close.bind(host)]
    const markSilent = (): void => {
      if (program.isAlive) observer.silentSinceMs ??= world.nowMs
    }
    host.leave = () => {
      markSilent()
      leave()
    }
    host.close = () => {
      markSilent()
      return close()
    }
    return event => {
      if (!program.isAlive) return
      if (event.type === 'MEMBER_CONFLICT')
        this.conflicts.set(event.reason, (this.conflicts.get(event.reason) ?? 0) + 1)
      if (!('member' in event)) return
      const { type, member: subject } = event
      world.trace.record(world.nowMs, type, program.name)
      if (type === 'MEMBER_DEAD' || type === 'MEMBER_SUSPECT')
        world.traceLog.add({
          atMs: world.nowMs,
          who: program.name,
          what: describeObservation(type, this.nameOf(subject.id)),
        })
      this.observations.push({ atMs: world.nowMs, observer, type, subject: subject.id, epoch: subject.epoch })
    }
  }

  /** Returns the name of the machine that a member runs on. */
  nameOf(id: string): string {
    return this.lifetimes.find(lifetime => lifetime.id === id)?.machine ?? id.slice(0, 8)
  }
}

function describeObservation(type: ObservationType, name: string): string {
  return type === 'MEMBER_SUSPECT' ? `suspected ${name}, which did not respond` : `declared ${name} dead`
}

/** On average, one in this many steps of a forger sends a forged update. */
const FORGERY_ONE_IN = 3
const FORGERY_KINDS = 6
/** An incarnation jump larger than members accept from a sender other than the subject. */
const INCARNATION_JUMP = 2 ** 21

/**
 * Forges an update, sealed like the forger's other messages. It is either an `alive` or `left` for another member
 * without a valid signature, or an accusation of a future or finished epoch. Only members that have met the subject
 * receive it, because members cannot verify claims about a stranger.
 */
function forgeries(
  random: SeededRandom,
  forger: MemberLifetime,
  lifetimes: readonly MemberLifetime[],
): readonly Output[] {
  if (random.integer(FORGERY_ONE_IN) > 0) return []
  const present = lifetimes.filter(
    ({ program, silentSinceMs }) => program.end === undefined && silentSinceMs === undefined,
  )
  const recipient = present[random.integer(present.length)]
  const known = recipient === undefined ? [] : [...recipient.member.records()].filter(({ joined }) => joined)
  const victim = known[random.integer(known.length)]
  const choice = random.integer(FORGERY_KINDS)
  const noise = random.bytes(64)
  if (recipient === undefined || victim === undefined || recipient === forger) return []
  if (victim.id === forger.id || victim.id === recipient.id) return []
  const update = forgedUpdate(choice, victim, forger, noise)
  const { address } = recipient.member.self
  return [{ kind: 'datagram', to: address, message: { kind: 'gossip', updates: [update] } }]
}

function forgedUpdate(choice: number, held: MemberRecord, forger: MemberLifetime, noise: Uint8Array): Update {
  const { id, epoch, incarnation, status, signature } = held
  const { address } = forger.member.self
  const accusers = [forger.id, id].toSorted()
  if (status !== 'alive' && status !== 'suspect' && choice % 2 === 0)
    return { state: choice === 0 ? 'suspect' : 'dead', id, epoch, incarnation, accusers }
  switch (choice) {
    case 0:
      return { state: 'alive', id, epoch: epoch + 1, incarnation: 0, address }
    case 1:
      return { state: 'alive', id, epoch, incarnation: incarnation + 1, address, signature: noise }
    case 2:
      return { state: 'left', id, epoch, incarnation, ...(signature && { signature }) }
    case 3:
      return { state: 'left', id, epoch, incarnation, signature: noise }
    case 4:
      return { state: 'dead', id, epoch: epoch + 1, incarnation: 0, accusers }
    default:
      return { state: 'suspect', id, epoch, incarnation: incarnation + INCARNATION_JUMP, accusers }
  }
}
