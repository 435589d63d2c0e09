import { resolve } from 'node:path'
import { ownNetwork } from '../runtime/network/gossip/udp/own-addresses.ts'
import { KonorError } from '../actors/domain/errors/konor-error.ts'
import { isName, NAME_LENGTH_MAX } from '../actors/domain/names.ts'
import { decodeToken, type Token } from '../actors/domain/token.ts'
import { parseGossipAddress } from '../runtime/network/gossip/udp/gossip-address.ts'
import type { LinkTransport } from '../runtime/network/links/link.ts'
import type { Backoff } from '../runtime/lib/io/backoff.ts'
import type { Clock } from '../runtime/lib/ports/clock.ts'
import type { Disk } from '../runtime/lib/ports/disk.ts'
import type { Faults } from '../runtime/lib/ports/fault-points.ts'
import type { Logger } from '../runtime/lib/ports/logger.ts'
import type { ReleaseDirectory } from '../runtime/lib/ports/node/claim-directory.ts'
import { nodeDisk } from '../runtime/lib/ports/node/node-disk.ts'
import type { Random } from '../runtime/lib/ports/random.ts'
import { type AgentHost, nodeAgentHost } from './agent-host.ts'
import type { AppsHost, LinkedRunner } from './central-link/central-link-options.ts'
import { CentralLink, type CentralLinkStatus } from './central-link/central-link.ts'
import { mustHaveToken, logIgnoredName, withTokens } from './central-link/joining.ts'
import { Container } from './container.ts'
import type { UpdateKind } from './groups/group-views.ts'
import { createBundleSource, withDecryption } from './groups/bundle-source.ts'
import { GroupHost } from './groups/group-host.ts'
import type { GroupService } from './groups/group-service.ts'
import { Measurements } from './measurements/measurements.ts'
import { Membership } from './membership/membership.ts'
import { GossipKeyRecovery } from './membership/gossip-key-recovery.ts'
import { type RankInGroup, rankInGroup, type SeenMember, seenMembers } from './membership/seen-members.ts'
import { createMembershipNetwork } from './peers/peer-client.ts'
import { PeerSync, type PeerStats } from './peers/peer-sync.ts'
import { PEER_REQUEST } from './peers/peer-messages.ts'
import { type GroupSocket, startNodeSockets } from './socket/node-sockets.ts'
import { type AgentStore, openAgentStore } from './store/agent-store.ts'
import type { CommittedProof } from './store/group-record.ts'
import type { NodeState } from './store/node-state.ts'
import { createNodeStatistics, type NodeStatistics } from './statistics/node-statistics.ts'

/** Interval between attempts to write the initial state at startup. */
const START_RETRY_MS = 1_000

export interface AgentOptions {
  /** The agent stores its data under `DIR/agent`. Only one agent may use it at a time. */
  readonly dataDir: string
  /** Join tokens as text. Each is needed only once, but may be passed again after it was redeemed. */
  readonly tokens: readonly string[]
  /** Reads `tokens` again before an ephemeral node rejoins, because they may have been renewed. May throw. */
  readonly rereadTokens?: () => readonly string[]
  /**
   * The requested node name. Defaults to the host name. A node keeps its name until it is removed and joins again. If
   * a different name is requested, the agent logs the mismatch, reports it to central and keeps serving.
   */
  readonly name?: string
  /** Defaults to the labels of the previous start. */
  readonly labels?: Readonly<Record<string, string>>
  /** The socket that local processes connect to. */
  readonly socketPath: string
  /** Groups that are served on their own sockets instead of `socketPath`. */
  readonly groupSockets?: readonly GroupSocket[]
  /** The operator's key for encryption at rest (`KONOR_SEAL_KEY_FILE`). */
  readonly sealKeyFile?: string
  /**
   * The gossip bind address as `IP:PORT`. Defaults to the local address that reaches central, with port 7602 or a free
   * one.
   */
  readonly gossip?: string
  /** Returns node statistics of at most 192 bytes. Called every 5 s. Defaults to the agent's own measurements. */
  readonly heartbeat?: () => Uint8Array | undefined
  /** When to query peers while central is unreachable. Defaults to the constants of `PeerSync`. */
  readonly peers?: { readonly askAfterMs?: number; readonly askEveryMs?: number }
  /** Applications that this node syncs from a repository. */
  readonly apps?: AppsHost
  /** Plans and applies deployments. */
  readonly runner?: LinkedRunner
  /** Platform facts in addition to the detected ones. */
  readonly platform?: Readonly<Record<string, string>>
  /** The agent serves one program and ends with it. An end without `container.endsCleanly` counts as a crash. */
  readonly isContainer?: boolean
  /** Returns the name under which a process registers. Defaults to the name that it sends. */
  readonly processNameOf?: (name: string) => string
  /** The agent version, reported to central. */
  readonly version: string
  readonly transport: LinkTransport
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly faults: Faults
  readonly disk?: Disk
  /** Defaults to the machine that this process runs on. */
  readonly host?: AgentHost
  readonly backoff?: Backoff
}

