import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { CentralView } from '../../runtime/core/contract/fleet-views.ts'
import { ControlClient } from '../crash/control-client.ts'
import { konorArgs, Member } from '../crash/member.ts'
import { freePort } from '../kit/free-port.test.kit.ts'
import { type NatsServer, type NatsServers, startNats } from '../kit/nats-servers.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { spawnKonor } from '../kit/spawn-konor.test.kit.ts'
import type { TeardownContext } from '../kit/teardown-context.test.kit.ts'
import { tempDir } from '../kit/temp-dir.test.kit.ts'
import type { Random } from '../../runtime/lib/ports/random.ts'
import type { ChildProgram } from '../kit/child-program.test.kit.ts'

const COUNT = 3
const START_TIMEOUT_MS = 90_000

/** One central of the cluster: its process and its REST client. */
export interface Central {
  readonly member: Member
  readonly control: ControlClient
  /** Its REST port and its link port. */
  readonly ports: readonly number[]
}

interface Layout {
  readonly count?: number
  /** Extra flags for `konor up`, read at each start. */
  readonly flags?: readonly string[]
  readonly hostOf?: (number: number) => string
  readonly isOneEach?: boolean
  /** Gives each central its own group ID, so that a packet filter can tell their sockets apart. Needs root. */
  readonly gidOf?: (number: number) => number
}

/** Centrals on NATS servers (three of each by default) and agents, all running as processes on loopback. */
export class CentralsCluster {
  readonly servers: readonly NatsServer[]
  readonly centrals: readonly Central[]
  readonly directory: string
  /** The value for `konor up --journal`. */
  readonly journalUrl: string
  readonly #t: TeardownContext

  private constructor(
    t: TeardownContext,
    directory: string,
    journalUrl: string,
    servers: readonly NatsServer[],
    centrals: readonly Central[],
  ) {
    this.#t = t
    this.directory = directory
    this.journalUrl = journalUrl
    this.servers = servers
    this.centrals = centrals
  }

  /**
   * Resolves when every central has a role. `hostOf` returns the loopback host of a central's HTTP API. With
   * `isOneEach`, each central knows only the NATS server with its own number, as if a partition isolated the two
   * together.
   */
  static async start(
    t: TeardownContext,
    natsProgram: string,
    hostOf: (number: number) => string = () => '127.0.0.1',
    isOneEach = false,
  ): Promise<CentralsCluster> {
    return CentralsCluster.on(t, await startNats(t, natsProgram, COUNT), { hostOf, isOneEach })
  }

  /** Like `start`, but uses running NATS servers. */
  static async on(
    t: TeardownContext,
    { servers, url }: NatsServers,
    { count = COUNT, flags = [], hostOf = () => '127.0.0.1', isOneEach = false, gidOf }: Layout = {},
  ): Promise<CentralsCluster> {
    const directory = tempDir(t)
    const keyFile = join(directory, 'cluster.key')
    await spawnKonor(t, ['cluster-key', keyFile]).exited
    const centrals: Central[] = []
    for (let number = 1; number <= count; number++) {
      const [http, link] = [await freePort(), await freePort()]
      const dataDir = join(directory, `central-${number}`)
      const host = hostOf(number)
      const at = ['--http', `${host}:${http}`, '--link', `127.0.0.1:${link}`]
      const journal = isOneEach ? (url.split(',')[number - 1] ?? url) : url
      const shared = ['--journal', journal, '--cluster-key', keyFile]
      const asGroup =
        gidOf === undefined ? [] : [`--import=data:text/javascript,process.setgid(${gidOf(number)})`]
      const args = [...asGroup, ...konorArgs(['up', '--data', dataDir, ...at, ...shared])]
      const member = new Member(t, `central-${number}`, 'central', () => [...args, ...flags])
      centrals.push({
        member,
        ports: [http, link],
        control: new ControlClient(`http://${host}:${http}`, join(dataDir, 'admin.key')),
      })
    }
    for (const { member } of centrals) member.start()
    await Promise.all(centrals.map(({ member }) => untilUp(member)))
    return new CentralsCluster(t, directory, url, servers, centrals)
  }

