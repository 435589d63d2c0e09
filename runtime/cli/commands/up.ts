import { mkdir } from 'node:fs/promises'
import { hostname } from 'node:os'
import { dirname, resolve } from 'node:path'
import process from 'node:process'
import type { Command } from 'commander'
import type { Environment } from '../../server/api/api-context.ts'
import type { CentralOptions, RunningCentral } from '../../server/central/start-central.ts'
import type { SharedCentralOptions } from '../../server/central/start-shared-central.ts'
import type { PresetName } from '../../network/gossip/core/config.ts'
import type { IdentityProvider } from '../../core/identity/identity-provider.ts'
import { natsSizeBytes } from '../../journal/jetstream/log-storage.ts'
import { isNatsUrl, natsAddressOf } from '../../journal/jetstream/nats-address.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import { proxyWarnings } from '../../lib/ports/node/proxy-rules.ts'
import type { Reloads } from '../../lib/ports/reloads.ts'
import { REHEARSALS_RUNNING_MAX } from '../../core/rehearsals/rehearsals.ts'
import { programPorts, runUntilSignalled, swarmSettings } from '../daemon.ts'
import { shellWord } from '../../lib/text/shell-word.ts'
import { programVersion } from '../program-version.ts'
import { refuseRedirectedSecrets } from '../settings/found-file.ts'
import { openSession, sectionSettings } from '../session.ts'
import { writableDataDir } from '../settings/default-paths.ts'
import { natsAccessOf } from '../settings/nats-settings.ts'
import { startReloads, reloadedSecret, SignalledReloads } from '../settings/reloads.ts'
import { declareSettings, type Settings } from '../settings/resolve-settings.ts'
import { traceSettings } from '../settings/trace-settings.ts'
import type { CliCommand, ProgramParts } from '../cli-command.ts'
import { usageError, invalidValue } from '../arguments.ts'
import { checkTakeOverFlags, FROZEN_HELP, NO_FROZEN_HELP, type TakeOverFlags } from './take-over-flags.ts'

const DEFAULT_URL = 'http://127.0.0.1:7600'
const NEXT = "next, in your service's directory: konor init NAME [FILE...]"
const NEXT_IN_RECOVERY_MODE =
  'central is in read-only recovery mode. next: run konor diff, then restart central once with --take-over'

/** The CLI finds a central on its default address, and the root key in the default data directory. */
function nextSteps(central: RunningCentral, settings: Settings): string {
  const next = central.control.health().role === 'looking' ? NEXT_IN_RECOVERY_MODE : NEXT
  const url = central.httpUrl.replace(/\/\/(0\.0\.0\.0|\[::\]):/, '//127.0.0.1:')
  const variables = [
    ...(settings.text('data') ? [`KONOR_API_KEY_FILE=${shellWord(central.adminKeyFile)}`] : []),
    ...(url === DEFAULT_URL ? [] : [`KONOR_URL=${shellWord(url)}`]),
  ]
  return variables.length === 0 ? next : `to use the CLI, run: export ${variables.join(' ')}\n${next}`
}

