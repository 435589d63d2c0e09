import { expiringTokens } from '../../monitoring/health/expiring-tokens.ts'
import { offlineNodes } from '../../monitoring/health/offline-nodes.ts'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { CLUSTER } from '../../../actors/domain/addresses.ts'
import { createMetrics, type Metrics } from '../api/metrics/create-metrics.ts'
import type { Sessions } from '../api/sessions/sessions.ts'
import type { GossipSockets } from '../../network/gossip/udp/gossip-sockets.ts'
import { NatsCertificates } from '../../journal/jetstream/nats-certificates.ts'
import { awaitJetStream } from '../../journal/jetstream/open-jetstream.ts'
import type { JetStreamLogService } from '../../journal/jetstream/jetstream-log-service.ts'
import type { NatsAddress } from '../../journal/jetstream/nats-address.ts'
import type { StreamJournal } from '../../journal/stream/stream-journal.ts'
import { createTcpTransport } from '../../network/links/tcp-link.ts'
import type { KeyRing } from '../../lib/sealing/key-ring.ts'
import { Seals } from '../../lib/sealing/seals.ts'
import { SHUTDOWN_MS_MAX } from '../api/create-api.ts'
import { centralAnalytics } from './central-analytics.ts'
import { type ClusterKeys, givenClusterKeys } from './keys/cluster-keys.ts'
import { closeAll, type Closers } from './compose-options.ts'
import { checkBackends } from './open-checks.ts'
import type { Replica, ReplicaRole } from './compose-replica.ts'
import { rethrowWithReplicaAdvice } from '../../journal/stream/corrupt-stream.ts'
import { recordLocations } from './operations/data-locations.ts'
import { KnownCluster } from './history/known-cluster.ts'
import { readStartMode } from './history/start-mode.ts'
import { startMaintenance } from './operations/journal-maintenance.ts'
import { CentralMember } from './membership/central-member.ts'
import { type GossipAddresses, gossipAddresses } from './membership/gossip-addresses.ts'
import { openSharedRing } from './keys/ring-file.ts'
import { type OpenRest, openRest, openSessions, type RestParts } from './open-rest.ts'
import { openSwarm } from './open-swarm.ts'
import { CentralRoles, noRole } from './high-availability/central-roles.ts'
import { holdGossipPort } from './high-availability/held-gossip-port.ts'
import { LinkRelay } from './high-availability/link-relay.ts'
import { requirePermissions } from './high-availability/log-health.ts'
import { openSharedJournal } from './high-availability/open-shared-journal.ts'
import { probePort } from './high-availability/probe-port.ts'
import { reachableLink, reachableUrl } from './high-availability/reachable-addresses.ts'
import { feedRoleMetrics } from './high-availability/role-metrics.ts'
import { SharedAdminKey } from './high-availability/shared-admin-key.ts'
import { SharedSignOuts } from './high-availability/shared-sign-outs.ts'
import { type CentralOptions, refuseUnreachable, type RunningCentral } from './start-central.ts'
import { warnOfUndecryptable } from './reads/sealed-in-use.ts'
import { type OperationsWatch, watchOperations } from './operations/watch-operations.ts'
import { watchSetup } from './operations/watch-setup.ts'
import { openSandbox } from './sandbox/sandbox.ts'
import { threadReaderOption } from './writes/read-in-thread.ts'
import { Pacer } from '../../lib/pacer.ts'

/** The first claim, after a lease timeout, bootstraps a new cluster. No API key works until then. */
const BOOTSTRAP_POLL_MS = 50

/** The last part of a shutdown, in which abandoned requests receive their errors. */
const LAST_RESPONSES_MS = 1_000

export interface SharedCentralOptions extends CentralOptions {
  readonly log: NatsAddress
  /** The storage limit of each journal server. */
  readonly serverBytesMax?: number
  readonly clusterKeyFile: string
  /** The gossip port is the default, so any free port will do if it is in use. */
  readonly isGossipByDefault?: boolean
  /** The REST address for other centrals. Defaults to the bound address. */
  readonly advertiseHttp?: string
}

/**
 * Starts one of several centrals on a shared journal. Its listeners are open in every role. It serves reads and events
 * from its folded state, and forwards writes and agents to the leader. Resolves once the cluster exists and this
 * central has a role. Throws like `startCentral`, plus `KONOR_JOURNAL_UNREACHABLE`, `…_DENIED` and `…_UNSAFE`.
 */
