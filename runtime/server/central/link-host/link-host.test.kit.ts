import { digestOfBytes } from '../../../../actors/domain/canonical/digest.ts'
import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import { encodeCanonical } from '../../../../actors/domain/canonical/encode-canonical.ts'
import type { GroupReport, Progress } from '../../../../actors/domain/report.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import { ADMIN, TestCore } from '../../../core/leader/core.test.kit.ts'
import { decodeCentralMessage, encodeAgentMessage } from '../../../network/links/link-codec.ts'
import type { KeyPair, Link, LinkTransport } from '../../../network/links/link.ts'
import { createMemoryTransport } from '../../../network/links/memory-link.ts'
import type { AgentMessage, CentralMessage } from '../../../network/links/protocol.ts'
import { createKeyPair } from '../../../network/links/secret-stream.ts'
import { type Faults, noFaults } from '../../../lib/ports/fault-points.ts'
import { type Logger, silentLogger } from '../../../lib/ports/logger.ts'
import { SeededRandom } from '../../../lib/ports/seeded-random.ts'
import type { HeartbeatSink } from '../../../monitoring/health/health-fleet.ts'
import type { LinkMembership } from '../membership/link-membership.ts'
import { leaderLinkGuard } from '../history/leader-link-guard.ts'
import { createLinkHost, type LinkHost } from './agent-links.ts'
import { REGISTRY } from '../../../modules.ts'

/** Number of event loop turns in which all work that needs no timer completes. */
const TURNS_TO_SETTLE = 30

/** Lets pending work complete without advancing the clock. */
export async function settle(): Promise<void> {
  for (let turn = 0; turn < TURNS_TO_SETTLE; turn++) await new Promise<void>(resolve => setImmediate(resolve))
}

/** Derives a deterministic key pair from a name. */
export function keyPairOf(name: string): KeyPair {
  return createKeyPair(Buffer.from(digestOfBytes(Buffer.from(name)), 'hex'))
}

export interface TestHostOptions {
  readonly hasTakenOver?: boolean
  readonly core?: TestCore
  readonly transport?: LinkTransport
  readonly listen?: string
  readonly faults?: Faults
  readonly logger?: Logger
  readonly membership?: LinkMembership
  readonly sink?: HeartbeatSink
  readonly centrals?: () => string
  /** Receives every fact except `hello`. */
  readonly submitFact?: Leader['submitFact']
}

/** A real leader behind a link host, with agents that the test scripts. */
export class TestHost {
  readonly core: TestCore
  readonly transport: LinkTransport
  readonly host: LinkHost
  readonly agents: TestAgent[] = []
  #tokens = 0

  private constructor(core: TestCore, transport: LinkTransport, host: LinkHost) {
    this.core = core
    this.transport = transport
    this.host = host
  }

  static async start(options: TestHostOptions = {}): Promise<TestHost> {
    const core = options.core ?? (await TestCore.start())
    const transport = options.transport ?? createMemoryTransport()
    const { leader } = core
    const host = await createLinkHost({
      leader: {
        registry: REGISTRY,
        get view() {
          return leader.view
        },
        get position() {
          return leader.position
        },
        submit: prepare => leader.submit(prepare),
        submitFact: (input, rebuild) =>
          input.route === 'hello' || options.submitFact === undefined
            ? leader.submitFact(input, rebuild)
            : options.submitFact(input, rebuild),
        answerIfRepeated: input => leader.answerIfRepeated?.(input),
        onFolded: listener => leader.onFolded(listener),
        getBlob: digest => leader.getBlob(digest),
        cachedBlob: digest => leader.cachedBlob?.(digest),
      },
      transport,
      keyPair: keyPairOf('central'),
      clusterId: 'c1',
      clock: core.clock,
      random: new SeededRandom('link-host'),
      logger: options.logger ?? silentLogger,
      faults: options.faults ?? noFaults,
      seals: leader.seals,
      ...(options.membership === undefined ? {} : { membership: options.membership }),
      ...(options.sink === undefined ? {} : { sink: options.sink }),
      ...(options.centrals === undefined ? {} : { centrals: options.centrals }),
      options: { listen: options.listen ?? 'central:0' },
      guard: leaderLinkGuard({
        leader,
        clock: core.clock,
        hasTakenOver: options.hasTakenOver ?? false,
        adoption: { adopt: async () => [] },
        seconds: { followsAnother() {}, followsThis() {} },
      }),
    })
    return new TestHost(core, transport, host)
  }

  async stop(): Promise<void> {
    for (const { link } of this.agents) link?.close()
    await this.host.stop()
    await this.core.stop()
  }

  /** Advances the clock in small steps, so that agents can respond between them. */
  async pass(ms: number): Promise<void> {
    for (let passedMs = 0; passedMs < ms; passedMs += 250) {
      this.core.clock.advanceBy(Math.min(250, ms - passedMs))
      await settle()
    }
  }