export function declareUp(program: CliCommand, { simulator }: ProgramParts): void {
  const subcommand = program
    .command('up')
    .summary('run a central')
    .description(
      'Run a central, the control plane. The first start creates its keys and writes the root key to DIR/admin.key. SIGHUP reloads certificates, secrets and the log level.',
    )
    // Only a flag. A variable or file setting would persist, and an old machine would take over the nodes at every
    // start.
    .option(
      '--take-over',
      'take over the nodes after a restore or copy, or from another central. Pass this flag for one start only',
    )
    .option('--frozen', FROZEN_HELP)
    .option('--no-frozen', NO_FROZEN_HELP)
    .example('konor up', 'Listen on loopback only')
    .example(
      'konor up --http 0.0.0.0:7600 --tls-cert c.pem --tls-key k.pem --link 0.0.0.0:7601 --gossip 0.0.0.0:7602 --advertise konor:7601',
      'Accept agents and API calls from other machines',
    )
    .example(
      'konor up --journal nats://n1:4222,nats://n2:4222,nats://n3:4222 --cluster-key cluster.key',
      'Run one central of a high availability cluster',
    )
    .next('konor init NAME [FILE...] for a first service, or konor apply -f FILE.')
    .action(async ({ takeOver = false, frozen }: TakeOverFlags, command: Command) => {
      checkTakeOverFlags({ takeOver, frozen })
      const reloads = new SignalledReloads()
      const session = await openSession(command)
      const settings = await sectionSettings(command, 'up')
      refuseRedirectedSecrets(settings)
      const { receiversFile, ...options } = await centralOptions(settings, reloads)
      const { rootLogger, ...ports } = await programPorts('konor', settings)
      const shared = sharedJournal(settings)
      let depose: (cause: unknown) => void = () => undefined
      const ended = new Promise<unknown>(end => (depose = end))
      const identity = await identityProvider(settings, ports.clock, reloads)
      const traces = await openTraces(settings, ports, reloads)
      const auditLog = await openAuditLog(settings, options.dataDir, ports)
      const all = {
        ...options,
        auditLog,
        ...(identity === undefined ? {} : { identity }),
        ...(traces === undefined ? {} : { tracer: traces.tracer }),
        ...ports,
        rehearser: await simulator.rehearser(REHEARSALS_RUNNING_MAX),
        version: programVersion(),
        takeOver,
        frozen,
        onDeposed: depose,
      }
      if (shared !== undefined) await checkNatsFilesAtReloads(shared.log, reloads)
      const central = await start(all, shared)
      const { httpUrl, linkAddress, gossipAddress, adminKeyFile } = central
      await session.print({
        data: { httpUrl, linkAddress, gossipAddress, adminKeyFile, pid: process.pid },
        names: [`central/${httpUrl}`],
        text: () =>
          `http   ${httpUrl}\nlink   ${linkAddress}\ngossip ${gossipAddress}\nkey    ${adminKeyFile}\n`,
      })
      session.io.note(nextSteps(central, settings))
      const file = session.settings.text('config')
      startReloads({ section: 'up', file, settings, logger: rootLogger, reloads }, () =>
        sectionSettings(command, 'up'),
      )
      const stopWatching = receiversFile?.watch(ports.clock, ports.logger)
      const close = async (): Promise<void> => {
        stopWatching?.()
        await central.close()
        await Promise.all([traces?.close(), auditLog?.close()])
      }
      await runUntilSignalled({ logger: ports.logger, close, ended })
    })
  declareSettings(subcommand, 'up')
}

/** Loads the NATS client only on demand. */
async function start(
  given: Omit<CentralOptions, 'registry'>,
  shared: SharedJournal | undefined,
): Promise<RunningCentral> {
  const { REGISTRY, KINDS_URL } = await import('../../modules.ts')
  const options = { ...given, registry: REGISTRY, kindsUrl: KINDS_URL }
  for (const warning of proxyWarnings(process.env)) options.logger.warn({}, warning)
  if (shared === undefined) {
    const { startCentral } = await import('../../server/central/start-central.ts')
    return startCentral(options)
  }
  const { startSharedCentral } = await import('../../server/central/start-shared-central.ts')
  return startSharedCentral({ ...options, ...shared })
}

/** The NATS client re-reads these files for each connection and does not report an invalid one. A reload reports it. */
async function checkNatsFilesAtReloads(log: SharedJournal['log'], reloads: Reloads): Promise<void> {
  const { natsFileReaders } = await import('../../journal/jetstream/nats-files.ts')
  const { credentials, seed, password, authority, identity } = natsFileReaders(log)
  const readers = {
    'the NATS credentials': credentials ?? seed ?? password,
    'the NATS CA certificate': authority,
    'the NATS client certificate': identity,
  }
  for (const [what, read] of Object.entries(readers))
    if (read !== undefined) reloadedSecret<unknown>(reloads, what, read)
}

/** Loads the OIDC client only if a provider is configured. */
async function identityProvider(
  settings: Settings,
  clock: Clock,
  reloads: Reloads,
): Promise<IdentityProvider | undefined> {
  const { identitySettings } = await import('../settings/central-settings.ts')
  const configured = identitySettings(settings, reloads)
  if (configured === undefined) return undefined
  const { OidcProvider } = await import('../../core/identity/oidc-provider.ts')
  return new OidcProvider(configured, clock)
}

async function openAuditLog(
  settings: Settings,
  dataDir: string,
  { clock, logger }: Pick<CentralOptions, 'clock' | 'logger'>,
) {
  const file = settings.text('audit-log')
  if (file === undefined) return undefined
  // On a first start, the journal has not created the data directory yet.
  if (dirname(resolve(file)) === dataDir) await mkdir(dataDir, { recursive: true, mode: 0o700 })
  const { AuditFile } = await import('../../lib/ports/node/audit-file.ts')
  return AuditFile.open(file, clock, logger).catch((cause: NodeJS.ErrnoException) => {
    throw usageError(`--audit-log: cannot write ${file} (${cause.code})`, { cause })
  })
}

/** Loads the exporter only if a collector is configured. */
async function openTraces(
  settings: Settings,
  { clock, logger }: Pick<CentralOptions, 'clock' | 'logger'>,
  reloads: Reloads,
) {
  const configured = traceSettings(settings, process.env, reloads)
  if (configured === undefined) return undefined
  const { OtlpExporter } = await import('../../lib/tracing/otlp-exporter.ts')
  const { Tracer } = await import('../../lib/tracing/tracer.ts')
  const resource = { 'service.version': programVersion(), 'host.name': hostname(), ...configured.resource }
  const exporter = new OtlpExporter({ ...configured, resource }, clock, logger)
  logger.info({ collector: configured.endpoint.host }, 'exporting traces')
  return { tracer: new Tracer(exporter), close: () => exporter.close() }
}

