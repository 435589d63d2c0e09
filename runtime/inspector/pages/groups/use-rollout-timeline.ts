import type { RolloutTimelineView } from '../../../core/contract/timeline-views.ts'
import { getJson } from '../../data/api.ts'
import { type Resource, useResource } from '../../data/resource.ts'
import { groupHref } from '../../parts/format-text.ts'

/** Fetches the timeline of a revision's rollout. With `node`, it includes that node's progress. */
export function useRolloutTimeline(
  group: string,
  revision: number | undefined,
  node?: string,
): Resource<RolloutTimelineView> {
  const query = node === undefined ? '' : `?node=${encodeURIComponent(node)}`
  const path = `${groupHref(group)}/revisions/${revision}/timeline${query}`
  return useResource<RolloutTimelineView>(revision === undefined ? undefined : path, {
    read: readWhole,
    changesContinuously: ({ endedAt, unknown, phases }) =>
      endedAt === undefined && unknown === undefined && phases.at(-1)?.waitsFor !== 'person',
  })
}

/** Maximum number of consecutive requests. Central reads the journal for less than a second per request. */
const REQUESTS_MAX = 30

async function readWhole(
  path: string,
  signal: AbortSignal,
  onPartial: (part: RolloutTimelineView) => void,
): Promise<RolloutTimelineView> {
  let timeline = await getJson<RolloutTimelineView>(path, signal)
  for (let turn = 1; timeline.isPartial && turn < REQUESTS_MAX; turn++) {
    onPartial(timeline)
    timeline = await getJson<RolloutTimelineView>(path, signal)
  }
  return timeline
}
