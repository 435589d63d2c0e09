import { writeFile } from 'node:fs/promises'
import process from 'node:process'
import { Command } from 'commander'
import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { ExitWith } from '../run-program.ts'
import { renderTable } from '../output/print.ts'
import { programVersion } from '../program-version.ts'
import { SignalledReloads } from '../settings/reloads.ts'
import type { Column } from '../../core/kinds/column.ts'
import { printableText } from '../../lib/text/printable-text.ts'
import type { AppAction, AppReport } from '../../network/links/protocol.ts'
import { fetchRepositories } from '../../konta/fetch-repositories.ts'
import type { Step } from '../../konta/plan-pass.ts'
import { type PassReport, type PassRequest, runPass } from '../../konta/run-pass.ts'
import { LOG_LEVELS, type LogSettings, type Log } from '../../konta/settings.ts'
import type { HistoryEntry } from '../../konta/state.ts'
import { readState } from '../../konta/state-file.ts'
import { readStatus } from '../../konta/status.ts'
import { controlApp, applyQueuedRequests } from '../../konta/control-app.ts'
import { SyncTrigger, LEAVE_MS, watchRepository } from '../../konta/watch.ts'
import { readSettings, reloadedSettings } from './read-settings.ts'
import { refuseShellOnlySecrets, unitOf } from './service-unit.ts'
import { FollowedGroups } from './followed-groups.ts'
import { descriptionOf } from '../command-help.ts'
import { usageError } from '../arguments.ts'
import { GAP_MESSAGE, protectOutput } from '../../lib/ports/node/daemon-output.ts'

/** A control command waits for the current sync, which may itself wait for another application to become healthy. */
const SYNC_WAIT_MS = 10 * 60_000

interface Common {
  readonly config: string
  readonly data: string
}

/** Builds the `konta` command tree. */
export function createKonta(): Command {
  const program = new Command('konta')
    .description(
      'Deploy the Docker Compose applications in a Git repository to this server, and keep them in sync.',
    )
    .version(programVersion(), '-V, --version', 'print the version')
    .configureHelp({ commandDescription: descriptionOf })
    .addHelpText('after', '\nTo get started, run konta run --dry-run, then konta run, then konta install.')
  declareSyncCommands(program)
  declareReads(program)
  declareControls(program)
  for (const command of program.commands)
    command
      .option('--config <file>', 'configuration file', '/etc/konta/config.yaml')
      .option('--data <dir>', 'directory for releases and state', '/var/lib/konta')
      .exitOverride()
  return program.exitOverride()
}

interface RunOptions extends Common {
  readonly dryRun?: boolean
  readonly json?: boolean
  readonly prune?: boolean
  readonly allowEmpty?: boolean
}

function declareSyncCommands(program: Command): void {
  program
    .command('run')
    .summary('sync every application with the repository once')
    .argument('[apps...]', 'sync only these applications')
    .option('--dry-run', 'print the planned actions; exit with code 1 if there are any')
    .option('--prune', 'remove applications even if most of them disappeared from the repository at once')
    .option('--allow-empty', 'start the named applications on empty storage even if their data is elsewhere')
    .option('--json', 'print the result as JSON')
    .action(async (only: readonly string[], options: RunOptions) => {
      const { dryRun = false, prune = false, json = false, allowEmpty = false } = options
      if (allowEmpty && only.length === 0) throw usageError('--allow-empty: name the applications')
      const { notRead, ...report } = await syncOnce(options, { only, dryRun, prune, allowEmpty })
      if (notRead !== undefined) throw notRead
      if (json) out(`${JSON.stringify(report, null, 2)}\n`)
      else out(summaryText(report, dryRun))
      if (dryRun && report.steps.some(isChange)) throw new ExitWith(1)
      if (report.failed.length > 0)
        throw new KonorError('KONOR_APPS_FAILED', `failed to sync ${report.failed.join(', ')}`)
    })
  program
    .command('watch')
    .summary('sync continuously; SIGHUP reloads the configuration')
    .option('--listen <host:port>', 'address for webhooks (POST /hooks/git) and metrics (GET /metrics)')
    .action(async (options: Common & { readonly listen?: string }) => {
      const reloads = new SignalledReloads()
      const ended = new AbortController()
      for (const name of ['SIGINT', 'SIGTERM'] as const)
        process.once(name, () => {
          ended.abort()
          setTimeout(() => process.exit(), LEAVE_MS).unref()
        })
      const listen = options.listen === undefined ? {} : { listen: addressOf(options.listen) }
      const trigger = new SyncTrigger()
      const values = new FollowedGroups({ onChanged: () => trigger.fire() })
      const settings = await reloadedSettings(options.config, process.env, reloads, () => trigger.fire())
      const log: Log = (line, level) => createLog(settings().logging, note)(line, level)
      protectOutput({
        describeGap: lines => `${logLine(settings().logging, `${GAP_MESSAGE}: ${lines}`, 'warn')}\n`,
      })
      reloads.start(log)
      const request = { settings, version: programVersion(), dataDir: options.data, only: [], log }
      await watchRepository({ ...request, ...listen, values, trigger, signal: ended.signal })
      await values.close()
    })
  program
    .command('install')
    .summary('write a systemd unit that runs `konta watch`')
    .option(
      '--unit <file>',
      'unit file to write, or - for standard output',
      '/etc/systemd/system/konta.service',
    )
    .action(async ({ config, data, unit }: Common & { readonly unit: string }) => {
      await refuseShellOnlySecrets(config, process.env)
      if (unit === '-') return out(unitOf(config, data))
      await writeFile(unit, unitOf(config, data))
      return note(`wrote ${unit}; start it with: systemctl daemon-reload && systemctl enable --now konta`)
    })
}

