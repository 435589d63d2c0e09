import type { Kind } from '../../core/kinds/kind.ts'
import type { CliCommand } from '../cli-command.ts'

/** Declares `konor KIND ACTION NAME` for every action of every kind. */
export function declareKindActions(program: CliCommand, kinds: readonly Kind[]): void {
  for (const { kind, singular, plural, actions = [] } of kinds) {
    if (actions.length === 0) continue
    const parent =
      program.commands.find(one => one.name() === singular) ??
      program.command(singular).summary(`manage ${plural}`)
    for (const { name: action, summary } of actions) {
      const line = `konor ${singular} ${action} NAME`
      const next = `konor describe ${singular} NAME.`
      parent
        .command(action)
        .summary(summary.charAt(0).toLowerCase() + summary.slice(1))
        .description(`${summary}.`)
        .argument('<name>', `${kind} name, as listed by konor get ${plural}`)
        .example(line, summary)
        .next(next)
        .run(async (session, name: string) => {
          const route = `/api/v1/${plural}/${encodeURIComponent(name)}/${action}`
          const data = await session.client().post<object>(route)
          const address = `${singular}/${name}`
          await session.print({ data, names: [address], text: () => `${address}: ${action} succeeded\n` })
        })
      if (parent.description() === '')
        parent.description(`Manage ${plural}.`).example(line, summary).next(next)
    }
  }
}