export async function startSharedCentral(options: SharedCentralOptions): Promise<RunningCentral> {
  refuseUnreachable(options)
  const closers: Closers = []
  const close = (): Promise<void> => closeAll(closers)
  try {
    const { logger, clock, random } = options
    await mkdir(options.dataDir, { recursive: true, mode: 0o700 })
    const keys = givenClusterKeys(options.clusterKeyFile)
    const known = new KnownCluster(options, 'nats')
    const missing = known.needsJournal ? (what: string) => known.lost(what) : undefined
    const service = await awaitJetStream(
      options.log,
      `konor ${options.http}`,
      { clock, random, logger },
      missing,
    )
    closers.push(() => service.close())
    service.watchLoss(cause => options.onDeposed?.(cause))
    await requirePermissions(service, clock)
    const journal = await openSharedJournal(service, options, closers)
    await known.begin()
    const isBootstrapped = async (): Promise<boolean> => (await journal.head()).seq > 0
    const ring = await openSharedRing(options.dataDir, options.valueKeysFile, keys.tokenSecret, {
      clock,
      random,
      reloads: options.reloads,
      isBootstrapped,
    })
    const central = await new SharedCentral(options, { keys, known, ring, service, journal, closers })
      .start(close)
      .catch(rethrowWithReplicaAdvice)
    await recordLocations(options)
    return central
  } catch (thrown) {
    await close()
    throw thrown
  }
}

interface Parts {
  readonly keys: ClusterKeys
  readonly known: KnownCluster
  readonly ring: KeyRing
  readonly service: JetStreamLogService
  readonly journal: StreamJournal
  readonly closers: Closers
}

interface GossipPort {
  readonly addresses: GossipAddresses
  readonly sockets: GossipSockets
}

class SharedCentral {
  readonly #options: SharedCentralOptions
  readonly #parts: Parts
  readonly #metrics: Metrics
  readonly #operations: OperationsWatch
  readonly #roles: CentralRoles
  readonly #adminKey: SharedAdminKey
  #failure: unknown
  #stopMetrics: () => void = () => {}