  /** Creates a join token for a group and returns its ID. The secret is the ID followed by `-secret`. */
  async token(group: string, uses = 100, more: { readonly ephemeral?: true } = {}): Promise<string> {
    const id = `token-${++this.#tokens}`
    const secretDigest = digestOfBytes(Buffer.from(`${id}-secret`))
    const expiresAtMs = this.core.clock.wallMs() + 86_400_000
    await this.core.submit(ADMIN, 'create-token', {
      id,
      group,
      uses,
      expiresAtMs,
      secretDigest,
      idempotency: null,
      ...more,
    })
    return id
  }

  /** Returns an agent with an open link that has sent nothing yet. */
  async dial(name: string, key = name): Promise<TestAgent> {
    const agent = new TestAgent(name, keyPairOf(key))
    await agent.dial(this.transport, this.host.address)
    this.agents.push(agent)
    return agent
  }

  /** Returns an agent that has joined the groups and received the welcome. */
  async join(name: string, ...groups: readonly string[]): Promise<TestAgent> {
    const agent = await this.dial(name)
    for (const group of groups) {
      agent.redeem(await this.token(group))
      await agent.next('redeemed')
    }
    await agent.welcomed()
    return agent
  }

  liveness(node: string): unknown {
    return (this.core.stateOf(`node/${node}` as never) as { liveness: string }).liveness
  }
}

type Kind = CentralMessage['t']
type Of<T extends Kind> = Extract<CentralMessage, { readonly t: T }>

/** The agent's end of a link. It never responds automatically. */
export class TestAgent {
  readonly name: string
  readonly keyPair: KeyPair
  link: Link | undefined
  readonly received: CentralMessage[] = []
  closed: Promise<unknown> = Promise.resolve()
  isOpen = false
  #read = 0
  #seq = 0
  #wake: () => void = () => {}

  constructor(name: string, keyPair: KeyPair) {
    this.name = name
    this.keyPair = keyPair
  }

  async dial(
    transport: LinkTransport,
    address: string,
    remotePublicKey: Uint8Array = keyPairOf('central').publicKey,
  ): Promise<void> {
    this.link = await transport.dial({
      address,
      keyPair: this.keyPair,
      remotePublicKey,
      timeoutMs: 10_000,
      handler: () => ({ onMessage: bytes => this.#take(bytes) }),
    })
    this.isOpen = true
    this.closed = this.link.closed.then(() => {
      this.isOpen = false
      this.#wake()
    })
  }

  send(message: AgentMessage): void {
    this.sendBytes(encodeAgentMessage(message))
  }

  sendRaw(value: CborValue): void {
    this.sendBytes(encodeCanonical(value))
  }

  sendBytes(bytes: Uint8Array): void {
    this.link?.send(bytes)
  }

  redeem(token: string, secret = `${token}-secret`): void {
    this.send({ t: 'redeem', token, secret, name: this.name })
  }

  hello(order = { timeline: 0, epoch: 0 }, more: object = {}): void {
    const hello = {
      t: 'hello',
      protocol: [1, 1],
      cluster: 'c1',
      name: this.name,
      version: '1.0.0',
      history: null,
    } as const
    this.send({ ...hello, ...order, labels: { tier: 'a' }, platform: { os: 'linux' }, ...more })
  }

  /** Sends `hello` and waits for the welcome. */
  async welcomed(): Promise<Of<'welcome'>> {
    this.hello()
    return this.next('welcome')
  }

  /** Reports one group and waits until the report is recorded. */
  async report(group: string, progress: Progress | null, active: number | null = null): Promise<number> {
    const seq = this.sendReport([reportOf(group, progress, active)])
    const { seq: recorded } = await this.next('recorded')
    return recorded === seq ? seq : Promise.reject(new Error(`recorded ${recorded}, not ${seq}`))
  }

  sendReport(groups: readonly GroupReport[], seq = ++this.#seq): number {
    this.send({ t: 'report', seq, groups })
    return seq
  }

  /** Returns the next unread message of a kind, skipping messages of other kinds. */
  async next<T extends Kind>(kind: T): Promise<Of<T>> {
    for (;;) {
      while (this.#read < this.received.length) {
        const message = this.received[this.#read++]
        if (message?.t === kind) return message as Of<T>
      }
      if (!this.isOpen) throw new Error(`the link closed before a ${kind} came`)
      await new Promise<void>(resolve => (this.#wake = resolve))
    }
  }

  all<T extends Kind>(kind: T): Of<T>[] {
    return this.received.filter((message): message is Of<T> => message.t === kind)
  }

  /** Returns the last desired state received for a group. */
  desire(group: string): Of<'desire'>['desire'] | undefined {
    return this.all('desire').findLast(({ desire }) => desire.group === group)?.desire
  }

  #take(bytes: Uint8Array): void {
    const message = decodeCentralMessage(bytes)
    if (message?.t === 'survey') this.send({ t: 'runs', groups: [], isLast: true })
    else if (message !== undefined) this.received.push(message)
    this.#wake()
  }
}

export function reportOf(
  group: string,
  progress: Progress | null,
  active: number | null = null,
): GroupReport {
  return { group, active, digest: null, activation: active ?? 0, progress, fallback: null, processes: 1 }
}
