import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import type { NodeView } from '../../runtime/core/contract/views.ts'
import { ControlClient } from '../crash/control-client.ts'
import { manifest } from '../crash/crash-cluster.ts'
import type { ChildProgram } from '../kit/child-program.test.kit.ts'
import { startCluster } from '../kit/cluster.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { spawnKonor } from '../kit/spawn-konor.test.kit.ts'

/** Log fields that show an agent's view of other members, and its own ID. */
interface LogFields {
  readonly msg?: string
  readonly event?: string
  readonly member?: string
  readonly members?: number
}

/** An agent started as a user would start it: with a token and no gossip flags. */
class AgentProgram {
  readonly name: string
  readonly #start: (name: string, token: string | undefined) => ChildProgram
  program: ChildProgram

  constructor(name: string, token: string, start: (name: string, token: string | undefined) => ChildProgram) {
    this.name = name
    this.#start = start
    this.program = start(name, token)
  }

  /** A restart needs no token. */
  restart(): void {
    this.program = this.#start(this.name, undefined)
  }

  get logLines(): readonly LogFields[] {
    const lines = this.program.stderr.split('\n').filter(line => line.startsWith('{') && line.endsWith('}'))
    return lines.map(line => JSON.parse(line) as LogFields)
  }

  get id(): string | undefined {
    return this.logLines.findLast(({ msg }) => msg === 'gossip started')?.member
  }

  /** Returns the events that the agent logged for a member, in order. */
  eventsOf(other: string | undefined): readonly string[] {
    return this.logLines.flatMap(({ event, member }) =>
      event !== undefined && member === other && member !== undefined ? [event] : [],
    )
  }

  believesAlive(other: string | undefined): boolean {
    return ['MEMBER_JOINED', 'MEMBER_ALIVE'].includes(this.eventsOf(other).at(-1) ?? '')
  }

  /** Number of members that the agent has met, including central. */
  get met(): number {
    return new Set(this.logLines.flatMap(({ event, member }) => (event === 'MEMBER_JOINED' ? [member] : [])))
      .size
  }
}

class GossipingCluster {
  readonly control: ControlClient
  readonly agents: AgentProgram[] = []
  readonly #t: ExecutionContext
  readonly #directory: string
  readonly #up: () => Promise<ChildProgram>
  central: ChildProgram

  private constructor(
    t: ExecutionContext,
    home: string,
    url: string,
    up: () => Promise<ChildProgram>,
    central: ChildProgram,
  ) {
    this.#t = t
    this.#directory = home
    this.#up = up
    this.control = new ControlClient(url, join(home, 'central', 'admin.key'))
    this.central = central
  }

  static async start(t: ExecutionContext, names: readonly string[]): Promise<GossipingCluster> {
    const { home, url, up } = await startCluster(t)
    const upFast = () => up('central', ['--gossip-preset', 'fast'])
    const cluster = new GossipingCluster(t, home, url, upFast, await upFast())
    const { control } = cluster
    const documents = [
      manifest('ConfigSet', { path: '/web' }, { entries: { limit: 1 } }),
      manifest('Group', { name: 'web' }, { sets: ['/web'], policy: 'eventual' }),
    ]
    await control.run({ method: 'POST', path: '/api/v1/apply', body: documents.join('\n') })
    const path = '/api/v1/groups/web/tokens'
    const { body } = await control.send<{ token: string }>('POST', path, { uses: names.length })
    for (const name of names) cluster.agents.push(new AgentProgram(name, body.token, cluster.#startAgent))
    await pollUntil(
      'everyone knows everyone, and central',
      () => cluster.agents.every(({ met }) => met === names.length),
      { onTimeout: () => cluster.describe() },
    )
    return cluster
  }

  async restartCentral(): Promise<void> {
    this.central = await this.#up()
  }

  async liveness(name: string): Promise<string> {
    return (await this.control.get<NodeView>(`/api/v1/nodes/${name}`)).liveness
  }

  describe(): string {
    return [this.central, ...this.agents.map(({ program }) => program)].map(one => one.describe()).join('\n')
  }

  readonly #startAgent = (name: string, token: string | undefined): ChildProgram => {
    const place = ['--data', join(this.#directory, name), '--socket', join(this.#directory, `${name}.sock`)]
    const args = ['agent', ...place, '--name', name, '--log-level', 'debug']
    return spawnKonor(this.#t, args, { env: { KONOR_TOKEN: token, KONOR_GOSSIP: undefined } })
  }
}

test.serial(
  'agents with only a token detect live, dead and left members, with and without central',
  async t => {
    t.timeout(3 * 60_000)
    const cluster = await GossipingCluster.start(t, ['n1', 'n2', 'n3'])
    const [n1, n2, n3] = cluster.agents
    if (!n1 || !n2 || !n3) return t.fail()
    const others = [n1, n2]
    const until = (what: string, check: () => boolean | Promise<boolean>): Promise<unknown> =>
      pollUntil(what, check, { timeoutMs: 60_000, onTimeout: () => cluster.describe() })
    const { id } = n3
    await until('it stored the addresses of the others', () =>
      n3.logLines.some(({ members }) => members === 3),
    )

    await n3.program.kill()
    await until('the others know that it died', () =>
      others.every(agent => agent.eventsOf(id).at(-1) === 'MEMBER_DEAD'),
    )
    await until('so does central', async () => (await cluster.liveness('n3')) === 'offline')

    await cluster.central.kill()
    n3.restart()
    await until('it is back for the others, without central', () =>
      others.every(agent => agent.believesAlive(id)),
    )
    await until('and knows them', () => others.every(agent => n3.believesAlive(agent.id)))
    t.is(n3.id, id, 'its key identifies it')

    await cluster.restartCentral()
    await until('all are alive for central', async () => {
      const seen = await Promise.all(cluster.agents.map(({ name }) => cluster.liveness(name)))
      return seen.every(liveness => liveness === 'alive')
    })
    // An agent announces its leave to central only after the welcome.
    await n3.program.waitForOutput(/central welcomed this node/)
    await n3.program.stop()
    await until('the others know that it left', () =>
      others.every(agent => agent.eventsOf(id).at(-1) === 'MEMBER_LEFT'),
    )
    await until('so does central', async () => (await cluster.liveness('n3')) === 'left')
    const verdicts = others.flatMap(agent => others.flatMap(other => agent.eventsOf(other.id)))
    t.true(verdicts.includes('MEMBER_JOINED'))
    t.false(
      verdicts.includes('MEMBER_DEAD') || verdicts.includes('MEMBER_LEFT'),
      'no live member was declared dead',
    )
    for (const { name } of others) t.is(await cluster.liveness(name), 'alive')
  },
)