  /** Waits for the leader that the running centrals agree on. */
  leader(): Promise<Central> {
    return pollUntil(
      'one central leads',
      async () => {
        for (const central of this.centrals) {
          if (!central.member.isRunning) continue
          const { items } = await central.control.get<{ items: readonly CentralView[] }>('/api/v1/centrals')
          const leading = items.filter(({ role }) => role === 'leading')
          const url = leading.length === 1 ? leading[0]?.url : undefined
          return this.centrals.find(({ control, member }) => control.url === url && member.isRunning)
        }
        return undefined
      },
      { timeoutMs: START_TIMEOUT_MS, onTimeout: () => this.describe() },
    )
  }

  /** Starts an agent with a token from the given central. */
  async addAgent(name: string, { control }: Central, group: string): Promise<Member> {
    const { body } = await control.send<{ token: string }>('POST', `/api/v1/groups/${group}/tokens`, {
      uses: 1,
    })
    const place = ['--data', join(this.directory, name), '--socket', join(this.directory, `${name}.sock`)]
    const args = konorArgs(['agent', ...place, '--name', name, '--token', body.token])
    const agent = new Member(this.#t, name, 'agent', () => args)
    agent.start()
    return agent
  }

  /** Runs a `konor` command to completion against one central. */
  async konor({ control }: Central, ...args: readonly string[]) {
    const env = { KONOR_URL: control.url, KONOR_API_KEY: control.apiKey() }
    const program = spawnKonor(this.#t, args, { env })
    const { code } = await program.exited
    return { code, stdout: program.stdout, stderr: program.stderr }
  }

  async restart({ member }: Central): Promise<void> {
    member.start()
    await untilUp(member)
  }

  describe(): string {
    return this.centrals.map(({ member }) => `--- ${member.name}\n${member.log.slice(-4_000)}`).join('\n')
  }
}

async function untilUp(member: Member): Promise<void> {
  await member.program.waitForOutput(/^http +http/m, { timeoutMs: START_TIMEOUT_MS })
}

/** The maximum exceeds the leader's silence timeout, so a leader may resume without knowing that it was deposed. */
const SUSPEND_MS = { from: 500, to: 12_000 }
const BETWEEN_MS = { from: 500, to: 6_000 }

/** Injects one random fault into the cluster and then repairs it. Returns a description of the fault. */
export async function injectRandomFault(cluster: CentralsCluster, random: Random): Promise<string> {
  const targetRoll = random.fraction()
  const isKilled = random.fraction() < 0.5
  const downMs = between(SUSPEND_MS, random)
  const what = isKilled ? 'killed' : `stopped for ${downMs} ms`
  if (targetRoll < 0.4) {
    const server = cluster.servers[Math.floor(random.fraction() * cluster.servers.length)]
    if (server === undefined) throw new Error('a cluster has servers')
    if (isKilled) {
      await server.child.kill()
      await sleep(downMs)
      server.start()
    } else await suspend(server.child, downMs)
    await sleep(between(BETWEEN_MS, random))
    return `a server of the log was ${what}`
  }
  const leader = await cluster.leader()
  const isLeader = targetRoll < 0.8
  const victim = isLeader ? leader : cluster.centrals.find(central => central !== leader)
  if (victim === undefined) throw new Error('a cluster has several centrals')
  const isGraceful = random.fraction() < 0.3
  if (isGraceful || isKilled) {
    await (isGraceful ? victim.member.program.stop() : victim.member.kill())
    await sleep(downMs)
    await cluster.restart(victim)
  } else await suspend(victim.member.program, downMs)
  await sleep(between(BETWEEN_MS, random))
  return `${isLeader ? 'the leader' : 'a follower'} was ${isGraceful ? 'stopped gracefully' : what}`
}

async function suspend(program: ChildProgram, downMs: number): Promise<void> {
  program.signal('SIGSTOP')
  await sleep(downMs)
  program.signal('SIGCONT')
}

function between({ from, to }: { readonly from: number; readonly to: number }, random: Random): number {
  return Math.round(from + random.fraction() * (to - from))
}
