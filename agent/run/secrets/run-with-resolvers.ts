import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { nodeClock } from '../../../runtime/lib/ports/node/node-clock.ts'
import type { CachingResolver } from '../../sdk/read-references.ts'
import { ResolvedSecrets, type ResolvedSecretsOptions } from '../../sdk/resolved-secrets.ts'
import type { OutputMask } from '../output-mask.ts'
import type { RunCommandOptions } from '../run-command-options.ts'
import { allowedReferences } from './allowed-references.ts'
import { requireRunnable } from '../shell-command.ts'
import { commandResolver } from './command-resolver.ts'
import type { VaultApi } from './vault-api.ts'
import { usesVault, withoutVaultToken } from './vault-token.ts'

export interface ResolverSettings
  extends
    Pick<RunCommandOptions, 'allowSecret' | 'vaultTokenFile' | 'clock'>,
    Pick<ResolvedSecretsOptions, 'entriesInUse'> {
  readonly resolve: readonly string[]
  readonly outputMask: OutputMask
  readonly environment: NodeJS.ProcessEnv
  readonly print: (line: string) => void
}

/** The options that a mode of `konor run` runs with instead of its own. */
export interface ResolverOverrides {
  readonly secrets: ResolvedSecrets
  readonly outputMask: OutputMask
  readonly environment: NodeJS.ProcessEnv
  readonly print: (line: string) => void
}

/** Runs a mode of `konor run` with `--resolve`. Its notes and its error are masked. Throws `KONOR_RUN_USAGE`. */
export async function runWithResolvers<Result>(
  settings: ResolverSettings,
  run: (resolving: ResolverOverrides) => Promise<Result>,
): Promise<Result> {
  const { environment, entriesInUse, clock = nodeClock, outputMask } = settings
  const print = (line: string): void => settings.print(secrets.mask(line))
  const isAllowed = allowedReferences(settings.allowSecret ?? [])
  const { resolvers, vault } = await resolversOf(settings)
  const resolver: CachingResolver = async (reference, signal, cache) => {
    if (!isAllowed(reference)) throw new Error('--allow-secret does not allow this reference')
    const read = resolvers.get(/^([^:]+):/.exec(reference)?.[1]?.toLowerCase() ?? '')
    if (read === undefined)
      throw new Error(`no --resolve option handles its scheme, only ${[...resolvers.keys()].join(', ')}`)
    const value = await read(reference, signal, cache)
    outputMask.add(value)
    return value
  }
  const secrets: ResolvedSecrets = new ResolvedSecrets({
    resolver,
    clock,
    print,
    entriesInUse,
    detectsOutages: true,
  })
  for (const warning of vault?.connection.warnings ?? []) print(warning)
  const stopWatching =
    vault &&
    (await import('./watch-vault-token.ts')).watchVaultToken(vault, clock, text => secrets.setNotice(text))
  try {
    return await run({
      secrets,
      outputMask,
      print,
      environment: usesVault(settings) ? withoutVaultToken(environment) : environment,
    })
  } catch (thrown) {
    if (!(thrown instanceof Error) || secrets.mask(thrown.message) === thrown.message) throw thrown
    // A new error drops the cause and the stack, which repeat the message.
    const message = secrets.mask(thrown.message)
    throw thrown instanceof KonorError ? new KonorError(thrown.code, message) : new Error(message)
  } finally {
    stopWatching?.()
  }
}

/** Returns the resolver of each scheme. */
async function resolversOf(
  settings: ResolverSettings,
): Promise<{ resolvers: Map<string, CachingResolver>; vault: VaultApi | undefined }> {
  const { environment, vaultTokenFile } = settings
  const resolvers = new Map<string, CachingResolver>()
  const others = usesVault(settings) ? withoutVaultToken(environment) : environment
  const withToken =
    vaultTokenFile === undefined ? environment : { ...others, VAULT_TOKEN_FILE: vaultTokenFile }
  let vault: VaultApi | undefined
  for (const text of settings.resolve) {
    const [, name = '', script] = /^([a-z][a-z\d+.-]*)(?:=(.*\S.*))?$/is.exec(text) ?? []
    const scheme = name.toLowerCase()
    // Do not echo the text, because a command line may contain a password.
    if (script === undefined && scheme !== 'vault')
      throw new KonorError('KONOR_RUN_USAGE', '--resolve accepts vault or SCHEME=COMMAND')
    if (resolvers.has(scheme)) throw new KonorError('KONOR_RUN_USAGE', `--resolve names ${scheme} twice`)
    requireRunnable(`--resolve ${scheme}`, script)
    if (script === undefined) {
      vault = new (await import('./vault-api.ts')).VaultApi(withToken)
      resolvers.set(scheme, (await import('./vault-resolver.ts')).vaultResolver(vault))
    } else resolvers.set(scheme, commandResolver(script, scheme === 'vault' ? withToken : others))
  }
  return { resolvers, vault }
}
