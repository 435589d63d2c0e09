import process from 'node:process'
import type { Command } from 'commander'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { parseDuration } from '../../../actors/domain/duration.ts'
import { openSession } from '../session.ts'
import {
  healthUrlOf,
  loopbackUrlOf,
  parseOnChange,
  scrapeMetricOf,
} from '../../../agent/run/run-command-options.ts'
import { compileFormat } from '../../../agent/run/access-log/line-format.ts'
import { inheritedEnvironment } from '../../../agent/run/dev-variables.ts'
import { allowedVariables } from '../../../agent/run/interpolate.ts'
import { parsePortSpec } from '../../../agent/run/port/port-spec.ts'
import { requireRunnable } from '../../../agent/run/shell-command.ts'
import type { ServiceHost } from '../services/supervise-services.ts'
import { declareJoinFlags, refuseMisplacedJoinFlags } from '../settings/join-flags.ts'
import type { CliCommand } from '../cli-command.ts'
import { repeated, usageError } from '../arguments.ts'
import { GAP_MESSAGE, protectOutput } from '../../lib/ports/node/daemon-output.ts'

interface RunOptions {
  readonly group?: string
  readonly join?: true
  readonly onChange: string
  readonly file?: readonly string[]
  readonly fileKeys?: readonly string[]
  readonly resolve?: readonly string[]
  readonly allowSecret?: readonly string[]
  readonly vaultTokenFile?: string
  readonly template?: readonly string[]
  readonly folder?: readonly string[]
  readonly fileMode?: string
  readonly fileOwner?: string
  readonly onDrift?: string
  readonly once?: true
  readonly cleanEnv?: true
  readonly exactNames?: true
  readonly interpolate?: string | true
  readonly spread?: string
  readonly settle?: string
  readonly grace?: string
  readonly check?: string
  readonly reload?: string
  readonly verify?: string
  readonly health?: string
  readonly scrape?: string
  readonly scrapeMetric?: string
  readonly port?: string
  readonly accessLog?: string | false
  readonly accessLogFormat?: string
  readonly stopSignal?: string
  readonly report?: true
  readonly socket?: string
  readonly process?: string
  readonly services?: string
  readonly dryRun?: true
}

export function declareRun(program: CliCommand): void {
  const subcommand = program
    .command('run')
    .summary("run a command with a group's configuration")
    .description(
      "Run a command with a group's entries as environment variables (rate-limit becomes RATE_LIMIT), and apply every change. A process reads its environment only at startup, so the default is to restart it. Without a command, konor run updates the --file files and runs --reload for a process that another supervisor manages.",
    )
    .argument('[command...]', 'command and its arguments, after --')
    .option('--group <name>', 'group to read (required without --join or --services)')
    .option(
      '--on-change <action>',
      'restart | signal:NAME | none: action after a change. To run a shell command, use --reload',
      'restart',
    )
  declareSecretOptions(declareFileOptions(subcommand))
    .option(
      '--spread <time>',
      'stagger the restarts of instances on all nodes over at least this period; 0s restarts all at once (default: 6s)',
    )
    .option(
      '--check <command>',
      'shell command that validates new values and files before they take effect, such as "nginx -t"',
    )
    .option(
      '--reload <command>',
      'shell command that makes the process load a change, such as "systemctl reload nginx"',
    )
    .option(
      '--verify <command>',
      'shell command that must succeed after a change; it is retried until --settle expires',
    )
    .option(
      '--health <probe>',
      'shell command or localhost URL that is probed continuously; a change is applied only once it succeeds',
    )
  declareRequestOptions(subcommand)
    .option(
      '--settle <time>',
      'how long the process must stay up before a change counts as applied (default: 1s)',
    )
    .option(
      '--grace <time>',
      'how long the process has to exit for a restart before it is killed (default: 10s)',
    )
    .option('--stop-signal <name>', 'signal that stops the process (default: TERM)')
    .option(
      '--once',
      'run the command once, outside rollouts; without a command, exit when the files are written',
    )
    .option('--clean-env', 'pass only the entries and basic variables such as PATH, HOME and LANG')
    .option(
      '--exact-names',
      'pass each entry only under its own key, such as app.baseURL, and not in upper case',
    )
    .option(
      '--interpolate [names]',
      "replace ${NAME} and ${NAME:-default} in a variable by the group's variable; --interpolate=A,B also allows these inherited variables",
    )
    .option(
      '--report',
      'set KONOR_REPORT to a file where the process writes metrics, one per line, such as errorRate=0.002',
    )
    .option('--socket <path>', 'agent socket (KONOR_SOCKET); with --join, where its own agent listens')
    .option(
      '--process <name>',
      'process name to report; each application needs its own name (default: the command name; with --join, the only process that the group lists)',
    )
    .option('--services <file>', 'run the services of this YAML file, whose fields are the flags above')
    .option('--dry-run', 'with --services: validate the file and start nothing')
    .action(run)
  declareJoinFlags(subcommand)
  declareExamples(subcommand)
}

