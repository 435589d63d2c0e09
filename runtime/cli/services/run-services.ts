import process from 'node:process'
import { dirname, resolve, basename, join } from 'node:path'
import type { Command } from 'commander'
import { readlinkSync, realpathSync } from 'node:fs'
import { KonorError, isKonorError } from '../../../actors/domain/errors/konor-error.ts'
import { reexecUnderInit } from '../../../agent/run/init-process.ts'
import { OutputMask } from '../../../agent/run/output-mask.ts'
import { parsePortSpec, portSpecText } from '../../../agent/run/port/port-spec.ts'
import { deliveryOf, type FileSpec, type RunCommandOptions } from '../../../agent/run/run-command-options.ts'
import { usesVault, withoutVaultToken } from '../../../agent/run/secrets/vault-token.ts'
import { JOIN_FLAGS } from '../settings/join-flags.ts'
import { openSession } from '../session.ts'
import { readServices, type DeclaredService } from './read-services.ts'
import { type ServiceHost, superviseServices } from './supervise-services.ts'
import { withSecrets } from '../../../agent/run/with-secrets.ts'

/** The flags that are not fields of a service. */
const FILE_FLAGS = ['services', 'dry-run', ...JOIN_FLAGS]
/** A dry run validates only the file, because the shell may lack the variables that a systemd unit has. */
const DRY_RUN_ENVIRONMENT = { VAULT_ADDR: 'https://vault.invalid', VAULT_TOKEN: 'unused' }

/** How `konor run` handles one service. */
export interface ServiceRunner<Settings> {
  /** Validates parsed flags. */
  settingsOf(line: readonly string[], flags: Command): Settings
  start(settings: Settings, host: ServiceHost): Promise<number>
}

const LINKS_MAX = 40

/** Implements `konor run --services FILE`. Resolves with the exit code. */
export async function runServices<Settings extends RunCommandOptions & { readonly once?: true }>(
  file: string,
  command: Command,
  runner: ServiceRunner<Settings>,
): Promise<number> {
  const fields = command.options.filter(option => !FILE_FLAGS.includes(option.name()))
  const given = fields.find(
    option => option.name() !== 'socket' && command.getOptionValueSource(option.attributeName()) === 'cli',
  )
  if (given !== undefined || command.args.length > 0)
    throw new KonorError(
      'KONOR_RUN_USAGE',
      `${given?.long ?? 'a command'} cannot be combined with --services`,
      {
        help: `Set ${given?.name() ?? 'command'} for each service in ${file}.`,
      },
    )
  reexecUnderInit()
  const { io } = await openSession(command)
  const declared = readServices(file, fields)
  const { socket: named = process.env['KONOR_SOCKET'], dryRun } = command.opts<{
    socket?: string
    dryRun?: true
  }>()
  const socket = named ? { socket: resolve(named) } : {}
  // Programs and hooks inherit the directory, so that their relative paths agree with those of the fields.
  process.chdir(dirname(resolve(file)))
  const services = await checkServices(
    declared,
    ({ line, flags }) => ({ ...socket, ...runner.settingsOf(line, flags) }),
    dryRun ? DRY_RUN_ENVIRONMENT : process.env,
  )
  if (dryRun) {
    for (const service of declared)
      await checkTemplates(service, runner.settingsOf(service.line, service.flags))
    io.out(`${file} is valid: ${services.map(([name]) => name).join(', ')}\n`)
    return 0
  }
  // A service that resolves references hides the token from its own program. The other services must not get it either.
  const hasToken = services.some(([, settings]) => usesVault(settings))
  const environmentOf = (settings: Settings): NodeJS.ProcessEnv =>
    hasToken && !usesVault(settings) ? withoutVaultToken(process.env) : process.env
  const outputMask = new OutputMask()
  const files = new Map(services.map(([name, settings]) => [name, deliveryOf(settings).files]))
  const filesBeside = (name: string): FileSpec[] =>
    [...files].flatMap(([other, own]) => (other === name ? [] : own))
  return superviseServices(
    services.map(([name, settings]) => ({
      name,
      once: settings.once === true,
      stopSignal: deliveryOf(settings).stopSignal,
      run: host =>
        runner.start(
          { ...settings, outputMask, otherFiles: filesBeside(name), environment: environmentOf(settings) },
          host,
        ),
    })),
  )
}

