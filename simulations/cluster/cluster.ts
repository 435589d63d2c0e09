import { isDeepStrictEqual } from 'node:util'
import { digestOf } from '../../actors/domain/canonical/digest.ts'
import type { Caller } from '../../runtime/core/contract/caller.ts'
import type { Control } from '../../runtime/core/contract/control.ts'
import { Machine } from '../world/machine.ts'
import { Network } from '../world/network.ts'
import { Program } from '../world/program.ts'
import type { World } from '../world/world.ts'
import { behaviourOf } from './behaviour.ts'
import { GossipLog } from './gossip-log.ts'
import { Centrals } from './centrals.ts'
import { adminCaller } from './simulated-central.ts'
import { SimulatedReceiver } from './simulated-receiver.ts'
import { SimulatedAgent } from './simulated-agent.ts'
import {
  type Behaviour,
  type ProcessOptions,
  type Reaction,
  SimulatedProcess,
  type Observation,
} from './simulated-process.ts'
import { STALE_MACHINE, StaleCentral } from './stale-central.ts'
import { namespaceDocuments, USERS } from './teams.ts'
import {
  type NodePlan,
  type ProcessPlan,
  type Topology,
  tokenRequestOf,
  groupDocument,
  layersOf,
  policyChain,
  policyDocument,
  markerKeyOf,
  manifestDocument,
} from './topology.ts'
import type { LoadEffect } from './varied-traffic.ts'

/** Time for which a process must run with its initial values before they count as applied. */
const SETTLE_MS = 200
const RESTART_MS = 500
/** Delay between attempts of a request that must succeed. */
const RETRY_MS = 500

/** A node's fallback in a group, with the activation that it started. */
export interface Fallback {
  readonly node: string
  readonly group: string
  readonly activation: number
}

/**
 * A simulated cluster: one or more centrals, nodes with their processes, and an admin. Each has its own machine in one
 * world.
 */
export class Cluster {
  readonly world: World
  readonly network: Network
  readonly topology: Topology
  readonly central: Centrals
  readonly staleCentral: StaleCentral
  readonly gossip = new GossipLog()
  /** The alert receiver, if any. */
  readonly receiver: SimulatedReceiver | undefined
  readonly agents = new Map<string, SimulatedAgent>()
  readonly processes = new Map<string, SimulatedProcess>()
  readonly #lostMachines = new Set<string>()
  readonly machines = new Map<string, Machine>()
  /** The program that sends admin requests. It never fails. */
  readonly admin: Program
  readonly observations: Observation[] = []
  readonly reactions: Reaction[] = []
  /** Fallbacks that agents reported. */
  readonly fallbacks: Fallback[] = []
  /** Machines that restarted with an empty disk. */
  readonly rebuilt: { readonly node: string; readonly atMs: number }[] = []
  /** They apply in order, to each process with varied traffic. */
  readonly loadEffects = new Set<LoadEffect>()
  /** Called when a process reads values, before it acknowledges them. */
  onRead: NonNullable<ProcessOptions['onReaction']> = () => {}

  constructor(world: World, topology: Topology) {
    this.world = world
    this.topology = topology
    this.network = new Network(world)
    const { gossip: preset } = topology
    const gossip = preset && { preset, log: this.gossip }
    const { checkpointRecords, sliceSizeMax } = topology
    const { receivers: targets } = topology
    const receiver =
      targets === undefined ? undefined : new SimulatedReceiver(this.network, this.machine('receiver'))
    this.receiver = receiver
    const options = {
      ...(targets !== undefined && receiver && { alerts: { receiver, targets } }),
      ...(gossip && { gossip }),
      ...(checkpointRecords === undefined ? {} : { checkpointRecords }),
      sliceSizeMax,
    }
    this.central = new Centrals(this.network, name => this.machine(name), {
      count: topology.centrals ?? 1,
      kind: topology.log ?? 'plain',
      ...options,
    })
    this.admin = new Program(this.machine('admin'), 'admin', 1)
    world.onInfo = (program, fields) => this.#recordFallback(program, fields)
    this.staleCentral = new StaleCentral(this.network, this.central.keyPair, () =>
      this.machine(STALE_MACHINE),
    )
    const { onWire } = world
    world.onWire = message => {
      onWire(message)
      this.staleCentral.record(message)
    }
  }

