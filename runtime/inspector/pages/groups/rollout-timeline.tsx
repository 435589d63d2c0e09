import type { ComponentChildren } from 'preact'
import type { NodeRolloutStatus } from '../../../core/contract/node-status.ts'
import { Loaded, Panel } from '../../parts/panel.tsx'
import { clockTime } from '../../parts/format-text.ts'
import { NodeStatusTag } from '../nodes/node-statuses.tsx'
import { TimelinePicture } from './timeline-picture.tsx'
import { TimelineEvents } from './timeline-events.tsx'
import { useRolloutTimeline } from './use-rollout-timeline.ts'

const LEGEND: readonly (readonly [NodeRolloutStatus, string])[] = [
  ['offered', ''],
  ['stored', ''],
  ['has it', ' (to the agent)'],
  ['applied', ' (by processes)'],
  ['refused', ''],
]

interface RolloutTimelineProps {
  readonly group: string
  readonly revision: number
  /** The rollout selector next to the title. */
  readonly aside?: ComponentChildren
}

/** Shows the timeline of one revision's rollout, running or finished, as a picture and as text. */
export function RolloutTimeline({ group, revision, aside }: RolloutTimelineProps) {
  const timeline = useRolloutTimeline(group, revision)
  return (
    <Panel title={`Rollout of revision ${revision}`} weight="main" aside={aside}>
      <Loaded of={timeline}>
        {found => (
          <>
            {found.unknown !== undefined && (
              <p class="quiet">The timeline is not available: {found.unknown}.</p>
            )}
            {found.isPartial && (
              <p class="quiet" role="status">
                Reading the journal{found.upTo && ` (at ${clockTime(found.upTo)})`}…
              </p>
            )}
            {found.waves.length === 0 && found.decisions.length > 0 && !found.isPartial && (
              <p class="quiet">
                {found.endedAt
                  ? 'The rollout reached no nodes. Nodes that joined later received the committed revision.'
                  : 'The rollout has not reached any node yet.'}
              </p>
            )}
            {(found.waves.length > 0 || found.phases.length > 0) && (
              <div data-harmed={found.isHarmed}>
                {found.refusals !== undefined && (
                  <p class="note warn">Refusals halved the share of successes: {found.refusals}.</p>
                )}
                {found.slowness !== undefined && <p class="note warn">Warning: {found.slowness}.</p>}
                {found.stoppedWork !== undefined && <p class="note warn">Warning: {found.stoppedWork}.</p>}
                <TimelinePicture timeline={found} />
                <p class="standings legend">
                  {LEGEND.map(([is, whose]) => (
                    <span key={is}>
                      <NodeStatusTag is={is} />
                      {is === 'applied' && found.isHarmed ? ' (and harmed)' : whose}
                    </span>
                  ))}
                  <span>Times show when central recorded each event. Long intervals are compressed.</span>
                </p>
              </div>
            )}
            {found.decisions.length > 0 && <TimelineEvents timeline={found} />}
          </>
        )}
      </Loaded>
    </Panel>
  )
}
