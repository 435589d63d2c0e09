import { INLINE_EVALUATOR } from '../../core/manifest/evaluation.ts'
import { overdueRotations } from './operations/overdue-rotations.ts'
import { headRotations } from './reads/config-reads.ts'
import { DecodedBlobs } from './reads/decoded-blobs.ts'
import type { SchemaReading } from './reads/value-warnings.ts'
import type { Leader } from '../../core/leader/leader.ts'
import { optionsOfChain } from './link-host/desired-state.ts'
import { watchRoutes } from '../../monitoring/checks/requests/watch-routes.ts'
import { watchWaitingRollouts } from '../../monitoring/checks/requests/watch-waiting.ts'
import { versionSkewCondition } from '../../monitoring/health/version-skew.ts'
import type { Control } from '../../core/contract/control.ts'
import type { RunningLeader } from '../../core/leader/leader.ts'
import { type OpenedKernel, openKernel } from '../../core/leader/open-kernel.ts'
import { AppsRegistry, appsControl } from './apps/apps-registry.ts'
import type { Closers, ComposeOptions } from './compose-options.ts'
import { openHistory } from './history/open-history.ts'
import { createLinkHost, type LinkHost } from './link-host/agent-links.ts'
import type { LinkHostOptions } from './link-host/link-host-options.ts'
import { ClusterGossip } from './membership/cluster-gossip.ts'
import { gossipControl } from './membership/gossip-control.ts'
import { peerKeyGenerationOf } from '../../core/leader/selection.ts'
import { deriveBundleKey } from './membership/gossip-keys.ts'
import { KeyRotation } from './membership/key-rotation.ts'
import { openAnalytics } from './open-analytics.ts'
import { openChecks } from './open-checks.ts'
import { createReads } from './reads/create-reads.ts'
import { type SharedLease, becomeLeader } from './become-leader.ts'
import { createWrites } from './writes/create-writes.ts'
import { createTokenMint } from './writes/token-mint.ts'
import { type ServerRegistry } from './module.ts'
import type { SourceControl } from '../../core/contract/source-views.ts'
import { mergeControlParts } from './merge-control-parts.ts'
import { refusedTokens } from '../../monitoring/health/refused-tokens.ts'
import { linkFaults } from '../../monitoring/health/link-faults.ts'
import { blockedSyncs } from '../../monitoring/health/blocked-syncs.ts'
import { driftedFiles, unwritableDisks } from '../../monitoring/health/watch-node-reports.ts'
import { commitRunningData } from './operations/commit-running-data.ts'
import { ReviewWatch } from './writes/review-watch.ts'

export interface ComposedCentral {
  readonly registry: ServerRegistry
  readonly control: Control
  readonly leader: RunningLeader
  readonly links: LinkHost
  readonly linkAddress: string
  readonly gossip: ClusterGossip | undefined
}

/**
 * Builds a central without its REST listener. Folds the journal, claims the next epoch and opens the links. All I/O is
 * injected, so the simulator runs the same code. Registers everything that it opens in `closers`, even if it throws.
 */
export async function composeCentral(options: ComposeOptions, closers: Closers): Promise<ComposedCentral> {
  return composeLeader(options, await openKernel(options.registry, options.journal, options.logger), closers)
}

/**
 * Like `composeCentral`, for a journal that is already folded. With `shared`, the journal has other writers. It
 * rejects the claim with `KONOR_JOURNAL_CONFLICT` if another central was faster, and the kernel is then unchanged. The
 * lease is held until the last of `closers` has run.
 */
