import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { nodeClock } from '../../../runtime/lib/ports/node/node-clock.ts'
import type { SecretResolver } from '../../sdk/konor-client.ts'
import { ResolvedSecrets } from '../../sdk/resolved-secrets.ts'
import { usesVault, withoutVaultToken } from './vault-token.ts'
import { commandResolver } from './command-resolver.ts'
import type { Clock } from '../../../runtime/lib/ports/clock.ts'

export interface ResolverSettings {
  readonly resolve: readonly string[]
  readonly environment: NodeJS.ProcessEnv
  readonly clock: Clock | undefined
  readonly print: (line: string) => void
}

/** The options that a mode of `konor run` runs with instead of its own. */
export interface Resolving {
  readonly secrets: ResolvedSecrets
  readonly environment: NodeJS.ProcessEnv
  readonly print: (line: string) => void
}

/** Runs a mode of `konor run` with `--resolve`. Its notes and its error are masked. Throws `KONOR_RUN_USAGE`. */
export async function runWithResolvers<Result>(
  settings: ResolverSettings,
  run: (resolving: Resolving) => Promise<Result>,
): Promise<Result> {
  const { resolve, environment, clock = nodeClock } = settings
  const print = (line: string): void => settings.print(secrets.mask(line))
  const resolver = await resolverOf(resolve, environment)
  const secrets: ResolvedSecrets = new ResolvedSecrets({ resolver, clock, print, detectsOutages: true })
  try {
    return await run({
      secrets,
      print,
      environment: usesVault(settings) ? withoutVaultToken(environment) : environment,
    })
  } catch (thrown) {
    if (!(thrown instanceof Error) || secrets.mask(thrown.message) === thrown.message) throw thrown
    // A new error drops the cause and the stack, which repeat the message.
    const message = secrets.mask(thrown.message)
    throw thrown instanceof KonorError ? new KonorError(thrown.code, message) : new Error(message)
  }
}

async function resolverOf(texts: readonly string[], environment: NodeJS.ProcessEnv): Promise<SecretResolver> {
  const resolvers = new Map<string, SecretResolver>()
  const others = usesVault({ resolve: texts }) ? withoutVaultToken(environment) : environment
  for (const text of texts) {
    const [, name = '', script] = /^([a-z][a-z\d+.-]*)(?:=(.*\S.*))?$/is.exec(text) ?? []
    const scheme = name.toLowerCase()
    // Do not echo the text, because a command line may contain a password.
    if (script === undefined && scheme !== 'vault')
      throw new KonorError('KONOR_RUN_USAGE', '--resolve accepts vault or SCHEME=COMMAND')
    if (resolvers.has(scheme)) throw new KonorError('KONOR_RUN_USAGE', `--resolve names ${scheme} twice`)
    resolvers.set(
      scheme,
      script === undefined
        ? (await import('./vault-resolver.ts')).vaultResolver(environment)
        : commandResolver(script, scheme === 'vault' ? environment : others),
    )
  }
  return (reference, signal) => {
    const resolver = resolvers.get(/^([^:]+):/.exec(reference)?.[1]?.toLowerCase() ?? '')
    if (resolver !== undefined) return resolver(reference, signal)
    throw new Error(`no --resolve option handles its scheme, only ${[...resolvers.keys()].join(', ')}`)
  }
}
