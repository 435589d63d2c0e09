import type { AlertContent } from '../../../actors/alert/statechart.ts'
import { rolloutAddress } from '../../../actors/domain/addresses.ts'
import { type BrokenRoute, routeId } from '../../../actors/domain/route-counts.ts'
import { openRoutes } from '../../../actors/group/broken-routes.ts'
import type { GroupContext } from '../../../actors/group/context.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import { keysText } from '../../core/leader/committed-values.ts'
import { stopCommand } from '../../core/leader/stop-command.ts'
import { lastChange } from '../../core/leader/suspected-change.ts'
import { visibleText } from '../../lib/text/printable-text.ts'
import { brokenRouteText, routeHistoryText } from '../checks/requests/route-text.ts'
import type { Anomaly } from './anomalies/anomaly.ts'

/** Returns one alert for each change since which a route of the group is broken. */
export function brokenRouteAlerts(
  view: StateView,
  group: GroupContext,
  open: readonly AlertContent[],
): Anomaly[] {
  return [...Map.groupBy(openRoutes(group).toReversed(), one => one.revision)].flatMap(
    ([revision, routes]) => {
      const [first, ...more] = routes
      const about = { kind: 'broken-route', subject: rolloutAddress(group.name, revision) } as const
      const raised = open.find(
        ({ kind, subject }) => kind === about.kind && subject === about.subject,
      )?.evidence
      // A raised alert keeps its text. It therefore clears with its route, and is raised again for the next one.
      if (first === undefined || (raised && !routes.some(one => routeId(one) === routeId(Object(raised)))))
        return []
      const { process, route, job, before, since } = first
      const sentences = [
        brokenRouteText(first, `job ${job} in ${group.name}`),
        routeHistoryText(first),
        first.isAfterDeploy &&
          'Nodes were replaced or restarted since it last worked, so a deploy may be the cause',
        first.isUncompared && 'No node has served it without the change since, so its resource may be gone',
        more.length > 0 &&
          `These routes are broken too: ${keysText(more.map(one => visibleText(one.route)))}`,
        ...adviceFor(view, group, first),
      ]
      return {
        ...about,
        severity: 'warning',
        summary: sentences.filter(Boolean).join('. '),
        evidence: {
          group: group.name,
          revision,
          job,
          process,
          route,
          before: { ...before },
          since: { ...since },
        },
      }
    },
  )
}

/** A rare route may have had no request between two changes, so each of them is a suspect. */
function adviceFor(view: StateView, group: GroupContext, { revision, succeededOn }: BrokenRoute) {
  const own = group.revisions.find(one => one.revision === revision)
  const undo =
    own?.outcome === 'pending' ? stopCommand(view, group.name, own) : lastChange(view, group, revision)?.undo
  const others = group.revisions
    .filter(one => one.revision > succeededOn && one.revision <= revision)
    .filter(one => one === own || lastChange(view, group, one.revision)?.revision === one.revision)
    .flatMap(one => [one.job, ...(one.carries ?? [])])
    .filter(job => job !== own?.job)
  return [
    undo && `To undo it, run ${undo}`,
    others.length > 0 && `These jobs also came after it was last known to work: ${keysText(others)}`,
  ]
}
