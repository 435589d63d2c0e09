import { dirname, resolve } from 'node:path'
import process from 'node:process'
import type { Command } from 'commander'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { reexecUnderInit } from '../../../agent/run/init-process.ts'
import { OutputMask } from '../../../agent/run/output-mask.ts'
import { deliveryOf, type RunCommandOptions } from '../../../agent/run/run-command-options.ts'
import { usesVault, withoutVaultToken } from '../../../agent/run/secrets/vault-token.ts'
import { openSession } from '../session.ts'
import { checkServices, checkTemplates } from './check-services.ts'
import { readServices } from './read-services.ts'
import { type ServiceHost, superviseServices } from './supervise-services.ts'

/** The flags that apply to the whole file, and are not fields of a service. */
const FILE_FLAGS = ['services', 'dry-run']
/** A dry run validates only the file, because the shell may lack the variables that a systemd unit has. */
const DRY_RUN_ENVIRONMENT = { VAULT_ADDR: 'https://vault.invalid', VAULT_TOKEN: 'unused' }

/** How `konor run` handles one service. */
export interface ServiceRunner<Settings> {
  /** Validates parsed flags. */
  settingsOf(line: readonly string[], flags: Command): Settings
  start(settings: Settings, host: ServiceHost): Promise<number>
}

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
  return superviseServices(
    services.map(([name, settings]) => ({
      name,
      once: settings.once === true,
      stopSignal: deliveryOf(settings).stopSignal,
      run: host => runner.start({ ...settings, outputMask, environment: environmentOf(settings) }, host),
    })),
  )
}