function declareExamples(subcommand: CliCommand): void {
  subcommand
    .example(
      'konor run --group payments-prod --port 8080 -- node server.js',
      'Restart a server that reads PORT after each change. Its requests wait meanwhile, and are counted',
    )
    .example(
      "konor run --group web --file nginx.conf=/etc/nginx/nginx.conf --check 'nginx -t' " +
        "--reload 'pgrep -P $(cat /run/nginx.pid) > /run/nginx.workers; systemctl reload nginx' " +
        "--verify 'pgrep -P $(cat /run/nginx.pid) | grep -qvxFf /run/nginx.workers' " +
        '--settle 5s --access-log /var/log/nginx/access.log',
      'Reload an nginx that systemd runs, and verify that it started new workers',
    )
    .example(
      'konor run --group shop --health http://localhost:8080/ready --scrape http://localhost:8080/metrics -- ./shop',
      'Apply a change only when the server is ready with it, and count requests from its metrics',
    )
    .example(
      'konor run --join --token-file token --port 8080 -- ./shop',
      'Join with an agent of its own, as the only command of a container',
    )
    .example('konor run --group nightly --once -- ./backup.sh', 'Run a script once and return its exit code')
    .example(
      'konor run --group web --file /config/site.json --scrape http://localhost:8080/metrics',
      'Update a file that another container watches. Its Group needs acceptRisks: [unverified-load]',
    )
    .example('konor run --services /etc/konor/services.yaml', 'Run several services in one process')
    .next('konor describe group GROUP shows whether the node applied the revision, and what a rollout tests.')
}

function declareFileOptions(subcommand: CliCommand): CliCommand {
  return subcommand
    .option(
      '--file <path>',
      'also write the entries to this .json, .yaml, .env, .toml, .properties or .ini file; KEY=PATH writes one raw value, and base64:KEY=PATH its decoded bytes (repeatable)',
      repeated,
    )
    .option('--file-keys <a,b=path>', 'like --file PATH, but write only these entries (repeatable)', repeated)
    .option(
      '--folder <prefix=path>',
      'write each entry below PREFIX/ as a file in this folder, and remove the file with its entry (repeatable)',
      repeated,
    )
    .option(
      '--template <source=dest>',
      'render a Liquid template to a file; SOURCE is a local file, or key:NAME for an entry (repeatable)',
      repeated,
    )
    .option('--file-mode <mode>', 'octal mode of every file and rendered template, such as 0640')
    .option('--file-owner <user:group>', 'owner of every file and rendered template, by name or number')
    .option(
      '--on-drift <action>',
      'report | restore: action when a file is edited or deleted by hand (default: report)',
    )
}

