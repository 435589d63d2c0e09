import process from 'node:process'
import type { Command } from 'commander'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { parseDuration } from '../../../actors/vocabulary/duration.ts'
import { openSession } from '../session.ts'
import { teach } from '../verb.ts'

interface RunOptions {
  readonly group: string
  readonly onChange: string
  readonly file?: readonly string[]
  readonly once?: true
  readonly cleanEnv?: true
  readonly spread?: string
  readonly settle?: string
  readonly grace?: string
  readonly check?: string
  readonly report?: true
  readonly socket?: string
  readonly process?: string
}

export function declareRun(program: Command): void {
  const verb = program
    .command('run')
    .summary('run a program with the entries of a group')
    .description(
      'Gives the entries as environment (rate-limit becomes RATE_LIMIT) and puts every change into effect. Without a command it only keeps the files of --file: applied then means written.',
    )
    .argument('[command...]', 'the program and its arguments, after --')
    .requiredOption('--group <name>', 'the group')
    .option(
      '--on-change <what>',
      'restart | signal:NAME | none: what a change does to the program',
      'restart',
    )
    .option(
      '--file <path>',
      'also write the entries here: .json .yaml .env .toml .properties .ini; KEY=PATH: one entry as it is (repeat it)',
      (path: string, before: readonly string[] | undefined) => [...(before ?? []), path],
    )
    .option(
      '--spread <time>',
      'a change restarts the copies of the program, on all nodes, one after the other within this time: 6s; 0s at once',
    )
    .option(
      '--check <command>',
      'a shell command that new values and files have to pass before they take effect, as in "nginx -t"',
    )
    .option(
      '--settle <time>',
      'how long the program must live with new values until they count as applied: 1s, unless given',
    )
    .option('--grace <time>', 'how long the program may take to end before it is killed: 10s, unless given')
    .option('--once', 'without a command: end when the files are written')
    .option('--clean-env', 'no other variables than the entries, PATH, HOME, LANG and their like')
    .option(
      '--report',
      'give the program a file, named in KONOR_REPORT, for measurements: a line such as errorRate=0.002 each',
    )
    .option('--socket <path>', "the agent's socket (KONOR_SOCKET)")
    .option('--process <name>', 'what the agent calls the program; the name of the command, unless given')
    .action((line: readonly string[], options: RunOptions, command: Command) =>
      line.length === 0 ? runWithoutCommand(options, command) : runLine(line, options, command),
    )
  teach(verb, {
    examples: [
      ['konor run --group payments-prod -- node server.js', 'restarted at every change'],
      [
        'konor run --group web --on-change signal:HUP --file site.json -- nginx',
        'told by a signal, with a file',
      ],
      ['konor run --group web --file /config/site.json', 'only the file, for another container'],
    ],
    next: 'konor describe group GROUP shows whether the node has applied.',
  })
}

async function runLine(line: readonly string[], options: RunOptions, command: Command): Promise<void> {
  if (options.once) throw new KonorError('KONOR_RUN_USAGE', '--once is for --file without a command')
  const { leaveFirstPlace } = await import('../../../agent/run/first-process.ts')
  leaveFirstPlace()
  await openSession(command)
  const { runCommand } = await import('../../../agent/run/run-command.ts')
  process.exitCode = await runCommand({
    group: options.group,
    command: line,
    onChange: options.onChange,
    ...(options.file === undefined ? {} : { file: options.file }),
    ...(options.spread === undefined ? {} : { spreadMs: timeOf('--spread', options.spread) }),
    ...(options.settle === undefined ? {} : { settleMs: timeOf('--settle', options.settle) }),
    ...(options.grace === undefined ? {} : { graceMs: timeOf('--grace', options.grace) }),
    ...(options.check === undefined ? {} : { check: options.check }),
    ...(options.cleanEnv === undefined ? {} : { cleanEnvironment: true }),
    ...(options.report === undefined ? {} : { report: true }),
    ...(options.socket === undefined ? {} : { socket: options.socket }),
    ...(options.process === undefined ? {} : { process: options.process }),
  })
}

/** The options that are about a command, by the names of commander. */
const OF_A_COMMAND = ['onChange', 'spread', 'check', 'settle', 'grace', 'cleanEnv', 'report']

async function runWithoutCommand(options: RunOptions, command: Command): Promise<void> {
  const idle = command.options.find(
    one =>
      OF_A_COMMAND.includes(one.attributeName()) &&
      command.getOptionValueSource(one.attributeName()) === 'cli',
  )
  if (idle !== undefined) throw new KonorError('KONOR_RUN_USAGE', `${idle.long} needs a command after --`)
  await openSession(command)
  const { keepFiles } = await import('../../../agent/run/keep-files.ts')
  const stopped = new AbortController()
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => stopped.abort())
  await keepFiles({ ...options, files: options.file ?? [], signal: stopped.signal })
}

function timeOf(flag: string, text: string): number {
  const timeMs = text === '0' ? 0 : parseDuration(text)
  if (timeMs !== undefined) return timeMs
  throw new KonorError('KONOR_CLI_USAGE', `${flag} ${text}: expected a duration such as 30s, 1m30s or 0s`)
}
