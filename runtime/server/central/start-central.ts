import { expiringTokens } from '../../monitoring/health/expiring-tokens.ts'
import { offlineNodes } from '../../monitoring/health/offline-nodes.ts'
import { mkdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { AccessMode } from '../../../actors/cluster/statechart.ts'
import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { TlsFiles } from '../api/renew-certificate.ts'
import type { Sessions } from '../api/sessions/sessions.ts'
import { createMetrics } from '../api/metrics/create-metrics.ts'
import type { Control } from '../../core/contract/control.ts'
import type { Leader } from '../../core/leader/leader.ts'
import { journalPaths } from '../../journal/journal-paths.ts'
import { sqliteHistory } from '../../journal/sqlite-history.ts'
import { SqliteJournal } from '../../journal/sqlite-journal.ts'
import { hasFreeSpace } from '../../journal/sqlite/has-free-space.ts'
import { withCodedErrors } from '../../journal/sqlite/journal-error.ts'
import { unlessMissing } from '../../lib/io/system-error.ts'
import { WAL_PREALLOCATED_BYTES } from '../../journal/sqlite/write-ahead-log.ts'
import { openSnapshotSocket } from '../../journal/sqlite/snapshot-socket.ts'
import { formatLinkAddress, parseLinkAddress } from '../../network/links/link.ts'
import type { DhtOptions } from '../../network/links/swarm/load-hyperswarm.ts'
import { createTcpTransport } from '../../network/links/tcp-link.ts'
import type { Faults } from '../../lib/ports/fault-points.ts'
import { type Logger, silentLogger } from '../../lib/ports/logger.ts'
import type { Reloads } from '../../lib/ports/reloads.ts'
import { derivedSecret } from '../../lib/sealing/key-ring.ts'
import { type ClusterKeys, clusterKeys } from './keys/cluster-keys.ts'
import { closeAll, type Closers, type GossipOpener } from './compose-options.ts'
import { feedGossipMetrics, feedMetrics } from './operations/feed-metrics.ts'
import { KnownCluster } from './history/known-cluster.ts'
import { readStartMode } from './history/start-mode.ts'
import { recordLocations } from './operations/data-locations.ts'
import { startMaintenance } from './operations/journal-maintenance.ts'
import { leadWhenDiskHasSpace, type FullDiskOptions } from './lead-on-full-disk.ts'
import { warnOfUndecryptable } from './reads/sealed-in-use.ts'
import { watchOperations } from './operations/watch-operations.ts'
import { watchSetup } from './operations/watch-setup.ts'
import { WriteWatch } from './operations/write-watch.ts'
import { CentralMember } from './membership/central-member.ts'
import { checkBackends, type CheckSettings } from './open-checks.ts'
import { openRest, openSessions, type RestOptions } from './open-rest.ts'
import { openSwarm } from './open-swarm.ts'
import { openRingFile, RING_FILE, ringIn } from './keys/ring-file.ts'
import { type GossipAddresses, gossipAddresses } from './membership/gossip-addresses.ts'
import { adminKey, keepAdminKey, whenKeyRotated } from './keys/admin-key.ts'
import { centralAnalytics, type AnalyticsSettings } from './central-analytics.ts'
import { openSandbox } from './sandbox/sandbox.ts'
import { threadReaderOption } from './writes/read-in-thread.ts'

const JOURNAL_POLL_MS = 1_000

export interface CentralOptions extends RestOptions, CheckSettings {
  readonly dataDir: string
  /** `host:port` of the link. Port 0 picks a free port. */
  readonly link: string
  /** `IP:PORT` of gossip, UDP and TCP. */
  readonly gossip: string
  /** Health history retention and alert destinations. */
  readonly analytics?: AnalyticsSettings
  /** The keys that seal values. Defaults to `values.keys` in the data directory. */
  readonly valueKeysFile?: string
  /** Applies to the cluster while this central is the leader. */
  readonly access?: AccessMode | undefined
  /** As `ComposeOptions.closesAccess`. */
  readonly closesAccess?: boolean
  /** How long journal history is retained. */
  readonly keepHistoryMs?: number
  /** As `OperationsOptions.backupAgeMsMax`. */
  readonly backupAgeMsMax?: number
  /** The address that tokens carry. Required with a wildcard bind. */
  readonly advertise?: string
  /** Lets agents find this central through hyperswarm, too. */
  readonly swarm?: DhtOptions
  readonly tls?: TlsFiles
  /** Triggers reloading of the keys that seal values. */
  readonly reloads?: Reloads
  /** Takes over the fleet, regardless of which history it currently follows. */
  readonly takeOver?: boolean
  /** True freezes until a user thaws, and false not at all. By default, a takeover's freeze ends automatically. */
  readonly frozen?: boolean | undefined
  readonly faults: Faults
  /** Called when this central loses leadership. The caller should then stop it. */
  onDeposed?(cause: unknown): void
}

export interface RunningCentral {
  readonly httpUrl: string
  readonly linkAddress: string
  /** The gossip address advertised to agents. */
  readonly gossipAddress: string
  readonly adminKeyFile: string
  /** Everything that REST does, for embedding. */
  readonly control: Control
  /** Stops accepting work, waits for pending writes to become durable, and takes a checkpoint. */
  close(): Promise<void>
}

/**
 * Starts a central. Folds its journal and claims the next epoch before it opens its listeners. Throws journal errors
 * (`KONOR_JOURNAL_LOCKED`, `…_CORRUPT`, …), `KONOR_API_INSECURE_BIND` and `KONOR_LINK_LISTEN`.
 */
export async function startCentral(options: CentralOptions): Promise<RunningCentral> {
  refuseUnreachable(options)
  const onDeposed = (cause: unknown): void => {
    if (!isKonorError(cause, 'KONOR_ENGINE_LOOKING')) return options.onDeposed?.(cause)
    // The fleet follows another central. This one has recorded that, and reopens in recovery mode.
    opening = opening.then(async before => {
      await before.close()
      return (running = await startOnce({ ...options, takeOver: false }))
    })
    opening.catch((failure: unknown) => options.onDeposed?.(failure))
  }
  let opening = startOnce({ ...options, onDeposed })
  let running = await opening
  const close = async (): Promise<void> => (await opening.catch(() => undefined))?.close()
  return new Proxy(running, { get: (_, name) => (name === 'close' ? close : Reflect.get(running, name)) })
}

async function startOnce(options: CentralOptions): Promise<RunningCentral> {
  const closers: Closers = []
  const close = (): Promise<void> => closeAll(closers)
  try {
    return await open(options, closers, close)
  } catch (thrown) {
    await close()
    throw thrown
  }
}

async function open(
  options: CentralOptions,
  closers: Closers,
  close: () => Promise<void>,
): Promise<RunningCentral> {
  const { dataDir, advertise, clock, random, logger, version, registry } = options
  const { journal, known, isNew } = await openJournal(options, closers)
  const metrics = createMetrics(version)
  const addresses = await gossipAddresses(options.gossip, advertise)
  const writes = new WriteWatch(options, metrics)
  closers.push(() => writes.stop())
  const keys = await clusterKeys(dataDir, { random, isNew })
  const sessions = openSessions(dataDir, keys.tokenSecret, clock, random)
  const reading = readsOnFullDisk(options, sessions, closers)
  const operations = watchOperations(options, metrics, 'in-data-directory')
  const { conditions, tls } = operations
  const { control, leader, links, linkAddress, gossip } = await leadWhenDiskHasSpace(
    {
      ...options,
      journal,
      keys,
      ...(await ownSecrets(options, keys, isNew)),
      arrival: readStartMode(options),
      checkCluster: view => known.check(view),
      transport: createTcpTransport(),
      ...threadReaderOption(options),
      evaluator: openSandbox(clock, closers),
      ...checkBackends(options, clock),
      gossip: gossipOpener(options, addresses),
      conditions: [...conditions, offlineNodes(clock), expiringTokens(clock)],
      analytics: await centralAnalytics(options, keys, metrics, closers),
      onAppending: append => writes.appending(append),
      onAppended: appended => writes.appended(appended),
      onRefused: cause => writes.refused(cause),
      healthChecks: () => [writes.check()],
      setup: watchSetup(options, metrics, operations),
    },
    closers,
    reading,
  )
  writes.follow(leader)
  await known.remember(leader.view)
  await recordLocations({ dataDir, valueKeysFile: options.valueKeysFile, logger })
  closers.push(startJournalMaintenance(journal, options))
  feedMetrics(metrics, registry, leader, links)
  if (gossip !== undefined) feedGossipMetrics(metrics, leader, links, gossip)
  const rest = { control, metrics, sessions, tls, state: leader, pacer: leader.pacer }
  const { url: httpUrl } = await openRest(
    { ...options, http: reading.address ?? options.http },
    rest,
    closers,
  )
  closers.push(await openSwarm(options, keys.keyPair.publicKey, links.address))
  closers.push(await followAdminKey(options, { control, leader, secret: keys.tokenSecret }))
  void warnOfUndecryptable(leader, leader.seals, logger)
  const gossipAddress = gossip?.member.host.address ?? ''
  return { httpUrl, linkAddress, gossipAddress, adminKeyFile: join(dataDir, 'admin.key'), control, close }
}

async function openJournal(options: CentralOptions, closers: Closers) {
  const { dataDir, faults, logger } = options
  const known = new KnownCluster(options, 'sqlite')
  const { database } = journalPaths(dataDir)
  if (known.needsJournal) {
    const file = await withCodedErrors(`open the journal in ${dataDir}`, () => unlessMissing(stat(database)))
    if (file === undefined || file.size === 0) throw known.lost(`${database} is missing or empty`)
  }
  await mkdir(dataDir, { recursive: true, mode: 0o700 })
  const journal = await SqliteJournal.open(dataDir, { faults })
  closers.push(() => journal.close(), watchJournalFile(journal, options))
  closers.push(await openBackupSocket(journal, dataDir, logger))
  const isNew = (await journal.head()).seq === 0
  if (isNew && known.isTakeover) throw known.lost('the journal is empty')
  if (isNew) await known.begin()
  return { journal, known, isNew }
}

/** Stops an idle central whose journal was deleted. It would otherwise stay ready until its next write. */
function watchJournalFile(journal: SqliteJournal, { clock, onDeposed }: CentralOptions): () => void {
  const poll = (): void => {
    const loss = journal.loss()
    if (loss === undefined) cancel = clock.startTimer(JOURNAL_POLL_MS, poll)
    else onDeposed?.(loss)
  }
  let cancel = clock.startTimer(JOURNAL_POLL_MS, poll)
  return () => cancel()
}

/** Loads the root key and the value key ring, and creates them at first start. */
async function ownSecrets(
  { dataDir, valueKeysFile, clock, random, reloads }: CentralOptions,
  { tokenSecret }: ClusterKeys,
  isFirstStart: boolean,
) {
  const file = valueKeysFile ?? join(dataDir, RING_FILE)
  // An imported journal may come from replicas without a key file, which sealed with the key derived from the cluster
  // secret.
  const older = isFirstStart ? [] : [derivedSecret(tokenSecret)]
  const ring = await openRingFile({
    file,
    clock,
    random,
    reloads,
    first: fresh => ringIn(dataDir) ?? [...older, fresh],
  })
  return { apiKey: await adminKey(dataDir, { random, isFirst: isFirstStart }), ring }
}

async function followAdminKey(
  { dataDir, random, logger }: CentralOptions,
  { control, leader, secret }: Pick<RunningCentral, 'control'> & { leader: Leader; secret: Uint8Array },
): Promise<() => Promise<void>> {
  const keep = async (): Promise<void> => {
    const key = await adminKey(dataDir, { random, isFirst: false })
    await keepAdminKey(dataDir, key, { control, view: leader.view, secret, logger })
  }
  await keep()
  return whenKeyRotated(leader, keep, logger)
}

function gossipOpener(
  { gossipPreset: preset = 'lan' }: CentralOptions,
  addresses: GossipAddresses,
): GossipOpener {
  return { preset, open: boot => CentralMember.start({ ...boot, addresses, preset }) }
}

function startJournalMaintenance(journal: SqliteJournal, options: CentralOptions): () => Promise<void> {
  const maintenance = startMaintenance({ ...options, history: sqliteHistory(journal) })
  return () => maintenance.stop()
}

/** Serves read-only REST until there is space for a first record. `address` is where it listened. */
function readsOnFullDisk(
  options: CentralOptions,
  sessions: Sessions,
  closers: Closers,
): FullDiskOptions & { address?: string } {
  const { dataDir, version } = options
  const reading: FullDiskOptions & { address?: string } = {
    hasRoom: () => hasFreeSpace(journalPaths(dataDir).directory, WAL_PREALLOCATED_BYTES),
    async serveReads(control) {
      const metrics = createMetrics(version)
      const { tls } = watchOperations({ ...options, logger: silentLogger }, metrics, 'in-data-directory')
      const rest = await openRest(options, { control, metrics, sessions, tls }, closers)
      reading.address = new URL(rest.url).host
      return () => rest.close()
    },
  }
  return reading
}

/**
 * Opens the socket for online backups and verification. Central also runs without it, because the path may be too long
 * for a socket.
 */
async function openBackupSocket(
  journal: SqliteJournal,
  dataDir: string,
  logger: Logger,
): Promise<() => Promise<void>> {
  try {
    return await openSnapshotSocket(journal.store, journalPaths(dataDir).snapshotSocket)
  } catch (err) {
    logger.warn({ err }, 'cannot open the backup socket; stop this central before you create a backup')
    return async () => undefined
  }
}

/** Agents cannot connect to a wildcard, so tokens must carry a real address. */
export function refuseUnreachable({ link, advertise }: CentralOptions): void {
  const { host } = parseLinkAddress(link)
  if (advertise === undefined && (host === '0.0.0.0' || host === '::')) {
    throw new KonorError(
      'KONOR_ENGINE_PLAINTEXT',
      `agents cannot connect to ${link}: set --advertise to an address that they can reach`,
    )
  }
  if (advertise !== undefined) formatLinkAddress(parseLinkAddress(advertise))
}
