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
  readonly reload?: string
  readonly verify?: string
  readonly stopSignal?: string
  readonly report?: true
  readonly socket?: string
  readonly process?: string
}

const EXAMPLES = [
  ['konor run --group payments-prod -- node server.js', 'restarted at every change'],
  [
    "konor run --group web --file nginx.conf=/etc/nginx/nginx.conf --check 'nginx -t' --reload 'systemctl reload nginx'",
    'a service that systemd runs',
  ],
  ['konor run --group nightly --once -- ./backup.sh', 'a job: one run, with its exit code'],
  ['konor run --group web --file /config/site.json', 'only the file, for another container'],
] as const

export function declareRun(program: Command): void {
  const verb = program
    .command('run')
    .summary('run a program with the entries of a group')
    .description(
      'Gives the entries as environment (rate-limit becomes RATE_LIMIT) and puts every change into effect. Without a command it keeps the files of --file up to date, and runs --reload for a program that something else supervises.',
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
      '--reload <command>',
      'a shell command that makes the program load a change, such as "systemctl reload nginx"',
    )
    .option(
      '--verify <command>',
      'a shell command that must pass after a change; it is retried until --settle is over',
    )
    .option(
      '--settle <time>',
      'how long the program must live with new values until they count as applied: 1s, unless given',
    )
    .option('--grace <time>', 'how long the program may take to end before it is killed: 10s, unless given')
    .option('--stop-signal <name>', 'the signal that stops the program: TERM, unless given')
    .option(
      '--once',
      'run the command once, outside rollouts; without a command, exit when the files are written',
    )
    .option('--clean-env', 'no other variables than the entries, PATH, HOME, LANG and their like')
    .option(
      '--report',
      'give the program a file, named in KONOR_REPORT, for measurements: a line such as errorRate=0.002 each',
    )
    .option('--socket <path>', "the agent's socket (KONOR_SOCKET)")
    .option(
      '--process <name>',
      'what the agent calls the program; the name of the command, unless given. Different programs need different names',
    )
    .action(run)
  teach(verb, {
    examples: EXAMPLES,
    next: 'konor describe group GROUP shows whether the node has applied.',
  })
}

async function run(line: readonly string[], options: RunOptions, command: Command): Promise<void> {
  const { parseOnChange } = await import('../../../agent/run/run-command-options.ts')
  parseOnChange(options.onChange)
  refuseUnusable(line, options, command)
  const { spread, settle, grace, cleanEnv, file = [] } = options
  const settings = {
    ...options,
    ...(spread === undefined ? {} : { spreadMs: timeOf('--spread', spread) }),
    ...(settle === undefined ? {} : { settleMs: timeOf('--settle', settle) }),
    ...(grace === undefined ? {} : { graceMs: timeOf('--grace', grace) }),
    cleanEnvironment: cleanEnv === true,
  }
  if (line.length === 0) {
    await openSession(command)
    const { keepFiles } = await import('../../../agent/run/keep-files.ts')
    const stopped = new AbortController()
    for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => stopped.abort())
    return keepFiles({ ...settings, files: file, signal: stopped.signal })
  }
  const { leaveFirstPlace } = await import('../../../agent/run/first-process.ts')
  leaveFirstPlace()
  await openSession(command)
  const start = options.once
    ? (await import('../../../agent/run/run-once.ts')).runOnce
    : (await import('../../../agent/run/run-command.ts')).runCommand
  process.exitCode = await start({ ...settings, command: line })
}

/** Refuses options that would have no effect. */
function refuseUnusable(line: readonly string[], options: RunOptions, command: Command): void {
  const refuse = (names: readonly (keyof RunOptions)[], why: string): void => {
    const given = names.find(name => command.getOptionValueSource(name) === 'cli')
    const flag = command.options.find(option => option.attributeName() === given)?.long
    if (flag !== undefined) throw new KonorError('KONOR_RUN_USAGE', `${flag} ${why}`)
  }
  for (const hook of ['reload', 'verify'] as const)
    if (options[hook]?.trim() === '') refuse([hook], 'is empty: give a shell command')
  if (options.reload !== undefined)
    refuse(['onChange'], 'cannot be combined with --reload, which defines what a change does')
  if (line.length > 0 && options.once)
    refuse(
      ['onChange', 'reload', 'verify', 'spread', 'settle', 'grace', 'report'],
      'cannot be combined with --once and a command, which receives no changes',
    )
  if (line.length > 0) return
  refuse(['onChange'], 'needs a command after --. For a program that something else supervises, use --reload')
  refuse(['spread', 'grace', 'stopSignal', 'report'], 'needs a command after --')
  if (options.verify === undefined) refuse(['settle'], 'needs --verify, or a command after --')
}

function timeOf(flag: string, text: string): number {
  const timeMs = text === '0' ? 0 : parseDuration(text)
  if (timeMs !== undefined) return timeMs
  throw new KonorError('KONOR_CLI_USAGE', `${flag} ${text}: expected a duration such as 30s, 1m30s or 0s`)
}