const statusColumns: readonly Column<AppReport>[] = [
  { title: 'APP', cell: ({ name }) => name },
  { title: 'STATE', cell: ({ state }) => state },
  { title: 'CURRENT', cell: ({ applied }) => applied?.slice(0, 12) },
  { title: 'SERVICES', cell: ({ services }) => services.map(one => `${one.name}:${one.health}`).join(' ') },
  { title: 'REASON', cell: ({ reason }) => reason },
]

const historyColumns: readonly Column<HistoryEntry>[] = [
  { title: 'TIME', cell: ({ at }) => at },
  { title: 'COMMIT', cell: ({ commit }) => commit.slice(0, 12) },
  { title: 'OUTCOME', cell: ({ outcome }) => outcome },
  { title: 'TRIGGER', cell: ({ why }) => why },
  { title: 'DETAIL', cell: ({ detail }) => detail },
]

function declareReads(program: Command): void {
  program
    .command('status')
    .summary('show the status of each application')
    .option('--json', 'print the status as JSON')
    .action(async ({ config, data, json }: Common & { readonly json?: boolean }) => {
      const status = await readStatus(data, await readSettings(config, process.env))
      if (json === true) return out(`${JSON.stringify(status, null, 2)}\n`)
      out(renderTable(status.apps, statusColumns, false))
      for (const { repository, since, reason } of status.troubles)
        note(`${repository === '' ? 'repository' : repository} not followed since ${since}: ${reason}`)
      return note(
        `commit ${status.commit?.slice(0, 12) ?? 'none yet'}, last polled ${status.checkedAt ?? 'never'}`,
      )
    })
  program
    .command('history')
    .summary('list the releases of an application')
    .argument('<app>', 'application name')
    .action(async (app: string, { data }: Common) => {
      const found = (await readState(data)).apps[app]
      if (found === undefined) throw new KonorError('KONOR_APPS_UNKNOWN', `application ${app} not found`)
      out(renderTable(found.history, historyColumns, false))
    })
  program
    .command('diff')
    .summary('show the pending changes to an application; exit with code 1 if there are any')
    .argument('<app>', 'application name')
    .action(async (app: string, { config, data }: Common) => {
      const before = (await readState(data)).apps
      const known = before[app]
      const settings = await readSettings(config, process.env)
      const values = new FollowedGroups({ onChanged: () => undefined })
      try {
        const fetched = await fetchRepositories(settings, data, { values, known: Object.keys(before) })
        const wanted = fetched.apps.find(({ name }) => name === app)
        const [notRead] = fetched.unread.values()
        if (wanted === undefined && notRead !== undefined) throw notRead
        if (wanted === undefined) throw new KonorError('KONOR_APPS_UNKNOWN', `application ${app} not found`)
        const difference = await wanted.source.difference(
          (known?.pin ?? known?.good)?.content,
          wanted.content,
        )
        out(difference)
        if (difference !== '') throw new ExitWith(1)
      } finally {
        await values.close()
      }
    })
}

