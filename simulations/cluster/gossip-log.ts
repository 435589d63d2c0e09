import type { MemberEvent, Output } from '../../runtime/network/gossip/core/step.ts'
import type { Member } from '../../runtime/network/gossip/core/member.ts'
import type { UdpHost } from '../../runtime/network/gossip/udp/udp-host.ts'
import type { Program, ProgramLife } from '../world/program.ts'
import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import type { MemberRecord } from '../../runtime/network/gossip/core/member-record.ts'
import type { Update } from '../../runtime/network/gossip/core/messages.ts'

/** A member of gossip in one life of its program, as the simulator sees it from outside. */
export interface MemberLife {
  readonly id: string
  readonly epoch: number
  readonly machine: string
  readonly program: ProgramLife
  /** True time at which it was bound; silent until then. */
  readonly atMs: number
  /** When it began to say farewell, or was closed, by itself. */
  silentSinceMs: number | undefined
  readonly member: Pick<Member, 'records' | 'self'>
}

/** What one member told its host about another. */
export interface GossipSighting {
  readonly atMs: number
  readonly observer: MemberLife
  readonly type: SightingType
  readonly subject: string
  /** The life of the subject that it is about. */
  readonly epoch: number
}

type SightingType =
  | 'MEMBER_JOINED'
  | 'MEMBER_ALIVE'
  | 'MEMBER_SUSPECT'
  | 'MEMBER_DEAD'
  | 'MEMBER_LEFT'
  | 'MEMBER_UPDATED'

/** Everything that members of a run told about one another, in order. It takes no part in anything. */
export class GossipLog {
  readonly lives: MemberLife[] = []
  readonly sightings: GossipSighting[] = []
  /** Machines whose members lie of others now, and what each draws its lies from. */
  readonly forgers = new Map<string, SeededRandom>()
  /** Members that noticed a contradiction, by its reason. */
  readonly conflicts = new Map<string, number>()

  /** A member began; the answer takes what it tells. */
  began(program: Program, host: UdpHost<Member>): (event: MemberEvent) => void {
    const { world, name: machine } = program.machine
    const { member } = host
    const { id, epoch } = member.self
    const times = { atMs: world.nowMs, silentSinceMs: undefined }
    const observer: MemberLife = { id, epoch, machine, program: program.life, ...times, member }
    this.lives.push(observer)
    const step = member.step.bind(member)
    member.step = input => {
      const result = step(input)
      const random = this.forgers.get(machine)
      if (random === undefined || !program.isAlive) return result
      return { ...result, outputs: [...result.outputs, ...forgeries(random, observer, this.lives)] }
    }
    const [leave, close] = [host.leave.bind(host), host.close.bind(host)]
    const note = (): void => {
      if (program.isAlive) observer.silentSinceMs ??= world.nowMs
    }
    host.leave = () => {
      note()
      leave()
    }
    host.close = () => {
      note()
      return close()
    }
    return event => {
      if (!program.isAlive) return
      if (event.type === 'MEMBER_CONFLICT')
        this.conflicts.set(event.reason, (this.conflicts.get(event.reason) ?? 0) + 1)
      if (!('member' in event)) return
      const { type, member: subject } = event
      world.trace.note(world.nowMs, type, program.name)
      if (type === 'MEMBER_DEAD' || type === 'MEMBER_SUSPECT')
        world.story.tell({
          atMs: world.nowMs,
          who: program.name,
          what: wordsOf(type, this.nameOf(subject.id)),
        })
      this.sightings.push({ atMs: world.nowMs, observer, type, subject: subject.id, epoch: subject.epoch })
    }
  }

  /** The machine that a member runs on. */
  nameOf(id: string): string {
    return this.lives.find(life => life.id === id)?.machine ?? id.slice(0, 8)
  }
}

function wordsOf(type: SightingType, name: string): string {
  return type === 'MEMBER_SUSPECT' ? `suspected ${name}, which did not respond` : `declared ${name} dead`
}

/** One step in so many of a forger carries a lie. */
const LIES_ONE_IN = 3
const LIES = 6
/** A step further than members believe when it comes from another than its subject. */
const LEAP = 2 ** 21

/**
 * A lie of a member, sealed as everything that it says: a life or a farewell of another without that one's proof, or an
 * accusation of a life that it has not begun or that is over. Told to those that have met the one that it is about; of
 * strangers anything can be said, until they are met.
 */
function forgeries(
  random: SeededRandom,
  forger: MemberLife,
  lives: readonly MemberLife[],
): readonly Output[] {
  if (random.integer(LIES_ONE_IN) > 0) return []
  const present = lives.filter(
    ({ program, silentSinceMs }) => program.end === undefined && silentSinceMs === undefined,
  )
  const hearer = present[random.integer(present.length)]
  const known = hearer === undefined ? [] : [...hearer.member.records()].filter(({ joined }) => joined)
  const victim = known[random.integer(known.length)]
  const choice = random.integer(LIES)
  const noise = random.bytes(64)
  if (hearer === undefined || victim === undefined || hearer === forger) return []
  if (victim.id === forger.id || victim.id === hearer.id) return []
  const update = lieOf(choice, victim, forger, noise)
  const { address } = hearer.member.self
  return [{ kind: 'datagram', to: address, message: { kind: 'gossip', updates: [update] } }]
}

function lieOf(choice: number, held: MemberRecord, forger: MemberLife, noise: Uint8Array): Update {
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
      return { state: 'suspect', id, epoch, incarnation: incarnation + LEAP, accusers }
  }
}