  /** Starts the cluster. Resolves when every node has joined its groups, which requires a call to `world.run`. */
  async bootstrap(): Promise<void> {
    this.central.start()
    await this.requestWithRetry(control =>
      control.apply([{ file: 'topology', text: this.#manifests() }], {}, caller('begin')),
    )
    for (const node of this.topology.nodes) await this.join(node)
    if (this.topology.teams !== undefined) await this.#declareTeams()
  }

  /** Creates an operator's key for each of these users, except for `admin` and the members of teams. */
  async addOperators(users: readonly string[]): Promise<void> {
    const known = new Set(['admin', ...Object.values(USERS).map(({ name }) => name)])
    for (const name of new Set(users).difference(known))
      await this.requestWithRetry(control => control.createApiKey({ name, operator: true }, caller(name)))
  }

  async #declareTeams(): Promise<void> {
    for (const { name, team } of Object.values(USERS))
      await this.requestWithRetry(control => control.createApiKey({ name, teams: [team] }, caller(name)))
    const files = [{ file: 'teams', text: namespaceDocuments(this.topology) }]
    await this.requestWithRetry(control => control.apply(files, {}, caller('teams')))
  }

  #hasChecks(group: string): boolean {
    const { policy } = this.topology.groups.find(({ name }) => name === group) ?? {}
    return policy !== undefined && policyChain(policy).some(one => one.with.checks !== undefined)
  }

  /** Creates join tokens and adds the node. */
  async join(node: NodePlan): Promise<void> {
    const tokens: string[] = []
    // A machine that reuses a name needs its own token.
    const build = this.machines.get(node.name)?.build ?? ''
    for (const group of node.groups) {
      const made = await this.requestWithRetry(control =>
        control.createToken(group, tokenRequestOf(node), caller(`join${build} ${node.name} ${group}`)),
      )
      tokens.push(made.token)
    }
    this.addNode(node, tokens)
  }

  /** Adds or replaces a machine, and starts its processes and an agent with these tokens. */
  addNode(node: NodePlan, tokens: readonly string[], machineName = node.name): void {
    if (this.#lostMachines.has(machineName)) return
    if (this.machines.has(machineName)) this.rebuilt.push({ node: machineName, atMs: this.world.nowMs })
    this.machines.get(machineName)?.powerOff()
    const machine = this.machine(machineName)
    const agent = new SimulatedAgent(this.network, machine, tokens, node.name, this.gossip)
    agent.isContainer = node.isContainer === true
    this.agents.set(machineName, agent)
    agent.start()
    this.addProcesses(node, machine)
  }

  /**
   * Starts a node's processes. The `behave` value decides how they react to a change, unless `behaviour` overrides it.
   */
  addProcesses(node: NodePlan, machine: Machine, behaviour?: () => Behaviour): void {
    for (const { name, group, process: shared, ...traffic } of node.processes) {
      const process = new SimulatedProcess(machine, {
        group,
        name,
        ...(shared === undefined ? {} : { process: shared }),
        ...traffic,
        loadEffects: this.loadEffects,
        settleMs: SETTLE_MS,
        restartMs: RESTART_MS,
        behaviour: behaviour ?? (({ values }) => behaviourOf(values, machine.name, shared ?? name)),
        reportsErrors: this.#hasChecks(group),
        onObservation: observation => this.observations.push(observation),
        onReaction: (reaction, values) => {
          this.reactions.push(reaction)
          this.onRead(reaction, values)
        },
      })
      this.processes.set(`${node.name}/${name}`, process)
      process.start()
    }
  }

  /** Starts a process on a node, whose plan need not have it. */
  startProcess(node: string, plan: ProcessPlan): void {
    const [known, machine] = [this.processes.get(`${node}/${plan.name}`), this.machines.get(node)]
    if (machine === undefined) return
    if (known?.machine === machine) known.start()
    else this.addProcesses({ name: node, groups: [plan.group], processes: [plan] }, machine)
  }

  /** Retries a request until central responds. Throws non-retryable errors. */
  async requestWithRetry<T>(work: (control: Control) => Promise<T>): Promise<T> {
    for (;;) {
      try {
        return await this.central.request(this.admin, work)
      } catch (error) {
        if (!isRetryable(error)) throw error
        await this.admin.wait(RETRY_MS)
      }
    }
  }

  /** Returns the running program with this name (`central`, `n1/agent`, `n1/PROCESS`). */
  program(name: string): Program | undefined {
    const central = this.central.get(name)
    if (central !== undefined) return central.program
    const [node = '', what] = name.split('/')
    return what === 'agent' ? this.agents.get(node)?.program : this.processes.get(name)?.program
  }

  /** Starts a stopped program, unless its machine is powered off or it has left permanently. */
  start(name: string): void {
    const central = this.central.get(name)
    if (central !== undefined) return central.start()
    const [node = '', what] = name.split('/')
    if (what === 'agent') this.agents.get(node)?.start()
    else this.processes.get(name)?.start()
  }

  startAll(): void {
    this.central.start()
    for (const agent of this.agents.values()) agent.start()
    for (const process of this.processes.values()) process.start()
  }

  losePower(machine: string): void {
    this.machines.get(machine)?.powerOff()
  }

  /**
   * Powers off a machine permanently, along with any machine that uses its node name. A later attempt to rebuild them
   * does nothing.
   */
  losePermanently(machine: string): void {
    const agentsOfNode = [...this.agents].filter(([, { node }]) => node === machine).map(([name]) => name)
    for (const name of [machine, ...agentsOfNode]) {
      this.#lostMachines.add(name)
      this.losePower(name)
    }
  }

  /** Powers on a machine and restarts its programs. */
  regainPower(machine: string): void {
    this.machines.get(machine)?.powerOn()
    this.central.get(machine)?.start()
    this.agents.get(machine)?.start()
    for (const process of this.processes.values()) if (process.machine.name === machine) process.start()
  }

  machine(name: string): Machine {
    const machine = new Machine(this.world, name)
    this.machines.set(name, machine)
    this.network.add(machine)
    return machine
  }

  #recordFallback(program: Pick<Program, 'name' | 'machine'>, fields: object): void {
    const { fallback, group, activation } = fields as Partial<Fallback> & { readonly fallback?: unknown }
    if (typeof fallback !== 'object' || fallback === null || group === undefined || activation === undefined)
      return
    const one = { node: program.machine.name, group, activation }
    // A restarted agent logs the same fallback again.
    if (this.fallbacks.some(known => isDeepStrictEqual(known, one))) return
    const { from, reason } = fallback as { readonly from?: unknown; readonly reason?: unknown }
    this.world.record(program.name, `fell back from revision ${String(from)} of ${group}: ${String(reason)}`)
    this.fallbacks.push(one)
  }

  #manifests(): string {
    const sets = new Set(this.topology.groups.flatMap(layersOf))
    const documents = [
      ...this.topology.groups.map(policyDocument),
      ...[...sets].map(path =>
        manifestDocument('ConfigSet', { path }, { entries: { [markerKeyOf(path)]: 0 } }),
      ),
      ...this.topology.groups.filter(({ isDeclaredLater }) => isDeclaredLater !== true).map(groupDocument),
    ]
    return documents.join('')
  }
}

function caller(idempotencyKey: string): Caller {
  return { ...adminCaller('admin'), idempotencyKey, requestDigest: digestOf(idempotencyKey) }
}

function isRetryable(error: unknown): boolean {
  return (
    typeof error === 'object' && error !== null && 'spec' in error && Object(error.spec).retryable === true
  )
}