function declareControls(program: Command): void {
  const declareControl = (action: AppAction | 'resume', summary: string) =>
    program
      .command(action)
      .summary(summary)
      .argument('<app>', 'application name')
      .action(async (app: string, options: Common & { readonly to?: string }) => {
        const { to } = options
        await controlApp(options.data, { app, action, ...(to === undefined ? {} : { to }) })
        const pass = syncOnce(options, { only: [app], lockWaitMs: SYNC_WAIT_MS })
        const { notRead, ...report } = await pass.catch(throwQueued)
        // A release that is stored locally needs no repository.
        if (notRead !== undefined && action !== 'rollback' && action !== 'resume') throw notRead
        const { pin = null, pausedAt, applied, reason } = (await readState(options.data)).apps[app] ?? {}
        if (pausedAt) return out(`${app} is paused; this takes effect after konta resume ${app}\n`)
        if (pin !== null && applied !== pin.content && report.failed.includes(app))
          throw new KonorError(
            'KONOR_APPS_FAILED',
            `${app} ${applied ? 'keeps its release' : 'does not run its pinned release'} and retries the rollback until konta unpin ${app}: ${reason}`,
          )
        out(
          pin === null
            ? summaryText(report, false)
            : `${app} is pinned to ${pin.commit.slice(0, 12)} until konta unpin ${app}\n`,
        )
        if (report.failed.includes(app))
          throw new KonorError('KONOR_APPS_FAILED', `${app} did not become healthy: ${reason}`)
        return undefined
      })
  declareControl('rollback', 'roll back to a healthy release and pin it').option(
    '--to <commit>',
    'release from `konta history APP` (default: the previous release)',
  )
  declareControl('unpin', 'resume deploying from the repository')
  declareControl('retry', 'retry a release that did not become healthy')
  program
    .command('pause')
    .summary('stop syncing an application until it is resumed')
    .argument('<app>', 'application name')
    .action(async (app: string, { data }: Common) => {
      await controlApp(data, { app, action: 'pause' })
      await applyQueuedRequests(data, SYNC_WAIT_MS).catch(throwQueued)
      out(`${app} is paused until konta resume ${app}\n`)
    })
  declareControl('resume', 'resume syncing a paused application')
}

/** Reports that the request is queued, even though the wait for another sync timed out. */
function throwQueued(thrown: unknown): never {
  if (!isKonorError(thrown, 'KONOR_APPS_BUSY')) throw thrown
  throw new KonorError(thrown.code, `${thrown.message}: your request is queued for the next sync`)
}

async function syncOnce(
  options: Common,
  overrides: Pick<PassRequest, 'only' | 'dryRun' | 'prune' | 'allowEmpty' | 'lockWaitMs'>,
): Promise<PassReport> {
  const values = new FollowedGroups({ onChanged: () => undefined })
  try {
    return await runPass({ ...(await requestOf(options)), ...overrides, values })
  } finally {
    await values.close()
  }
}

async function requestOf({ config, data }: Common): Promise<PassRequest> {
  const settings = await readSettings(config, process.env)
  return {
    settings,
    version: programVersion(),
    dataDir: data,
    only: [],
    log: createLog(settings.logging, note),
  }
}

/** Whether a step changes anything. Most applications are unchanged. */
function isChange({ do: what }: Step): boolean {
  return what !== 'keep' && what !== 'leave'
}

function summaryText({ commit, steps, failed }: PassReport, isDry: boolean): string {
  const changes = steps.filter(isChange)
  if (isDry)
    return changes.length === 0
      ? 'nothing to do\n'
      : changes.map(step => `${step.app}: ${step.do}, ${step.reason}\n`).join('')
  const removed = steps.filter(step => step.do === 'remove' && !failed.includes(step.app)).length
  const all = steps.length - removed
  const synced = all - failed.length
  return `${commit.slice(0, 12)}: ${synced} of ${all} applications in sync${removed === 0 ? '' : `, ${removed} removed`}\n`
}

function addressOf(text: string): { readonly host: string; readonly port: number } {
  const [, host, port] = /^(?:(.+):)?(\d{1,5})$/.exec(text) ?? []
  if (port === undefined) throw usageError('--listen: expected HOST:PORT')
  return { host: host?.replaceAll(/^\[|\]$/g, '') ?? '127.0.0.1', port: Number(port) }
}

function out(text: string): void {
  process.stdout.write(process.stdout.isTTY ? printableText(text) : text)
}

function note(text: string): void {
  process.stderr.write(`${printableText(text)}\n`)
}

/** Creates a logger that follows the `logging` settings in konta.yaml. */
export function createLog(logging: LogSettings, write: (line: string) => void): Log {
  return (message, of = 'info') => {
    if (LOG_LEVELS.indexOf(of) >= LOG_LEVELS.indexOf(logging.level)) write(logLine(logging, message, of))
  }
}

function logLine({ format }: LogSettings, message: string, level: LogSettings['level']): string {
  return format === 'json' ? JSON.stringify({ time: new Date().toISOString(), level, message }) : message
}
