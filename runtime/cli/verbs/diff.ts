import type { Command } from 'commander'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { DiffView } from '../../control/reads.ts'
import type { FleetDiffView } from '../../control/fleet-views.ts'
import { ExitWith } from '../run-program.ts'
import { fileOption, manifestBody } from '../manifest-files.ts'
import { renderDiff, renderFleetDiff } from '../output/render-diff.ts'
import { openSession, type Session } from '../session.ts'
import { teach } from '../verb.ts'
import { tellWarnings } from '../cli-io.ts'

export function declareDiff(program: Command): void {
  const verb = program
    .command('diff')
    .summary('what manifests would change')
    .description(
      'Shows what applying the manifests would change; without -f, what restored or copied data would change on the nodes. Exit 0: nothing; 1: something, or not known of every node.',
    )
    .addOption(fileOption().makeOptionMandatory(false))
    .action(async (options: { readonly file?: readonly string[] }, command: Command) => {
      const session = await openSession(command)
      if (options.file === undefined) return diffFleet(session)
      const diff = await session
        .client()
        .write<DiffView>('POST', '/api/v1/diff', { body: await manifestBody(options.file) })
      const names = [
        ...diff.sets.map(({ path }) => `configset${path}`),
        ...(diff.documents ?? []).map(({ address }) => address),
        ...diff.groups.map(({ group }) => `group/${group}`),
      ]
      await session.print({ data: diff, names, text: () => renderDiff(diff, session.io) })
      tellWarnings(session.io, diff)
      if (diff.changed) throw new ExitWith(1)
    })
  teach(verb, {
    examples: [
      ['konor diff -f payments.yaml', 'one file'],
      ['konor diff', 'after a restore: against what the nodes run'],
      ['konor diff -f manifests/ && echo up to date', 'in a script'],
    ],
    next: 'konor apply -f FILE --wait.',
  })
}

async function diffFleet(session: Session): Promise<void> {
  const diff = await session.client().get<FleetDiffView>('/api/v1/fleet/diff')
  const { changed, groups, look } = diff
  // A script that forgot its file must not hear that nothing differs.
  if (look === undefined && !changed)
    throw new KonorError(
      'KONOR_CLI_USAGE',
      'name manifests with -f: this central leads, and no node that has come since a take-over runs what it lacks',
    )
  const names = groups.map(({ group }) => `group/${group}`)
  await session.print({ data: diff, names, text: () => renderFleetDiff(diff, session.io) })
  const { told: _, ...doubts } = look ?? { told: 0 }
  if (changed || Object.values(doubts).some(list => list.length > 0)) throw new ExitWith(1)
}
