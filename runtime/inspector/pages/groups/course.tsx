import type { ComponentChildren } from 'preact'
import type { Standing } from '../../../control/standing.ts'
import { Loaded, Panel } from '../../parts/panel.tsx'
import { clockTime } from '../../parts/words.ts'
import { StandingTag } from '../nodes/standings.tsx'
import { CoursePicture } from './course-picture.tsx'
import { CourseStory } from './course-story.tsx'
import { useCourse } from './use-course.ts'

const LEGEND: readonly (readonly [Standing, string])[] = [
  ['offered', ''],
  ['stored', ''],
  ['has it', ' (the agent)'],
  ['applied', ' (a program)'],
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
            {found.unknown !== undefined && <p class="quiet">How it went is not known: {found.unknown}.</p>}
            {found.isPartial && (
              <p class="quiet" role="status">
                Central is reading the journal{found.upTo && `, and has come to ${clockTime(found.upTo)}`} …
              </p>
            )}
            {found.waves.length === 0 && found.decisions.length > 0 && !found.isPartial && (
              <p class="quiet">
                {found.endedAt
                  ? 'No node was offered it while it was rolled out. Nodes that came later got what was committed.'
                  : 'It has reached no node yet.'}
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
                  <span>Times are when central recorded it. Long stretches are drawn shorter.</span>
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
