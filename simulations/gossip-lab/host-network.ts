import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { needSystemProgram } from '../kit/system-program.test.kit.ts'
import type { TeardownContext } from '../kit/teardown-context.test.kit.ts'
import { findNamespaces } from './namespaces.ts'

const run = promisify(execFile)

/** A test host: a network namespace with its own address. */
export interface TestHost {
  readonly namespace: string
  readonly address: string
}

/** A factory for test networks, or the reason why this machine cannot create them. */
export type HostNetworks =
  | { readonly missing: string; readonly create?: never }
  | { readonly create: (t: TeardownContext, count: number) => Promise<HostNetwork>; readonly missing?: never }

/** Checks whether this machine supports test networks by creating one with two hosts. */
export async function findHostNetworks(): Promise<HostNetworks> {
  const namespaces = await findNamespaces()
  if (namespaces.make === undefined) return { missing: namespaces.missing }
  const iptables = needSystemProgram('iptables')
  if (iptables.path === undefined) return { missing: iptables.missing }
  const [{ make }, { path }] = [namespaces, iptables]
  const create = (t: TeardownContext, count: number): Promise<HostNetwork> =>
    HostNetwork.create(t, count, path, make)
  const undos: (() => void | Promise<void>)[] = []
  try {
    const trial = await create({ teardown: undo => void undos.push(undo) }, 2)
    await trial.loseEverywhere(0.5)
    return { create }
  } catch (error) {
    return { missing: `Cannot connect the hosts (requires bridge, veth and iptables): ${String(error)}` }
  } finally {
    for (const undo of undos.toReversed()) await undo()
  }
}

/**
 * Hosts on one bridge, in network namespaces that the test owns. Packet loss uses iptables INPUT rules on the
 * receiving host.
 */
export class HostNetwork {
  readonly hosts: readonly TestHost[]
  readonly #iptables: string

  private constructor(hosts: readonly TestHost[], iptables: string) {
    this.hosts = hosts
    this.#iptables = iptables
  }

  static async create(
    t: TeardownContext,
    count: number,
    iptables: string,
    makeNamespace: (t: TeardownContext) => Promise<string>,
  ): Promise<HostNetwork> {
    const hub = await makeNamespace(t)
    await run('ip', ['-n', hub, 'link', 'add', 'switch', 'type', 'bridge'])
    await run('ip', ['-n', hub, 'link', 'set', 'switch', 'up'])
    const hosts: TestHost[] = []
    for (let index = 0; index < count; index++) {
      const namespace = await makeNamespace(t)
      const address = `10.77.0.${index + 1}`
      await plugIn(hub, `port${index}`, namespace, address)
      hosts.push({ namespace, address })
    }
    return new HostNetwork(hosts, iptables)
  }

  /** Blocks all traffic between the two sides. */
  async partition(left: readonly number[], right: readonly number[]): Promise<void> {
    for (const a of left) for (const b of right) await Promise.all([this.cut(a, b), this.cut(b, a)])
  }

  /** Blocks traffic from `from` to `to`, in that direction only. */
  async cut(from: number, to: number): Promise<void> {
    await this.#rule(to, ['-s', this.#host(from).address, '-j', 'DROP'])
  }

  /** Drops this fraction of inbound packets on every host. */
  async loseEverywhere(fraction: number): Promise<void> {
    const chance = ['-m', 'statistic', '--mode', 'random', '--probability', String(fraction)]
    await Promise.all(
      this.hosts.map((_host, index) => this.#rule(index, ['-i', 'eth0', ...chance, '-j', 'DROP'])),
    )
  }

  /** Brings a host's interface up or down. While it is down, sends fail locally. */
  async plug(at: number, state: 'up' | 'down'): Promise<void> {
    await run('ip', ['-n', this.#host(at).namespace, 'link', 'set', 'eth0', state])
  }

  /** Removes all rules. */
  async heal(): Promise<void> {
    await Promise.all(
      this.hosts.map(({ namespace }) =>
        run('ip', ['netns', 'exec', namespace, this.#iptables, '-w', '-F', 'INPUT']),
      ),
    )
  }

  async #rule(at: number, ruleArgs: readonly string[]): Promise<void> {
    const { namespace } = this.#host(at)
    await run('ip', ['netns', 'exec', namespace, this.#iptables, '-w', '-A', 'INPUT', ...ruleArgs])
  }

  #host(index: number): TestHost {
    const host = this.hosts[index]
    if (host === undefined)
      throw new Error(`Host ${index} does not exist: the network has ${this.hosts.length} hosts.`)
    return host
  }
}

async function plugIn(hub: string, port: string, namespace: string, address: string): Promise<void> {
  await run('ip', [
    '-n',
    hub,
    'link',
    'add',
    port,
    'type',
    'veth',
    'peer',
    'name',
    'eth0',
    'netns',
    namespace,
  ])
  await run('ip', ['-n', hub, 'link', 'set', port, 'master', 'switch', 'up'])
  await run('ip', ['-n', namespace, 'addr', 'add', `${address}/24`, 'dev', 'eth0'])
  await run('ip', ['-n', namespace, 'link', 'set', 'eth0', 'up'])
}
