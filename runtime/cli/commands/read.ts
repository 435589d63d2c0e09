import process from 'node:process'
import type { Command } from 'commander'
import { noDrawing } from '../output/print.ts'
import { openSession } from '../session.ts'
import { addExamples } from '../command-help.ts'

interface ReadOptions {
  readonly socket?: string
  readonly watch?: boolean
}

export function declareRead(program: Command): void {
  const subcommand = program
    .command('read')
    .summary("print a group's configuration from the local agent")
    .description(
      "Print a group's configuration from the local agent's socket. This command does not contact central.",
    )
    .argument('<group>', 'group that this node subscribes to')
    .argument('[key]', 'print only the raw value of this key')
    .option('--socket <path>', 'agent socket (KONOR_SOCKET)')
    .option('--watch', 'print again after each change')
    .action(async (group: string, key: string | undefined, options: ReadOptions, command: Command) => {
      const { format, io } = await openSession(command)
      if (format === 'svg' || format === 'xstate') throw noDrawing(format)
      const { readGroup } = await import('../../../agent/run/read-group.ts')
      const stopped = new AbortController()
      for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => stopped.abort())
      process.exitCode = await readGroup({
        group,
        format,
        watch: options.watch === true,
        signal: stopped.signal,
        print: io.out,
        ...(key === undefined ? {} : { key }),
        ...(options.socket === undefined ? {} : { socket: options.socket }),
      })
    })
  addExamples(subcommand, {
    examples: [
      ['konor read payments-prod', 'Print all entries'],
      ['limit=$(konor read payments-prod rate-limit)', 'Read one value in a script'],
    ],
    next: 'konor run --group GROUP -- COMMAND passes all entries to a process.',
  })
}
