import type { CliCommand } from '../cli-command.ts'
import type { FleetGroupDiff, ThawView } from '../../core/contract/fleet-views.ts'
import { renderFleetDiff } from '../output/render-diff.ts'
import type { Session } from '../session.ts'

/** Declares `konor freeze` and `konor thaw`. */
export function declareFreeze(program: CliCommand): void {
  program
    .command('freeze')
    .summary('pause all rollouts in the cluster')
    .description(
      'Pause all rollouts in the cluster. No rollout reaches another node until you run `konor thaw`. Undos and rollbacks, such as `konor job undo ID`, still take effect at once. So does an `--urgent` change by a user who may end the freeze.',
    )
    .example('konor freeze', 'Pause rollouts during an incident')
    .next('konor thaw.')
    .run(session => setFrozen(session, 'freeze'))

  program
    .command('thaw')
    .summary('end a freeze')
    .description(
      'End a freeze. Rollouts resume with the time that remained on their deadlines. After a takeover, the command prints the running values that will change. `konor diff` previews them.',
    )
    .example('konor thaw', 'Resume rollouts')
    .next('konor get jobs.')
    .run(session => setFrozen(session, 'thaw'))
}

async function setFrozen(session: Session, action: 'freeze' | 'thaw'): Promise<void> {
  const data = await session.client().post<ThawView>(`/api/v1/${action}`)
  const { reverts: all = [] } = data
  const reverts = [...new Set(all.map(revertHeading))]
    .map(heading => {
      const groups = all.filter(one => revertHeading(one) === heading)
      return `${heading}:\n${renderFleetDiff({ changed: true, groups }, session.io)}`
    })
    .join('')
  await session.print({
    data,
    names: [data.frozen ? 'cluster/frozen' : 'cluster/thawed'],
    text: () => (data.frozen ? 'the cluster is frozen\n' : `the cluster is not frozen\n${reverts}`),
  })
}

function revertHeading({ job, changes }: FleetGroupDiff): string {
  if (job === undefined) return 'these groups return to the restored values at once, without a job'
  return `these running values ${changes === undefined ? 'may ' : ''}now change (to pause that, run konor freeze)`
}
