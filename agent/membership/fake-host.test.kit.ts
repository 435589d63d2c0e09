import type { MemberEvent } from '../../runtime/network/gossip/core/step.ts'
import type { Member } from '../../runtime/network/gossip/core/member.ts'
import type { MemberRecord } from '../../runtime/network/gossip/core/member-record.ts'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { UdpHostOptions } from '../../runtime/network/gossip/udp/udp-host.ts'
import { createRecordSigner } from '../../runtime/network/gossip/wire/member-identity.ts'
import type { GossipHost } from './gossip-host.ts'

/** A fake member without a network. The test supplies the members that it sees. */
class FakeGossipHost {
  readonly options: UdpHostOptions<Member>
  readonly #member: Member
  readonly others: MemberRecord[] = []
  readonly asked: (readonly string[])[] = []
  readonly described: string[] = []
  isClosed = false
  hasLeft = false

  constructor(options: UdpHostOptions<Member>) {
    const { identity, clusterId, bind, clock } = options
    this.options = options
    const seal = createRecordSigner(identity, clusterId)
    this.#member = options.createMember({ id: identity.id, address: bind, nowMs: clock.monotonicMs(), seal })
  }

  get epoch(): number {
    return this.#member.self.epoch
  }

  show(index: number, status: MemberRecord['status'] = 'alive'): void {
    const record: MemberRecord = {
      id: `${index}`.padStart(32, '0'),
      address: `10.0.0.${index}:7602`,
      status,
      epoch: 1,
      incarnation: 0,
      accusers: [],
      joined: true,
      sinceMs: 0,
    }
    this.others.push(record)
    this.emit({ type: 'MEMBER_JOINED', member: record })
  }

  emit(event: MemberEvent): void {
    this.options.onEvent(event)
  }

  asHost(): GossipHost {
    const { options, others } = this
    const { self } = this.#member
    const unused = (): never => {
      throw new Error('a fake host has no streams')
    }
    return {
      address: options.bind,
      keyring: options.keyring,
      member: {
        self,
        get: id => others.find(one => one.id === id),
        records: () => others,
        get liveCount() {
          return others.length + 1
        },
      },
      get stats(): never {
        return unused()
      },
      join: seeds => void this.asked.push(seeds),
      leave: () => {
        this.hasLeft = true
        this.emit({ type: 'SELF_LEFT' })
      },
      describe: ({ metaHash }) => void (metaHash === undefined || this.described.push(metaHash)),
      request: unused,
      serve: unused,
      serveEnvelopes: unused,
      requestEnvelope: unused,
      close: async () => void (this.isClosed = true),
    }
  }
}

/** Starts fake hosts, and rejects addresses that are in use. */
export class FakeGossipNetwork {
  readonly hosts: FakeGossipHost[] = []
  readonly taken = new Set<string>()
  readonly refused: string[] = []

  readonly start = async (options: UdpHostOptions<Member>): Promise<GossipHost> => {
    if (this.taken.has(options.bind)) {
      this.refused.push(options.bind)
      throw new KonorError('KONOR_GOSSIP_BIND', `${options.bind} is taken`)
    }
    const host = new FakeGossipHost(options)
    this.hosts.push(host)
    return host.asHost()
  }

  get last(): FakeGossipHost {
    const host = this.hosts.at(-1)
    if (host === undefined) throw new Error('no member was started')
    return host
  }
}