export interface RunningAgent {
  readonly node: string
  readonly socketPath: string
  /** The view that local processes get, for embedded use, and each group's status, for metrics. */
  readonly groups: GroupService &
    Pick<GroupHost, 'groups' | 'report' | 'programs' | 'lacksFirstRevision' | 'listedProcesses'>
  readonly link: CentralLinkStatus
  /** Set with `isContainer`. */
  readonly container: Pick<Container, 'endsCleanly' | 'failed'> | undefined
  /** Central has rejected the node's identity, so no change reaches the node until it joins again. */
  readonly isUnknownToCentral: boolean
  /** The last connection attempt at each of central's addresses has failed. */
  readonly isCentralUnreachable: boolean
  /** The advertised gossip address as `IP:PORT`. Undefined while the node does not take part in gossip. */
  readonly gossipAddress: string | undefined
  /** This node's view of the other cluster members. */
  readonly members: readonly SeenMember[]
  /** Counts of the requests and revisions exchanged with peers while central was unreachable. */
  readonly peers: PeerStats
  /**
   * Resolves when the agent exits: with `undefined` after `stop`, or with an error if central permanently rejects it.
   */
  readonly ended: Promise<Error | undefined>
  /** Returns why the node has not joined the group yet, or `undefined` if it is not waiting to join. */
  whyUnserved(group: string): string | undefined
  /** Shuts down gracefully, and notifies processes and central. Idempotent. */
  stop(): Promise<void>
}

/**
 * Starts an agent. It first serves the last applied revisions to local processes, and then connects to central. Throws
 * `KONOR_AGENT_LOCKED`, `…_BAD_TOKEN`, `…_OTHER_CLUSTER`, `…_NOT_JOINED`, `…_BAD_NAME`, `KONOR_GOSSIP_ADDRESS`, or a
 * store or socket error. Nothing keeps running after an error.
 */
export async function startAgent(options: AgentOptions): Promise<RunningAgent> {
  const { host = nodeAgentHost } = options
  const tokens = options.tokens.map((text, index, { length }) =>
    decodeToken(text, length === 1 ? 'the token' : `token ${index + 1} of ${length}`),
  )
  const name = options.name ?? nameOfHost(host.name())
  if (!isName(name))
    throw new KonorError(
      'KONOR_AGENT_BAD_NAME',
      `${JSON.stringify(name)} is not a valid node name: set one with --name`,
    )
  if (options.gossip !== undefined) parseGossipAddress(options.gossip)
  const dataDir = resolve(options.dataDir)
  const release = await claim(host, dataDir)
  try {
    const { random, sealKeyFile, disk = nodeDisk } = options
    const seal = sealKeyFile === undefined ? {} : { sealKeyFile }
    const store = await openAgentStore({ disk, dataDir, random, ...seal })
    const startOf = (state: NodeState): NodeState =>
      withStartRecorded(withTokens(state, tokens), name, options.name !== undefined, options.labels)
    // Validate before serving anything, so that a usage error is reported immediately.
    mustHaveToken(startOf(store.state))
    const rejoinWith = tokens.filter(({ ephemeral }) => ephemeral)
    const agent = new Agent({ ...options, host, rejoinWith }, name, store, release)
    await agent.start(startOf)
    return agent
  } catch (error) {
    await release()
    throw error
  }
}

function rereadEphemeralTokens({ rereadTokens, logger }: AgentOptions): readonly Token[] {
  try {
    return (rereadTokens?.() ?? []).map(text => decodeToken(text)).filter(({ ephemeral }) => ephemeral)
  } catch (thrown) {
    logger.warn({ reason: (thrown as Error).message }, 'cannot read the tokens again; using the earlier ones')
    return []
  }
}

type HostedOptions = AgentOptions & { readonly host: AgentHost; readonly rejoinWith: readonly Token[] }

class Agent implements RunningAgent {
  readonly socketPath: string
  readonly groups: GroupHost
  readonly container: Container | undefined
  readonly ended: Promise<Error | undefined>
  readonly #options: HostedOptions
  readonly #store: AgentStore
  readonly #central: CentralLink
  readonly #membership: Membership
  readonly #keyRecovery: GossipKeyRecovery
  readonly #peers: PeerSync
  readonly #release: ReleaseDirectory
  #end: (error: Error | undefined) => void = () => {}
  #socket: { close(): Promise<void> } | undefined
  readonly #statistics: NodeStatistics | undefined
  readonly #measurements: Measurements
  #linking: Promise<void> = Promise.resolve()
  #stopping: Promise<void> | undefined