type SharedJournal = Pick<
  SharedCentralOptions,
  'log' | 'serverBytesMax' | 'clusterKeyFile' | 'advertiseHttp' | 'isGossipByDefault'
>

/** Returns undefined for a single-central journal. */
function sharedJournal(settings: Settings): SharedJournal | undefined {
  const url = settings.text('journal') ?? ''
  if (url === 'sqlite:' || url === 'sqlite') return undefined
  if (!isNatsUrl(url)) throw usageError('--journal: expected sqlite: or nats://HOST:PORT[,…]')
  const clusterKeyFile = settings.text('cluster-key')
  if (clusterKeyFile === undefined)
    throw usageError(
      'a journal on NATS requires --cluster-key FILE: create one with `konor cluster-key FILE`',
    )
  const advertiseHttp = settings.text('advertise-http')
  const maxFileStore = settings.text('nats-max-file-store')
  return {
    log: natsAddressOf(url, {
      name: settings.text('journal-name'),
      ...natsAccessOf(name => settings.value(name)),
    }),
    ...(maxFileStore === undefined ? {} : { serverBytesMax: natsSizeBytes(maxFileStore) }),
    clusterKeyFile,
    isGossipByDefault: settings.origin('gossip') === 'fallback',
    ...(advertiseHttp === undefined ? {} : { advertiseHttp: originOf(advertiseHttp) }),
  }
}

function originOf(url: string): string {
  if (/^https?:\/\/[^/]+\/?$/.test(url) && URL.canParse(url)) return new URL(url).origin
  throw invalidValue('--advertise-http', 'http[s]://HOST:PORT', url)
}

/** Loads the parsers on demand, because they import the alert receivers and the health checks. */
async function centralOptions(settings: Settings, reloads: Reloads) {
  const {
    accessSettings,
    analyticsSettings,
    checkSettings,
    corsOrigins,
    openReceivers,
    publicAddress,
    tlsSettings,
  } = await import('../settings/central-settings.ts')
  const advertise = settings.text('advertise')
  const rateLimitPerSecond = settings.count('rate-limit')
  const keepHistoryMs = settings.durationMs('keep-history')
  const backupAgeMsMax = settings.durationMs('alert-backup-age')
  const { path: publicPath } = publicAddress(settings)
  const label = settings.text('label')
  const tls = tlsSettings(settings, reloads)
  const swarm = swarmSettings(settings)
  const valueKeysFile = settings.text('value-keys')
  const receiversFile = openReceivers(settings, reloads)
  return {
    receiversFile,
    dataDir: writableDataDir(settings.text('data'), process.env),
    http: addressOf(settings, 'http'),
    link: addressOf(settings, 'link'),
    gossip: addressOf(settings, 'gossip'),
    gossipPreset: settings.text('gossip-preset') as PresetName,
    insecureHttp: settings.isOn('insecure-http'),
    access: accessSettings(settings),
    corsOrigins: corsOrigins(settings),
    analytics: analyticsSettings(settings, reloads, receiversFile),
    reloads,
    ...(swarm === undefined ? {} : { swarm }),
    ...(valueKeysFile === undefined ? {} : { valueKeysFile }),
    ...(publicPath === undefined ? {} : { publicPath }),
    ...(label === undefined ? {} : { environment: environmentOf(label) }),
    ...(keepHistoryMs === undefined ? {} : { keepHistoryMs }),
    ...(backupAgeMsMax === undefined ? {} : { backupAgeMsMax }),
    ...checkSettings(settings),
    ...(rateLimitPerSecond === undefined ? {} : { rateLimitPerSecond }),
    ...(advertise === undefined ? {} : { advertise: addressOf(settings, 'advertise') }),
    ...(tls === undefined ? {} : { tls }),
  }
}

function addressOf(settings: Settings, name: string): string {
  const address = settings.text(name) ?? ''
  if (/^(\[[0-9a-fA-F:.]+\]|[^:\s]+):\d{1,5}$/.test(address)) return address
  throw invalidValue(`--${name}`, 'HOST:PORT', address)
}

function environmentOf(given: string): Environment {
  const [, label, colour] = /^([^=]{1,40})(?:=(#[0-9a-f]{3,8}|[a-z]{3,30}))?$/i.exec(given) ?? []
  if (label !== undefined) return colour === undefined ? { label } : { label, colour }
  throw invalidValue('--label', 'NAME or NAME=COLOR, such as production=crimson or staging=#2a6f97', given)
}
