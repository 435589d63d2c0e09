import type { Command } from 'commander'
import { openSession } from '../session.ts'
import { addExamples } from '../command-help.ts'

/** Declares `konor freeze` and `konor thaw`. */
export function declareFreeze(program: Command): void {
  const freeze = program
    .command('freeze')
    .summary('pause all rollouts in the cluster')
    .description(
      'Pause all rollouts in the cluster. No rollout reaches another node until you run `konor thaw`. Rollbacks are still allowed.',
    )
    .action(async (_options: object, command: Command) => setFrozen(command, 'freeze'))
  addExamples(freeze, {
    examples: [['konor freeze', 'Pause rollouts during an incident']],
    next: 'konor thaw.',
  })

  const thaw = program
    .command('thaw')
    .summary('end a freeze')
    .description('End a freeze. Rollouts resume with the time that remained on their deadlines.')
    .action(async (_options: object, command: Command) => setFrozen(command, 'thaw'))
  addExamples(thaw, { examples: [['konor thaw', 'Resume rollouts']], next: 'konor get jobs.' })
}

async function setFrozen(command: Command, action: 'freeze' | 'thaw'): Promise<void> {
  const session = await openSession(command)
  const data = await session.client().write<{ frozen: boolean }>('POST', `/api/v1/${action}`)
  await session.print({
    data,
    names: [data.frozen ? 'cluster/frozen' : 'cluster/thawed'],
    text: () => (data.frozen ? 'the cluster is frozen\n' : 'the cluster is not frozen\n'),
  })
}
