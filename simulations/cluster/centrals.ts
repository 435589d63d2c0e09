import type { ComposedCentral } from '../../runtime/server/central/compose-central.ts'
import type { Control } from '../../runtime/core/contract/control.ts'
import type { KeyPair, PublicKey } from '../../runtime/network/links/link.ts'
import { newTimeline } from '../../runtime/journal/new-timeline.ts'
import { createKeyPair } from '../../runtime/network/links/secret-stream.ts'
import type { FaultPoint } from '../../runtime/lib/ports/fault-points.ts'
import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import type { Machine } from '../world/machine.ts'
import type { Network } from '../world/network.ts'
import type { Program } from '../world/program.ts'
import { JournalStore } from '../world/simulated-journal.ts'
import { SharedLog, type SharedLogKind } from '../world/simulated-shared-journal.ts'
import { CentralLog } from './central-log.ts'
import type { Work } from './shared-run.ts'
import { type SimulatedCentralOptions, LINK_PORT, SimulatedCentral } from './simulated-central.ts'

/** A host name of all centrals. They advertise it in half of the runs, and their own names in the others. */
const SHARED_NAME = 'centrals'
const LOG = 'log'

/** Returns the names of `count` centrals. The first has the same name as a standalone central. */
export function centralNames(count: number): readonly string[] {
  return Array.from({ length: count }, (_, index) => (index === 0 ? 'central' : `central-${index + 1}`))
}

/** The centrals of a cluster: one with its own journal, or several on a shared log. */
export class Centrals {
  readonly all: readonly SimulatedCentral[]
  readonly store: JournalStore
  readonly log = new CentralLog()
  /** Number of upcoming steps that fail at each fault point. */
  readonly failing = new Map<FaultPoint, number>()
  /** Stores the journal if there are several centrals. */
  readonly sharedLog: SharedLog | undefined
  /** The key and the address that agents use to verify and reach central. */
  readonly publicKey: PublicKey
  readonly linkAddress: string
  readonly #chooser: SeededRandom
  /** Authenticates the centrals to agents as the issuer of their join tokens. */
  readonly keyPair: KeyPair

  constructor(
    network: Network,
    machine: (name: string) => Machine,
    {
      count,
      kind,
      ...options
    }: Pick<SimulatedCentralOptions, 'gossip' | 'alerts' | 'checkpointRecords' | 'sliceSizeMax'> & {
      readonly count: number
      readonly kind: SharedLogKind
    },
  ) {
    const { world } = network
    const random = world.random('central central')
    this.#chooser = world.random('who is asked')
    this.store = new JournalStore(random.fork('journal'))
    this.store.onAppendRequested = ({ records }, program) => this.log.recordDrafts(records, program.lifetime)
    const keys = { keyPair: createKeyPair(random.bytes(32)), tokenSecret: random.bytes(32) }
    this.publicKey = keys.keyPair.publicKey
    this.linkAddress = `${count === 1 ? centralNames(1)[0] : SHARED_NAME}:${LINK_PORT}`
    this.keyPair = keys.keyPair
    const machines = centralNames(count).map(machine)
    this.sharedLog = count === 1 ? undefined : new SharedLog(network, machine(LOG), this.store, kind)
    const hasOneName = world.uniformDelayMs(random.fork('names'), 1) < 0.5
    const shared = this.sharedLog && {
      sharedLog: this.sharedLog,
      ...(hasOneName && { advertise: SHARED_NAME }),
    }
    const centralAt = (name: string): SimulatedCentral | undefined => this.get(name)
    if (shared !== undefined) network.addName(SHARED_NAME, machines)
    const { store, log, failing } = this
    const [clock, timelines] = [machines[0] as Machine, random.fork('timelines')]
    this.store.nameTimeline = above => newTimeline(above, { clock, random: timelines })
    this.all = machines.map(
      one =>
        new SimulatedCentral(network, one, { ...options, keys, store, log, failing, centralAt, ...shared }),
    )
  }

  get(name: string): SimulatedCentral | undefined {
    return this.all.find(({ machine }) => machine.name === name)
  }

  /** The leader. If several centrals claim leadership, the one with the highest epoch. */
  get leading(): SimulatedCentral | undefined {
    const epochOf = (one: SimulatedCentral): number => one.composed?.leader.position.epoch ?? -1
    const [best] = this.all
      .filter(one => one.composed !== undefined)
      .toSorted((a, b) => epochOf(b) - epochOf(a))
    return best
  }

  get composed(): ComposedCentral | undefined {
    return this.leading?.composed
  }

  /** The leader's control API. */
  get control(): Control | undefined {
    return this.leading?.control
  }

  /** The first failure among the centrals that are down. */
  get failure(): unknown {
    return this.all.map(({ failure }) => failure).find(failure => failure !== undefined)
  }

  start(): void {
    for (const central of this.all) central.start()
  }

  /** Whether a follower still has a request that may take effect, even if its admin has given up. */
  get isForwarding(): boolean {
    return this.all.some(({ shared }) => shared !== undefined && shared.forwarding > 0)
  }

  /** Sends an admin request to a random central, as a load balancer would. A follower forwards it. */
  request<T>(from: Program, work: Work<T>): Promise<T> {
    return this.#chooser.pick(this.all).request(from, work)
  }
}
