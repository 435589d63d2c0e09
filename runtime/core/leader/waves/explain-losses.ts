import { isOpen, nameOf } from '../../../../actors/domain/places.ts'
import type { RolloutContext } from '../../../../actors/rollout/context.ts'
import { awaitedNodes, NAMED_MAX, nodesText } from '../../../../actors/rollout/judge-losses.ts'
import { stallingNodes } from '../../../../actors/rollout/silence.ts'
import { isTracked } from '../../../../actors/rollout/track-places.ts'
import { policyCounts } from '../../../../actors/rollout/wave-evidence.ts'
import { isStopped } from '../../../../policies/kit/loss-gate.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { stopCommand } from '../stop-command.ts'

export interface LossExplanation {
  readonly text: string
  /** The first few lost nodes. */
  readonly nodes: readonly string[]
}

/** Describes the lost or silent nodes that stop a rollout, for its status and its alert. */
export function explainLosses(
  view: StateView,
  rollout: RolloutContext | undefined,
): LossExplanation | undefined {
  if (rollout !== undefined && stallingNodes(rollout).length > 0) return explainSilence(view, rollout)
  if (rollout === undefined || !isTracked(rollout) || !isStopped(rollout.roster.losses)) return undefined
  const { group, roster, counts } = rollout
  const awaited = awaitedNodes(rollout)
  const [named, nodes] = [nodesText(awaited), awaited.slice(0, NAMED_MAX)]
  const [resume, stop] = [`konor rollout resume ${group}`, stopCommand(view, group, rollout)]
  if (roster.losses.status === 'held')
    return {
      nodes,
      text: `the last two rollouts lost their first wave (${named}), so this one has not started. It starts when a lost node returns. If this change is safe, run ${resume}`,
    }
  if (roster.losses.status === 'offline')
    return {
      nodes,
      text: `every node that this change affects is offline (${named}). The rollout continues when one returns. To commit the change without a test, run ${resume}`,
    }
  const open = roster.places.filter(isOpen)
  const stopped = new Set(open.flatMap(({ processes = [] }) => processes))
  const what = open.every(({ processes }) => processes !== undefined)
    ? `${[...stopped].slice(0, NAMED_MAX).join(', ')} stopped on ${named}`
    : `${named} ${awaited.length === 1 ? 'was' : 'were'} lost`
  const lost = open.every(({ isBaked }) => isBaked)
    ? `${named} went offline after the bake, and most updated nodes are now offline`
    : `${what} after the change was offered, and the change may be the cause`
  const otherwise =
    counts.nodes > counts.offline && open.some(({ state }) => state !== 'vacant')
      ? `To try the change on other nodes, run ${resume}`
      : roster.isDepleted && (policyCounts(rollout).group.programs?.applied ?? 0) > 0
        ? `If that was intended, as in a scale-down, run ${resume}`
        : 'No other node fits this wave, so the rollout continues when one joins or returns'
  const replaced = roster.places.filter(({ state, isBaked }) => state === 'replaced' && !isBaked)
  const earlier =
    replaced.length === 0
      ? ''
      : `. Before that, ${nodesText(replaced.map(nameOf))} also left the wave during the bake`
  return { nodes, text: `${lost}${earlier}. To roll back, run ${stop}. ${otherwise}` }
}

function explainSilence(view: StateView, rollout: RolloutContext): LossExplanation {
  const silent = stallingNodes(rollout)
  const others = rollout.activate ? 'The nodes that have applied it keep it' : 'No node runs it yet'
  return {
    nodes: silent.slice(0, NAMED_MAX),
    text: `${nodesText(silent)} did not answer the urgent change. ${others}. Check the network and the disk there. To continue without a node, run konor node drain ${silent[0]}. If the change is the cause, run ${stopCommand(view, rollout.group, rollout)}`,
  }
}

/** Describes a wave whose places are being refilled, or returns undefined. */
export function explainRefill(rollout: RolloutContext | undefined): string | undefined {
  const nodes = rollout?.roster?.losses.status === 'refilling' ? awaitedNodes(rollout) : []
  return nodes.length === 0 ? undefined : `waiting for ${nodesText(nodes)} to run the change`
}