export async function composeLeader(
  options: ComposeOptions,
  opened: OpenedKernel,
  closers: Closers,
  shared?: SharedLease,
): Promise<ComposedCentral> {
  const { keys, clock, random, logger, version, registry } = options
  const analytics = openAnalytics(options)
  const checks = openChecks(options, analytics.store)
  closers.push(() => checks.close())
  const { sink, postingFor } = analytics
  const leadership = await becomeLeader({ options, opened, checks, postingFor, closers, shared })
  const { leader, clusterId, member, boundMs } = leadership
  const history = openHistory(options, leadership, closers)
  const gossip =
    member && new ClusterGossip({ leader, member, secret: keys.tokenSecret, random, logger, sink })
  if (gossip !== undefined) closers.push(() => gossip.stop())
  const watch = { leader, requests: checks.requests, clock, logger }
  if (history.recoveryControl === undefined)
    closers.push(
      commitRunningData(leader, logger),
      watchWaitingRollouts(watch),
      watchRoutes({ ...watch, policiesOf: group => optionsOfChain(leader.view, group) }),
    )
  const appsRegistry = new AppsRegistry({ clock, view: () => leader.view })
  const term = { leader, options, closers, isRecoveryMode: history.recoveryControl !== undefined }
  const leading = registry.modules.flatMap(module => module.lead?.(term) ?? [])
  const links = await openLinks(options, leader, clusterId, gossip, options.livenessGraceMs ?? boundMs, {
    sink,
    onMeasured: checks.onMeasured,
    onRequests: checks.requests.take,
    apps: appsRegistry,
    runners: leading.find(({ runners }) => runners !== undefined)?.runners,
    guard: history.guard,
  })
  closers.push(() => links.stop())
  checks.requests.send = links.askRequests
  const rotation =
    gossip && new KeyRotation({ leader, gossip, linked: () => links.keyStages(), clock, logger })
  if (rotation !== undefined) closers.push(() => rotation.stop())
  const linkAddress = options.advertise ?? links.address
  const reads = createReads({ ...options, leader, kernel: opened.kernel, clusterId })
  const context = {
    leader: options.leaderForUsers?.(leader) ?? leader,
    clock,
    random,
    tokens: tokenMintOf(options, leader, clusterId, linkAddress),
    isLinked: (node: string) => links.connected(node),
    reads,
    modules: leading,
    sliceSizeMax: options.sliceSizeMax,
    ...(options.readManifests === undefined ? {} : { readManifests: options.readManifests }),
  }
  const reviews = term.isRecoveryMode ? undefined : new ReviewWatch({ ...context, leader }, logger)
  closers.push(() => reviews?.stop())
  const writes = createWrites({ ...context, reviewsSettled: reviews?.settled })
  const parts = { registry, leader, links, linkAddress, gossip }
  if (history.recoveryControl) return { ...parts, control: history.recoveryControl(writes, opened.kernel) }
  const controllers = leading.flatMap(module => module.startControllers?.(context) ?? [])
  const ofModules = controllers.flatMap(({ conditions = [] }) => conditions)
  const own = [
    versionSkewCondition(version, clock),
    driftedFiles,
    unwritableDisks,
    blockedSyncs(clock),
    ...linkFaults(clock),
    ...refusedTokens(clock),
    links.clones,
    checks.requests.fixes,
    overdueRotations(
      set => headRotations(schemaReading(leader, options), set),
      clock,
      leader.pacer.pause,
      logger,
    ),
    ...ofModules,
  ]
  const health = analytics.start(leader, boundMs, own.concat(history.conditions, options.conditions ?? []))
  closers.push(() => health.stop())
  const control: Control = {
    ...reads,
    ...writes,
    ...health.reads,
    testAlerts: health.testAlerts,
    ...history.reads,
    ...mergeControlParts<SourceControl>(controllers.map(one => one.control)),
    ...gossipControl({ leader, gossip, rotation }),
    ...appsControl(appsRegistry, { leader }, (node, message) => links.send(node, message)),
  }
  return { ...parts, control }
}

/** Each call has its own cache, so that the alert keeps no values in memory. */
function schemaReading(leader: Leader, { evaluator = INLINE_EVALUATOR }: ComposeOptions): SchemaReading {
  return { view: leader.view, evaluator, blobs: new DecodedBlobs(digest => leader.getBlob(digest)) }
}

function tokenMintOf(
  { keys, addressesFor }: ComposeOptions,
  leader: RunningLeader,
  cluster: string,
  linkAddress: string,
) {
  return createTokenMint({
    secret: keys.tokenSecret,
    cluster,
    publicKey: keys.keyPair.publicKey,
    address: () => addressesFor?.(linkAddress) ?? linkAddress,
    bundleKey: group => deriveBundleKey(keys.tokenSecret, group, peerKeyGenerationOf(leader.view, group)),
  })
}

function openLinks(
  options: ComposeOptions,
  leader: RunningLeader,
  clusterId: string,
  membership: ClusterGossip | undefined,
  livenessGraceMs: number,
  hooks: Pick<LinkHostOptions, 'sink' | 'onMeasured' | 'onRequests' | 'apps' | 'runners' | 'guard'>,
): Promise<LinkHost> {
  const { keys, link, advertise, addressesFor } = options
  return createLinkHost({
    ...options,
    leader,
    keyPair: keys.keyPair,
    clusterId,
    ...(membership === undefined ? {} : { membership }),
    ...hooks,
    centrals: () => addressesFor?.(advertise ?? link) ?? advertise,
    seals: leader.seals,
    options: { listen: link, livenessGraceMs },
  })
}