/**
 * Returns the settings of each service. Throws `KONOR_CLI_CONFIG_INVALID` for flags that `konor run` rejects, and for
 * two services that share a file, a process name or a port. Relative paths start at the working directory.
 * The resolvers of `--resolve` are validated against `environment`, and read no secret.
 */
async function checkServices<Settings extends RunCommandOptions>(
  services: readonly DeclaredService[],
  settingsOf: (service: DeclaredService) => Settings,
  environment: NodeJS.ProcessEnv,
): Promise<(readonly [name: string, settings: Settings])[]> {
  const writers = new Map<string, string>()
  const processes = new Map<string, string>()
  const listeners = new Map<string, string>()
  const checked: (readonly [string, Settings])[] = []
  for (const service of services) {
    const { name } = service
    const settings = await withFieldLocation(service, () => ({ process: name, ...settingsOf(service) }))
    await withFieldLocation(service, () =>
      withSecrets({ ...settings, environment, print: () => {} }, () => Promise.resolve()),
    )
    const { files } = await withFieldLocation(service, () => deliveryOf(settings))
    if (settings.command.length === 0 && files.length === 0 && settings.reload === undefined)
      throw service.fault('expected a command, a file to write or a reload command')
    for (const { path } of files) {
      const target = realPathOf(resolve(path))
      const writer = writers.get(target)
      if (writer !== undefined)
        throw service.fault(`service ${writer} already writes ${target}`, fieldWith(service, path))
      writers.set(target, name)
    }
    const identity = `process ${settings.process} in group ${settings.group}`
    const other = processes.get(identity)
    if (other !== undefined) throw service.fault(`service ${other} is already the ${identity}`, 'process')
    processes.set(identity, name)
    for (const address of addressesOf(settings)) {
      const listener = listeners.get(address)
      if (listener !== undefined)
        throw service.fault(`service ${listener} already uses port ${address}`, 'port')
      listeners.set(address, name)
    }
    checked.push([name, settings])
  }
  return checked
}

function addressesOf(settings: RunCommandOptions): string[] {
  if (settings.port === undefined) return []
  const spec = parsePortSpec(settings.port)
  return [
    portSpecText({ ...spec, programPort: undefined }),
    ...(spec.programPort ? [String(spec.programPort)] : []),
  ]
}

/**
 * Throws `KONOR_CLI_CONFIG_INVALID` if a local template cannot be parsed. Only a dry run calls it, because at a real
 * start one broken template must not stop the other services.
 */
async function checkTemplates(service: DeclaredService, settings: RunCommandOptions): Promise<void> {
  for (const file of deliveryOf(settings).files) {
    if (!('text' in file)) continue
    const { checkLiquid } = await import('../../../agent/run/templates/liquid-engine.ts')
    const template = { name: file.template, text: file.text, isEntry: false }
    await withFieldLocation(service, () => checkLiquid(template), 'template')
  }
}

/** A usage error names its flag first, and the field has the same name. */
async function withFieldLocation<Result>(
  service: DeclaredService,
  check: () => Result | Promise<Result>,
  field?: string,
): Promise<Result> {
  try {
    return await check()
  } catch (thrown) {
    if (!isKonorError(thrown)) throw thrown
    throw service.fault(thrown.message, field ?? /^--([a-z-]+)/.exec(thrown.message)?.[1])
  }
}

function fieldWith({ flags }: DeclaredService, path: string): string | undefined {
  const endsWithPath = (value: unknown): boolean => typeof value === 'string' && value.endsWith(path)
  return flags.options
    .find(one => [flags.getOptionValue(one.attributeName())].flat().some(endsWithPath))
    ?.name()
}

/** Follows symbolic links, also to a file or folder that does not exist yet. */
function realPathOf(path: string, links = 0): string {
  try {
    return realpathSync(path)
  } catch {
    const folder = realPathOf(dirname(path), links)
    const target = links < LINKS_MAX ? linkTarget(path) : undefined
    return target === undefined
      ? join(folder, basename(path))
      : realPathOf(resolve(folder, target), links + 1)
  }
}

function linkTarget(path: string): string | undefined {
  try {
    return readlinkSync(path)
  } catch {
    // The path is missing, or it is not a link.
    return undefined
  }
}
