import type { AlertContent } from '../../../../actors/alert/statechart.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Condition } from '../../../monitoring/health/watch-conditions.ts'
import type { Control } from '../../../core/contract/control.ts'
import { repeatedClaimInput, systemInput } from '../../../core/leader/input-of.ts'
import type { Kernel } from '../../../core/kernel/kernel.ts'
import type { Closers, ComposeOptions } from '../compose-options.ts'
import { followerControl } from '../follower-control.ts'
import type { HistoryGuard } from '../link-host/revision-survey.ts'
import type { Leadership } from '../become-leader.ts'
import type { ControlWrites } from '../../../core/contract/writes.ts'
import { Adoption } from './adoption.ts'
import { AutomaticThaw } from './automatic-thaw.ts'
import { fleetDiff, FleetSurvey, thawReverts } from './fleet-survey.ts'
import { leaderLinkGuard } from './leader-link-guard.ts'
import { recoveryModeMessage } from '../../../core/leader/own-history.ts'
import { SplitBrainDetector } from './split-brain.ts'
import type { Input } from '../../../core/kernel/input.ts'

const NEXT = 'Preview a takeover with konor diff, then perform it with konor up --take-over'

/** How a leader relates to other histories of its cluster. */
export interface OpenHistory {
  readonly guard: HistoryGuard
  readonly conditions: readonly Condition[]
  readonly reads: Pick<Control, 'fleetDiff' | 'thawReverts'>
  /** Set in recovery mode. Builds the whole `Control`, with the read-only parts of `writes`. */
  recoveryControl?(writes: ControlWrites, kernel: Kernel): Control
}

export function openHistory(
  options: ComposeOptions,
  { leader, clusterId, hasTakenOver }: Leadership,
  closers: Closers,
): OpenHistory {
  const { keys, clock, random, logger } = options
  const signer = { clusterId, publicKey: keys.keyPair.publicKey }
  const why = recoveryModeMessage(leader.view)
  if (why === undefined) {
    const seconds = new SplitBrainDetector({
      leader,
      clock,
      logger,
      onMajorityLost: alert => void enterRecoveryMode(leader, alert),
    })
    const adoption = new Adoption({ ...signer, leader, clock, random, logger })
    const guard = leaderLinkGuard({ leader, clock, hasTakenOver, adoption, seconds })
    const thaw = new AutomaticThaw({ leader, clock, logger })
    closers.push(() => thaw.stop())
    return {
      guard,
      conditions: [seconds, thaw],
      reads: { fleetDiff: () => fleetDiff(leader), thawReverts: () => thawReverts(leader) },
    }
  }
  logger.warn(
    { cluster: clusterId, ...leader.position },
    `${why}. Central accepts no agents or writes. ${NEXT}`,
  )
  const survey = new FleetSurvey(leader, signer, why)
  const reads = { fleetDiff: () => fleetDiff(leader, survey), thawReverts: () => thawReverts(leader) }
  const refusal = new KonorError('KONOR_ENGINE_LOOKING', `nothing was changed, because ${why}`)
  return {
    guard: survey,
    conditions: [],
    reads,
    recoveryControl: (writes, kernel) => ({
      ...followerControl(readOnlyLeader(leader, refusal), kernel, options),
      ...readOnlyOperations(writes),
      ...reads,
    }),
  }
}

/** Records the alert and the switch to recovery mode, then ends the term. The next term starts in recovery mode. */
async function enterRecoveryMode(leader: Leadership['leader'], alert: AlertContent): Promise<void> {
  const record = (input: Input) => leader.submit(() => ({ input }), true)
  try {
    // A central in recovery mode sends no notifications. The other central notifies the webhooks.
    await Promise.all([
      record(systemInput('alert', { change: 'raise', ...alert, targets: [] })),
      record(repeatedClaimInput(leader.view, { role: 'outrun' })),
    ])
    leader.depose(new KonorError('KONOR_ENGINE_LOOKING', recoveryModeMessage(leader.view) ?? ''))
  } catch (cause) {
    leader.depose(cause)
  }
}

function readOnlyLeader(
  leader: Leadership['leader'],
  refusal: KonorError,
): Parameters<typeof followerControl>[0] {
  const refuse = () => Promise.reject(refusal)
  return {
    registry: leader.registry,
    view: leader.view,
    get position() {
      return leader.position
    },
    submit: refuse,
    submitFact: refuse,
    onFolded: listener => leader.onFolded(listener),
    getBlob: digest => leader.getBlob(digest),
    refusal: () => refusal,
  }
}

/** Selects the previews, and the reads that write a record (sign-ins and reveals). */
function readOnlyOperations(writes: ControlWrites): Partial<ControlWrites> {
  const {
    dryRun,
    preview,
    checkPolicies,
    requestDiff,
    undoTarget,
    sealStatus,
    reveal,
    authenticateUser,
    barrier,
  } = writes
  const previews = { dryRun, preview, checkPolicies, requestDiff, undoTarget, compare: writes.compare }
  const { previewEntries, previewUndo, previewRequest } = writes
  return {
    ...previews,
    previewEntries,
    previewUndo,
    previewRequest,
    sealStatus,
    reveal,
    authenticateUser,
    barrier,
  }
}