  constructor(options: HostedOptions, name: string, store: AgentStore, release: ReleaseDirectory) {
    const { clock, logger, faults, version, transport, random } = options
    this.#options = options
    this.#store = store
    this.#release = release
    this.socketPath = options.socketPath
    this.ended = new Promise(end => (this.#end = end))
    const bundles = this.#createBundles()
    const onReport = (group: string, updateKind: UpdateKind): void => this.#central.changed(group, updateKind)
    const formerKeys = (group: string, revision: number) => this.#central.formerKeys(group, revision)
    this.groups = new GroupHost({ store, bundles, name, onReport, formerKeys, clock, logger, faults })
    const backoff = options.backoff === undefined ? {} : { backoff: options.backoff }
    const { startGossip } = options.host
    const platform = { ...options.host.platform(), ...options.platform }
    const gauge = options.heartbeat === undefined ? options.host.startSampler?.() : undefined
    const processes = (): number => this.groups.processes
    const onOverloaded = (): void => this.#central.pingNow()
    this.#statistics =
      gauge && createNodeStatistics({ gauge, clock, version, platform, processes, onOverloaded })
    const heartbeat = options.heartbeat ?? this.#statistics?.heartbeat
    this.#membership = new Membership({
      store,
      clock,
      random,
      logger,
      ...(options.gossip === undefined ? {} : { bind: options.gossip }),
      ...(heartbeat === undefined ? {} : { heartbeat }),
      onProbed: (reached, roundTripMs) => this.#statistics?.recordProbe(reached, roundTripMs),
      onAnswered: member => this.#central.onAnswered(member),
      onSuspected: member => this.#central.onSuspected(member),
      ...(startGossip === undefined ? { ownNetwork } : { startHost: startGossip }),
    })
    const [groups, membership] = [this.groups, this.#membership]
    membership.onHost(host => host.serve(PEER_REQUEST, payload => this.#peers.answer(payload)))
    this.#keyRecovery = new GossipKeyRecovery({ membership, clock, logger })
    this.#peers = new PeerSync({
      network: createMembershipNetwork(membership),
      groupKeys: () => store.state.bundleKeys.filter(({ group }) => groups.isMember(group)),
      proofOf: group => groups.proofOf(group),
      take: (group, proof) => this.#adoptPeerRevision(group, proof),
      readBundle: digest => store.generations.get(digest),
      clock,
      random,
      logger,
      ...options.peers,
    })
    const parts = { store, groups, membership, transport, clock, random, logger, faults, version, platform }
    this.#central = new CentralLink({
      ...parts,
      ...backoff,
      ...(options.apps === undefined ? {} : { apps: options.apps }),
      ...(options.runner === undefined ? {} : { runner: options.runner }),
      rejoinWith: options.rejoinWith,
      rereadTokens: () => rereadEphemeralTokens(options),
      chosenName: options.name,
      markReport: report => this.container?.mark(report) ?? report,
      onFatal: error => this.#end(error),
      onUp: () => this.#linkUp(),
      onDown: () => this.#linkDown(),
    })
    this.container = options.isContainer
      ? new Container({
          id: Buffer.from(random.bytes(8)).toString('hex'),
          groups,
          central: this.#central,
          clock,
        })
      : undefined
    this.#measurements = new Measurements({ clock, send: message => this.#central.sendMeasurements(message) })
  }

  #createBundles(): ReturnType<typeof withDecryption> {
    const { clock, logger, faults } = this.#options
    const store = this.#store
    const stored = createBundleSource({
      store,
      clock,
      faults,
      logger,
      rebuild: (digest, readBase) => this.#central.deltas.rebuild(digest, readBase),
      fetchBundle: (group, generation) =>
        this.#peers.fetch({ group, generation }, this.#central.fetchBundle(generation), () =>
          this.#central.forgetBundle(generation.digest),
        ),
    })
    return withDecryption(stored, {
      store,
      logger,
      requestValueKeys: (group, ids) => this.#central.requestValueKeys(group, ids),
    })
  }

  async #adoptPeerRevision(group: string, proof: CommittedProof): Promise<boolean> {
    const isNew = await this.groups.peerCommitted(group, proof)
    if (isNew) this.#central.history.recordPeerRevision({ ...proof, group })
    return isNew
  }

  get node(): string {
    return this.groups.node
  }

  get link(): CentralLinkStatus {
    return this.#central.status
  }

  get isUnknownToCentral(): boolean {
    return this.#central.admission.isUnknown
  }

  get isCentralUnreachable(): boolean {
    return this.#central.isUnreachable
  }

  get gossipAddress(): string | undefined {
    return this.#membership.host?.member.self.address
  }

  get members(): readonly SeenMember[] {
    return seenMembers(this.#membership.host)
  }

  get peers(): PeerStats {
    return this.#peers.stats
  }

  whyUnserved(group: string): string | undefined {
    return this.#central.whyUnserved(group)
  }

  async start(startOf: (state: NodeState) => NodeState): Promise<void> {
    const { socketPath: path, host, clock, random, logger, faults, processNameOf } = this.#options
    const ports = {
      clock,
      random,
      logger,
      faults,
      ...(host.listen === undefined ? {} : { listen: host.listen }),
    }
    try {
      await this.groups.start()
      const onMeasured = this.#measurements.record.bind(this.#measurements)
      const placeOf = this.#rankOf.bind(this)
      const whyUnserved = this.whyUnserved.bind(this)
      const mayWithdraw = this.#mayWithdraw.bind(this)
      const served = { service: this.groups, onMeasured, placeOf, whyUnserved, mayWithdraw, processNameOf }
      this.#socket = await startNodeSockets({ path, ...served, ...ports }, this.#options.groupSockets)
    } catch (error) {
      await this.groups.stop()
      throw error
    }
    this.#linking = this.#startLink(startOf)
  }

  /** A failed start must count as a crash in a container, on a candidate, or if the process has run here before. */
  #mayWithdraw(group: string, process: string): boolean {
    if (this.container !== undefined) return false
    const committed = this.groups.proofOf(group)?.revision
    if (committed === undefined || committed !== this.groups.state(group)?.revision) return false
    return !this.groups.programs(group).some(program => program.process === process)
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#stop()
    return this.#stopping
  }

  #linkUp(): void {
    this.#peers.linkUp()
    this.#keyRecovery.linkUp()
  }

  #linkDown(): void {
    this.#peers.linkDown()
    this.#keyRecovery.linkDown()
  }

  #rankOf(group: string): RankInGroup {
    const key = this.#store.state.bundleKeys.find(one => one.group === group)?.key
    return rankInGroup(this.#membership.host?.member.self.id, this.members, key)
  }

  /** Durably records the start and the tokens before the agent contacts central. */
  async #startLink(startOf: (state: NodeState) => NodeState): Promise<void> {
    const { clock, logger } = this.#options
    while (this.#stopping === undefined) {
      try {
        await this.#store.update(startOf)
        if (this.#stopping !== undefined) return
        logIgnoredName(logger, this.#options.name, this.node)
        this.#membership.start()
        this.#linkDown()
        return this.#central.start()
      } catch (error) {
        logger.error({ err: error }, 'cannot write the agent state; serving the current state and retrying')
        await new Promise<void>(next => clock.startTimer(START_RETRY_MS, next))
      }
    }
  }

  async #stop(): Promise<void> {
    await this.container?.reportEnd()
    const isGraceful = this.container?.mustKeepPlace !== true
    await this.#socket?.close()
    await this.groups.recordCleanStop()
    this.#measurements.stop()
    await this.#linking
    this.#peers.stop()
    this.#keyRecovery.stop()
    await (isGraceful ? this.#membership.leave() : this.#membership.close())
    await this.#central.stop(isGraceful)
    await this.groups.stop()
    this.#statistics?.stop()
    await this.#release()
    this.#end(undefined)
  }
}

