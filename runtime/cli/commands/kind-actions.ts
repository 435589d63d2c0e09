import type { Command } from 'commander'
import type { Kind } from '../../core/kinds/kind.ts'
import { openSession } from '../session.ts'
import { addExamples } from '../command-help.ts'

/** Declares `konor KIND ACTION NAME` for every action of every kind. */
export function declareKindActions(program: Command, kinds: readonly Kind[]): void {
  for (const { kind, singular, plural, actions = [] } of kinds) {
    if (actions.length === 0) continue
    const parent =
      program.commands.find(one => one.name() === singular) ??
      program.command(singular).summary(`manage ${plural}`)
    for (const { name: action, summary } of actions) {
      const declared = parent
        .command(action)
        .summary(summary.charAt(0).toLowerCase() + summary.slice(1))
        .description(`${summary}.`)
        .argument('<name>', `${kind} name, as listed by konor get ${plural}`)
        .action(async (name: string, _options: object, command: Command) => {
          const session = await openSession(command)
          const route = `/api/v1/${plural}/${encodeURIComponent(name)}/${action}`
          const data = await session.client().write<object>('POST', route)
          const address = `${singular}/${name}`
          await session.print({ data, names: [address], text: () => `${address}: ${action} succeeded\n` })
        })
      const help = {
        examples: [[`konor ${singular} ${action} NAME`, summary]],
        next: `konor describe ${singular} NAME.`,
      } as const
      addExamples(declared, help)
      if (parent.description() === '') addExamples(parent.description(`Manage ${plural}.`), help)
    }
  }
}
