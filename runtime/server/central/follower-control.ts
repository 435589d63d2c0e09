import { contextAt } from '../../core/kernel/actor-record.ts'
import { CLUSTER } from '../../../actors/domain/addresses.ts'
import type { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Control } from '../../core/contract/control.ts'
import type { Leader } from '../../core/leader/leader.ts'
import type { Kernel } from '../../core/kernel/kernel.ts'
import type { ComposeOptions } from './compose-options.ts'
import { gossipControl } from './membership/gossip-control.ts'
import { createAnalyticsReads } from './reads/analytics-reads.ts'
import { createReads } from './reads/create-reads.ts'
import { createMemoryHealthStore } from '../../monitoring/health/memory-health-store.ts'
import { HealthFleet } from '../../monitoring/health/health-fleet.ts'
import { principalOfVerifiedUser } from './reads/key-reads.ts'
import type { ControlWrites, ModuleWrites } from '../../core/contract/writes.ts'
import { hasNewClaims } from './writes/user-writes.ts'
import type { SourceControl } from '../../core/contract/source-views.ts'
import { mergeControlParts } from './merge-control-parts.ts'

/**
 * Returns a follower's `Control`. Reads use the folded state, which may lag behind the leader. Writes throw the
 * follower's refusal, and so do plans, which need the newest state.
 */
export function followerControl(
  follower: Leader & { refusal(): KonorError },
  kernel: Kernel,
  options: Pick<
    ComposeOptions,
    'registry' | 'journal' | 'clock' | 'version' | 'healthChecks' | 'setup' | 'evaluator' | 'ring'
  >,
): Control {
  const { registry, clock } = options
  const reads = createReads({
    ...options,
    leader: follower,
    kernel,
    // The cluster may be bootstrapped while this central follows.
    get clusterId() {
      return contextAt(follower.view, CLUSTER)?.id ?? ''
    },
  })
  const fleet = new HealthFleet(clock)
  const health = createAnalyticsReads({ leader: follower, fleet, store: createMemoryHealthStore(), clock })
  const refuseNow = (): never => {
    throw follower.refusal()
  }
  const refuse = async (): Promise<never> => refuseNow()
  const writes: Omit<ControlWrites, keyof ModuleWrites> = {
    ...refusedWrites(refuse),
    authenticateUser: async user =>
      hasNewClaims(follower.view, user) ? refuse() : principalOfVerifiedUser(follower.view, user),
  }
  const gossip = gossipControl({ leader: follower, gossip: undefined, rotation: undefined })
  const apps = { apps: refuseNow, app: refuseNow, controlApp: refuse }
  const ofLeader = { rotateGossipKey: refuse, fleetDiff: refuse, thawReverts: refuse }
  const ofModules = mergeControlParts<ModuleWrites & SourceControl>(
    registry.modules.map(module => module.follow?.(follower, refuse)),
  )
  const own = { ...reads, ...health, ...gossip, ...ofModules }
  return { ...own, ...writes, ...apps, ...ofLeader, testAlerts: refuse }
}

function refusedWrites(
  refuse: () => Promise<never>,
): Omit<ControlWrites, 'authenticateUser' | keyof ModuleWrites> {
  return {
    apply: refuse,
    dryRun: refuse,
    preview: refuse,
    checkPolicies: refuse,
    changeEntries: refuse,
    compare: refuse,
    previewPromotion: refuse,
    promote: refuse,
    importEntries: refuse,
    reveal: refuse,
    sealValues: refuse,
    sealStatus: refuse,
    addSealKey: refuse,
    removeSealKey: refuse,
    renewSeals: refuse,
    remove: refuse,
    rollout: refuse,
    keepRunning: refuse,
    skipWait: refuse,
    undoTarget: refuse,
    rollback: refuse,
    cancelJob: refuse,
    retryJob: refuse,
    retryIgnoringRequests: refuse,
    undoJob: refuse,
    previewUndo: refuse,
    previewEntries: refuse,
    runAction: refuse,
    createToken: refuse,
    revokeToken: refuse,
    createApiKey: refuse,
    revokeApiKey: refuse,
    allowUser: refuse,
    rotateRootKey: refuse,
    createRequest: refuse,
    previewRequest: refuse,
    applyOrRequest: refuse,
    editRequest: refuse,
    stepRequest: refuse,
    publishRequest: refuse,
    requestDiff: refuse,
    drainNode: refuse,
    undrainNode: refuse,
    forgetProcess: refuse,
    forgetLostNodes: refuse,
    removeNode: refuse,
    freeze: refuse,
    thaw: refuse,
    announce: refuse,
    barrier: refuse,
  }
}
