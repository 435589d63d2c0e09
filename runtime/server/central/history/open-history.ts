import type { AlertWords } from '../../../../actors/alert/chart.ts'
import { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import type { Condition } from '../../../monitoring/health/watch-conditions.ts'
import type { Control } from '../../../core/contract/control.ts'
import { inputOf } from '../../../core/leader/input-of.ts'
import type { Kernel } from '../../../core/kernel/kernel.ts'
import type { ComposeOptions } from '../compose-options.ts'
import { followerControl } from '../follower-control.ts'
import type { HistoryGate } from '../link-host/survey.ts'
import type { Leadership } from '../take-lead.ts'
import type { ControlWrites } from '../../../core/contract/writes.ts'
import { Adoption } from './adoption.ts'
import { fleetDiff, FleetLook } from './fleet-look.ts'
import { leadingGate } from './leading-gate.ts'
import { whyLooking } from '../../../core/leader/own-history.ts'
import { SecondCentrals } from './second-centrals.ts'
import type { CommandName } from '../../../core/leader/commands/commands.ts'

const NEXT = 'Preview a takeover with konor diff, then perform it with konor up --take-over'

/** How a leadership stands to the other histories of its cluster. */
export interface OpenHistory {
  readonly gate: HistoryGate
  readonly conditions: readonly Condition[]
  readonly reads: Pick<Control, 'fleetDiff'>
  /** Set where it only looks: all that it answers, of which `writes` give the parts that change nothing. */
  lookingControl?(writes: ControlWrites, kernel: Kernel): Control
}

export function openHistory(
  options: ComposeOptions,
  { leader, clusterId, hasTakenOver }: Leadership,
): OpenHistory {
  const { keys, clock, random, logger } = options
  const signer = { clusterId, publicKey: keys.keyPair.publicKey }
  const why = whyLooking(leader.view)
  if (why === undefined) {
    const seconds = new SecondCentrals({
      leader,
      clock,
      logger,
      onOutrun: alert => void stepBack(leader, alert),
    })
    const adoption = new Adoption({ ...signer, leader, clock, random, logger })
    const gate = leadingGate({ leader, clock, hasTakenOver, adoption, seconds })
    return { gate, conditions: [seconds], reads: { fleetDiff: () => fleetDiff(leader) } }
  }
  logger.warn(
    { cluster: clusterId, ...leader.position },
    `${why}. Central accepts no agents or writes. ${NEXT}`,
  )
  const look = new FleetLook(leader, signer, why)
  const reads = { fleetDiff: () => fleetDiff(leader, look) }
  const refusal = new KonorError('KONOR_ENGINE_LOOKING', `nothing was changed, because ${why}`)
  return {
    gate: look,
    conditions: [],
    reads,
    lookingControl: (writes, kernel) => ({
      ...followerControl(refusing(leader, refusal), kernel, options),
      ...harmless(writes),
      ...reads,
    }),
  }
}

/** Records why, and that this central only looks, and ends the leadership: the next one begins that way. */
async function stepBack(leader: Leadership['leader'], alert: AlertWords): Promise<void> {
  const record = (route: CommandName, body: object) =>
    leader.submit(() => ({ input: inputOf({ principal: 'system', scopes: ['system'] }, route, body) }), true)
  try {
    // A central that looks delivers nothing: the other one tells the webhooks.
    await Promise.all([
      record('alert', { change: 'raise', ...alert, targets: [] }),
      record('claim', { role: 'outrun' }),
    ])
    leader.depose(new KonorError('KONOR_ENGINE_LOOKING', whyLooking(leader.view) ?? ''))
  } catch (cause) {
    leader.depose(cause)
  }
}

function refusing(leader: Leadership['leader'], refusal: KonorError): Parameters<typeof followerControl>[0] {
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

/** Previews, and reads that leave a record: who signed in, and who revealed a value. */
function harmless(writes: ControlWrites): Partial<ControlWrites> {
  const { dryRun, preview, checkPolicies, requestDiff, undoTarget, sealStatus, reveal, meet, barrier } =
    writes
  return { dryRun, preview, checkPolicies, requestDiff, undoTarget, sealStatus, reveal, meet, barrier }
}
