import type { ComponentChildren } from 'preact'
import type { Standing } from '../../../core/contract/standing.ts'
import { Loaded, Panel } from '../../parts/panel.tsx'
import { clockTime } from '../../parts/words.ts'
import { StandingTag } from '../nodes/standings.tsx'
import { CoursePicture } from './course-picture.tsx'
import { CourseStory } from './course-story.tsx'
import { useCourse } from './use-course.ts'

const LEGEND: readonly (readonly [Standing, string])[] = [
  ['offered', ''],
  ['stored', ''],
  ['has it', ' (to the agent)'],
  ['applied', ' (by processes)'],
  ['refused', ''],
]

interface CourseProps {
  readonly group: string
  readonly revision: number
  /** Beside the title: the choice of another rollout. */
  readonly aside?: ComponentChildren
}

/** The rollout of one revision, running or over, as a picture in time and in words. */
export function Course({ group, revision, aside }: CourseProps) {
  const course = useCourse(group, revision)
  return (
    <Panel title={`Rollout of revision ${revision}`} weight="main" aside={aside}>
      <Loaded of={course}>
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
              <>
                <CoursePicture course={found} />
                <p class="standings legend">
                  {LEGEND.map(([is, whose]) => (
                    <span key={is}>
                      <StandingTag is={is} />
                      {whose}
                    </span>
                  ))}
                  <span>Times show when central recorded each event. Long intervals are compressed.</span>
                </p>
              </>
            )}
            {found.decisions.length > 0 && <CourseStory course={found} />}
          </>
        )}
      </Loaded>
    </Panel>
  )
}