async function claim(host: AgentHost, dataDir: string): Promise<ReleaseDirectory> {
  let release: ReleaseDirectory | undefined
  try {
    release = await host.claim(dataDir)
  } catch (cause) {
    throw new KonorError('KONOR_AGENT_DISK', `cannot create ${dataDir}: check the path and permissions`, {
      cause,
    })
  }
  if (release !== undefined) return release
  throw new KonorError(
    'KONOR_AGENT_LOCKED',
    `another agent is using ${dataDir}: stop it, or use a different --data`,
  )
}

/**
 * Increments the boot counter. The requested name applies until central confirms one. With a pending token, an
 * explicit name is requested again, because the node may have been removed since.
 */
function withStartRecorded(
  state: NodeState,
  name: string,
  isChosen: boolean,
  labels = state.labels,
): NodeState {
  const { tokens } = state
  const isNameRequested = isChosen && tokens.some(token => token.state === 'pending')
  const hasName = state.name !== null && !isNameRequested && tokens.some(token => token.state === 'redeemed')
  return { ...state, boot: state.boot + 1, name: hasName ? state.name : name, labels }
}

function nameOfHost(hostname: string): string {
  const name = hostname
    .toLowerCase()
    .replaceAll(/[^a-z0-9._-]+/g, '-')
    .slice(0, NAME_LENGTH_MAX)
    .replaceAll(/^[^a-z0-9]+|[^a-z0-9]+$/g, '')
  return name === '' ? 'node' : name
}