function declareRequestOptions(subcommand: CliCommand): CliCommand {
  return subcommand
    .option(
      '--port <[host:]port[:program-port]>',
      'listen on this port and relay to the program, so that requests wait during a restart and are counted; without a program port, the program gets one in PORT',
    )
    .option(
      '--scrape <url>',
      "localhost URL of the program's Prometheus metrics; a policy with a bake judges changes by its failed requests",
    )
    .option('--scrape-metric <name>', 'request counter with a status label, if --scrape does not know it')
    .option(
      '--access-log <file>',
      "the program's request log; a policy with a bake judges changes by its failed requests (default: -, the command's output, unless that is a terminal)",
    )
    .option('--no-access-log', "do not count the requests in the command's output")
    .option(
      '--access-log-format <format>',
      'shape of a line, if --access-log does not recognize it, such as "{*} {status} {method} {path}"',
    )
}

function declareSecretOptions(subcommand: CliCommand): CliCommand {
  return subcommand
    .option(
      '--resolve <resolver>',
      'vault | SCHEME=COMMAND: replace $secret references by their values on this node (repeatable)',
      repeated,
    )
    .option(
      '--allow-secret <prefix>',
      'resolve only references below this prefix, such as vault://secret/shop/ (repeatable)',
      repeated,
    )
    .option('--vault-token-file <path>', 'file with the token for --resolve vault (VAULT_TOKEN_FILE)')
}

async function run(line: readonly string[], options: RunOptions, command: Command): Promise<void> {
  refuseMisplacedJoinFlags(command)
  if (options.services !== undefined) {
    const { runServices } = await import('../services/run-services.ts')
    process.exitCode = await runServices(options.services, command, { settingsOf, start })
    return
  }
  const settings = settingsOf(line, command)
  if (line.length > 0) (await import('../../../agent/run/init-process.ts')).reexecUnderInit()
  const session = await openSession(command)
  if (options.join) {
    // The bundle of a plain `konor run` omits this module (.ci/bundle-programs.mjs).
    const { runJoined } = await import('../join/run-joined.ts')
    protectRunOutput()
    process.exitCode = await runJoined(settings, command, session, start)
  } else process.exitCode = await start(settings, {})
}

/** Validates the flags of the command line, or the fields of one service. */
function settingsOf(line: readonly string[], command: Command) {
  const options = command.opts<RunOptions>()
  if (options.join ? options.group === '' : !options.group)
    throw new KonorError('KONOR_RUN_USAGE', '--group is required')
  if (options.dryRun) throw new KonorError('KONOR_RUN_USAGE', '--dry-run needs --services')
  parseOnChange(options.onChange)
  refuseUnusable(line, options, command)
  if (options.health !== undefined && healthUrlOf(options.health) === undefined)
    requireRunnable('--health', options.health)
  for (const hook of ['check', 'reload', 'verify'] as const) requireRunnable(`--${hook}`, options[hook])
  if (options.scrape !== undefined) loopbackUrlOf('--scrape', options.scrape)
  scrapeMetricOf(options)
  if (options.port !== undefined) parsePortSpec(options.port)
  if (options.accessLogFormat !== undefined) compileFormat(options.accessLogFormat)
  const { spread, settle, grace, cleanEnv, interpolate } = options
  return {
    ...options,
    // With --join, the token supplies a missing group.
    group: options.group ?? '',
    ...(spread === undefined ? {} : { spreadMs: parseDurationFlag('--spread', spread) }),
    ...(settle === undefined ? {} : { settleMs: parseDurationFlag('--settle', settle) }),
    ...(grace === undefined ? {} : { graceMs: parseDurationFlag('--grace', grace) }),
    cleanEnvironment: cleanEnv === true,
    interpolation:
      interpolate === undefined
        ? undefined
        : allowedVariables(interpolate, inheritedEnvironment(process.env)),
    command: line,
  }
}