  constructor(options: SharedCentralOptions, parts: Parts) {
    const { clock, logger, version, serverBytesMax } = options
    const { closers, service, keys } = parts
    this.#options = options
    this.#parts = parts
    this.#metrics = createMetrics(version)
    const certificates = service.usesTls ? new NatsCertificates(options.log, options) : undefined
    closers.push(() => certificates?.stop())
    const natsCertificates = certificates && (() => certificates.list())
    this.#operations = watchOperations({ ...options, natsCertificates }, this.#metrics, 'on-log-service')
    const secret = keys.tokenSecret
    this.#roles = new CentralRoles({
      service,
      secret,
      serverBytesMax,
      clock,
      logger,
      version,
      metrics: this.#metrics,
      probe: probePort,
      onMissing: cause => this.#fail(cause),
    })
    const { control } = this.#roles
    this.#adminKey = new SharedAdminKey({ ...options, keys, control, replica: () => this.#roles.replica })
    closers.push(() => this.#roles.stop())
  }

  async start(close: () => Promise<void>): Promise<RunningCentral> {
    const { dataDir, link, gossip, advertise, clock } = this.#options
    const { closers } = this.#parts
    const relay = await LinkRelay.open(link, () => this.#roles.leaderLink())
    closers.push(() => relay.close())
    closers.push(await openSwarm(this.#options, this.#parts.keys.keyPair.publicKey, relay.address))
    const wanted = await gossipAddresses(gossip, advertise)
    const held = await holdGossipPort(wanted.bind, this.#options.isGossipByDefault)
    const addresses = { ...wanted, bind: held.address }
    closers.push(() => held.close())
    const pacer = new Pacer(clock)
    const rest = await this.#openRest(pacer)
    const httpUrl = rest.url
    const url = this.#options.advertiseHttp ?? reachableUrl(httpUrl, this.#options.http, advertise)
    const replica = await this.#compose(relay, { addresses, sockets: held.sockets }, url, pacer)
    closers.push(() => this.#roles.leave(() => rest.close()))
    while (replica.view?.get(CLUSTER) === undefined) {
      if (this.#failure !== undefined) throw this.#failure
      await new Promise<void>(resolve => void clock.startTimer(BOOTSTRAP_POLL_MS, resolve))
    }
    const { ring, journal } = this.#parts
    const { view } = replica
    await this.#parts.known.remember(view)
    const maintenance = startMaintenance({
      ...this.#options,
      history: journal.history,
      isLeader: () => replica.role === 'leads',
    })
    closers.push(() => maintenance.stop())
    await this.#adminKey.update()
    void warnOfUndecryptable(
      { view, getBlob: digest => journal.getBlob(digest) },
      new Seals(ring),
      this.#options.logger,
    )
    return {
      httpUrl,
      linkAddress: advertise ?? relay.address,
      gossipAddress: addresses.advertise ?? held.address,
      adminKeyFile: join(dataDir, 'admin.key'),
      control: this.#roles.control,
      close: () => this.#closeInTime(close, rest),
    }
  }

  /** Without NATS, each pending operation would use up its own retries. No accepted write depends on them. */
  async #closeInTime(close: () => Promise<void>, rest: OpenRest): Promise<void> {
    const { clock, logger } = this.#options
    const cancelLast = clock.startTimer(SHUTDOWN_MS_MAX, () => rest.disconnect())
    const cancel = clock.startTimer(SHUTDOWN_MS_MAX - LAST_RESPONSES_MS, () => {
      logger.warn({}, 'shutdown is taking too long; abandoning pending requests')
      this.#roles.abandon()
      this.#parts.journal.abandon()
    })
    await close().finally(cancel).finally(cancelLast)
  }

  #openRest(pacer: Pacer): Promise<OpenRest> {
    const parts: RestParts = {
      control: this.#roles.control,
      metrics: this.#metrics,
      sessions: this.#openSessions(),
      tls: this.#operations.tls,
      state: this.#view(),
      centrals: this.#roles.centrals,
      pacer,
    }
    return openRest(this.#options, parts, this.#parts.closers)
  }

  /** Sessions are valid at every central, because their encryption key derives from the cluster key. */
  #openSessions(): Sessions {
    const { dataDir, clock, random } = this.#options
    const { keys, service, closers } = this.#parts
    const secret = keys.tokenSecret
    return openSessions(dataDir, secret, clock, random, (saved, save) => {
      const ended = new SharedSignOuts({ service, secret, clock, saved, save })
      closers.push(ended.stop)
      return ended
    })
  }

  async #compose(relay: LinkRelay, port: GossipPort, url: string, pacer: Pacer): Promise<Replica> {
    const { clock, gossipPreset: preset = 'lan' } = this.#options
    const { keys, ring, journal, closers } = this.#parts
    const link = this.#options.advertise ?? relay.address
    return this.#roles.start(
      { url, link, ownLink: reachableLink(url, relay.address) },
      {
        ...this.#options,
        journal,
        arrival: readStartMode(this.#options, journal),
        keys,
        ring,
        pacer,
        apiKey: await this.#adminKey.read(),
        ...threadReaderOption(this.#options),
        evaluator: openSandbox(clock, closers),
        transport: relay.lending(createTcpTransport()),
        link: relay.address,
        ...checkBackends(this.#options, clock),
        gossip: { preset, open: boot => CentralMember.start({ ...boot, ...port, preset }) },
        analytics: await centralAnalytics(this.#options, keys, this.#metrics, closers),
        conditions: [...this.#operations.conditions, offlineNodes(clock), expiringTokens(clock)],
        setup: watchSetup(this.#options, this.#metrics, this.#operations),
        onRole: role => this.#onRoleChanged(role),
        checkCluster: view => this.#parts.known.check(view),
        onFailed: cause => this.#fail(cause),
      },
    )
  }

  #fail(cause: unknown): void {
    this.#failure = cause
    this.#options.onDeposed?.(cause)
  }

  #onRoleChanged(role: ReplicaRole | undefined): void {
    const { replica } = this.#roles
    const composed = role === 'leads' ? replica?.composed : undefined
    this.#stopMetrics()
    this.#stopMetrics = feedRoleMetrics(this.#metrics, composed, () => replica?.position)
    this.#adminKey.watch(role && replica?.folds)
  }

  /** The state that rehearsals start from. Only the leader receives rehearsal requests. */
  #view() {
    const state = (): NonNullable<Replica['view']> => {
      const view = this.#roles.replica?.view
      if (view === undefined) throw noRole()
      return view
    }
    return {
      get view() {
        return state()
      },
    }
  }
}
