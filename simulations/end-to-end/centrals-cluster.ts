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

/** One of several centrals: its process, and REST as it answers there. */
export interface Central {
  readonly member: Member
  readonly control: ControlClient
}

interface Layout {
  readonly count?: number
  /** Further flags of `konor up`. */
  readonly flags?: readonly string[]
  readonly hostOf?: (number: number) => string
  readonly isOneEach?: boolean
}

/** Centrals on servers of NATS, three of each unless said otherwise, and agents, all processes on loopback. */
export class CentralsCluster {
  readonly servers: readonly NatsServer[]
  readonly centrals: readonly Central[]
  readonly directory: string
  /** As `konor up --journal` takes it. */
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
   * Resolves when all of them have a role. `hostOf` says where on loopback people find the central of a number; with
   * `isOneEach` it knows the server of its number alone, as when its machine is cut off together with that.
   */
  static async start(
    t: TeardownContext,
    natsProgram: string,
    hostOf: (number: number) => string = () => '127.0.0.1',
    isOneEach = false,
  ): Promise<CentralsCluster> {
    return CentralsCluster.on(t, await startNats(t, natsProgram, COUNT), { hostOf, isOneEach })
  }

  /** As `start`, on servers that run already. */
  static async on(
    t: TeardownContext,
    { servers, url }: NatsServers,
    { count = COUNT, flags = [], hostOf = () => '127.0.0.1', isOneEach = false }: Layout = {},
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
      const args = konorArgs(['up', '--data', dataDir, ...at, ...shared, ...flags])
      const member = new Member(t, `central-${number}`, 'central', () => args)
      centrals.push({
        member,
        control: new ControlClient(`http://${host}:${http}`, join(dataDir, 'admin.key')),
      })
    }
    for (const { member } of centrals) member.start()
    await Promise.all(centrals.map(({ member }) => untilUp(member)))
    return new CentralsCluster(t, directory, url, servers, centrals)
  }

  /** The one whose word all that live agree on. */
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

  /** Starts an agent with a token that `central` gave. */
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

  /** Runs a verb of `konor` against one central, to its end. */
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

/** Longer than a leader may be silent: a leader that wakes after that was deposed and does not know it. */
const STILL_MS = { from: 500, to: 12_000 }
const BETWEEN_MS = { from: 500, to: 6_000 }

/** Does one thing to a cluster that operators fear, and makes it good again. Answers what it was. */
export async function strike(cluster: CentralsCluster, random: Random): Promise<string> {
  const whom = random.fraction()
  const isKilled = random.fraction() < 0.5
  const stillMs = between(STILL_MS, random)
  const what = isKilled ? 'killed' : `stopped for ${stillMs} ms`
  if (whom < 0.4) {
    const server = cluster.servers[Math.floor(random.fraction() * cluster.servers.length)]
    if (server === undefined) throw new Error('a cluster has servers')
    if (isKilled) {
      await server.child.kill()
      await sleep(stillMs)
      server.start()
    } else await standStill(server.child, stillMs)
    await sleep(between(BETWEEN_MS, random))
    return `a server of the log was ${what}`
  }
  const leader = await cluster.leader()
  const isLeader = whom < 0.8
  const struck = isLeader ? leader : cluster.centrals.find(central => central !== leader)
  if (struck === undefined) throw new Error('a cluster has several centrals')
  const isToldToEnd = random.fraction() < 0.3
  if (isToldToEnd || isKilled) {
    await (isToldToEnd ? struck.member.program.stop() : struck.member.kill())
    await sleep(stillMs)
    await cluster.restart(struck)
  } else await standStill(struck.member.program, stillMs)
  await sleep(between(BETWEEN_MS, random))
  return `${isLeader ? 'the leader' : 'a follower'} was ${isToldToEnd ? 'stopped gracefully' : what}`
}

async function standStill(program: ChildProgram, stillMs: number): Promise<void> {
  program.signal('SIGSTOP')
  await sleep(stillMs)
  program.signal('SIGCONT')
}

function between({ from, to }: { readonly from: number; readonly to: number }, random: Random): number {
  return Math.round(from + random.fraction() * (to - from))
}