/** `ProcessOutput` writes the command's output to the descriptors, so this affects only the lines of `konor run`. */
function protectRunOutput(): void {
  protectOutput({ describeGap: lines => `konor run: ${GAP_MESSAGE}: ${lines}\n`, isInherited: true })
}

/** Runs one service until it ends. Resolves with its exit code. */
async function start(settings: ReturnType<typeof settingsOf>, host: ServiceHost): Promise<number> {
  protectRunOutput()
  if (settings.command.length === 0) {
    const { syncFiles } = await import('../../../agent/run/sync-files.ts')
    await syncFiles({
      ...settings,
      ...host,
      files: settings.file ?? [],
      signal: host.signal ?? stopRequest(),
    })
    return 0
  }
  const runProcess = settings.once
    ? (await import('../../../agent/run/run-once.ts')).runOnce
    : (await import('../../../agent/run/run-command.ts')).runCommand
  return runProcess({ ...settings, ...host })
}

function stopRequest(): AbortSignal {
  const stopped = new AbortController()
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => stopped.abort())
  return stopped.signal
}

/** Rejects options that would have no effect. */
function refuseUnusable(line: readonly string[], options: RunOptions, command: Command): void {
  const refuse = (names: readonly (keyof RunOptions)[], why: string): void => {
    const given = names.find(name => command.getOptionValueSource(name) === 'cli' && options[name] !== false)
    const flag = command.options.find(option => option.attributeName() === given)?.long
    if (flag !== undefined) throw new KonorError('KONOR_RUN_USAGE', `${flag} ${why}`)
  }
  for (const hook of ['reload', 'verify', 'health'] as const)
    if (options[hook]?.trim() === '') refuse([hook], 'is empty: specify a shell command')
  if ((options.file ?? options.fileKeys ?? options.template ?? options.folder) === undefined)
    refuse(['fileMode', 'fileOwner', 'onDrift'], 'needs --file or --template, or --folder')
  if (options.scrape === undefined) refuse(['scrapeMetric'], 'needs --scrape')
  else
    refuse(
      ['port', 'accessLog', 'accessLogFormat'],
      'cannot be combined with --scrape, which counts the same requests',
    )
  if (options.port !== undefined)
    refuse(['accessLog', 'accessLogFormat'], 'cannot be combined with --port, which counts the same requests')
  if (options.accessLog === false || (options.accessLog === undefined && (line.length === 0 || options.once)))
    refuse(['accessLogFormat'], 'needs --access-log')
  if (typeof options.accessLog === 'string' && /^\s*$|^--/.test(options.accessLog))
    refuse(['accessLog'], "needs a file, or - for the command's output")
  if (options.once) refuse(['onDrift'], 'cannot be combined with --once, which does not watch the files')
  if (options.once)
    refuse(
      ['health', 'scrape', 'accessLog', 'port'],
      'cannot be combined with --once, which does not keep probing',
    )
  if (options.reload !== undefined)
    refuse(['onChange'], 'cannot be combined with --reload, which defines what a change does')
  if (line.length > 0 && options.once)
    refuse(
      ['onChange', 'reload', 'verify', 'spread', 'settle', 'grace', 'report'],
      'cannot be combined with --once and a command, which receives no changes',
    )
  if (line.length > 0) return
  if (options.accessLog === '-')
    refuse(['accessLog'], '- needs a command after --. Without one, name the log file')
  refuse(
    ['onChange'],
    'needs a command after --. For a process that another supervisor manages, use --reload',
  )
  refuse(['spread', 'grace', 'stopSignal', 'report', 'port'], 'needs a command after --')
  if ((options.verify ?? options.health) === undefined)
    refuse(['settle'], 'needs --verify, --health, or a command after --')
}

function parseDurationFlag(flag: string, text: string): number {
  const timeMs = text === '0' ? 0 : parseDuration(text)
  if (timeMs !== undefined) return timeMs
  throw usageError(`${flag} ${text}: expected a duration such as 30s, 1m30s or 0s`)
}
