import type { CourseView } from '../../../core/contract/course-views.ts'
import { getJson } from '../../data/api.ts'
import { type Resource, useResource } from '../../data/resource.ts'

/** How the rollout of a revision went; with `node`, the way of that node too. */
export function useCourse(group: string, revision: number | undefined, node?: string): Resource<CourseView> {
  const asked = node === undefined ? '' : `?node=${encodeURIComponent(node)}`
  const path = `/groups/${encodeURIComponent(group)}/revisions/${revision}/timeline${asked}`
  return useResource<CourseView>(revision === undefined ? undefined : path, {
    read: readWhole,
    isMoving: ({ endedAt, unknown, phases }) =>
      endedAt === undefined && unknown === undefined && phases.at(-1)?.waitsFor !== 'person',
    // Slow nodes go on after the end, and tell nobody.
    isOpen: ({ waves, endedAt }) =>
      endedAt === undefined || waves.some(({ nodes, counts }) => (counts.at(-1)?.nodes.applied ?? 0) < nodes),
  })
}

/** Questions in a row; central reads on for less than a second with each. */
const TURNS_MAX = 30

async function readWhole(
  path: string,
  signal: AbortSignal,
  begun: (part: CourseView) => void,
): Promise<CourseView> {
  let course = await getJson<CourseView>(path, signal)
  for (let turn = 1; course.isPartial && turn < TURNS_MAX; turn++) {
    begun(course)
    course = await getJson<CourseView>(path, signal)
  }
  return course
}
