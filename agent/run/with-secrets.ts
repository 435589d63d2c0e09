import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Entries } from './entries-as-environment.ts'
import { OutputMask } from './output-mask.ts'
import { printRunNote, type RunCommandOptions } from './run-command-options.ts'
import { usesVault } from './secrets/vault-token.ts'

export type SecretOptions = 'resolve' | 'allowSecret' | 'vaultTokenFile' | 'secrets' | 'outputMask'

/**
 * Runs a mode of `konor run`. With `--resolve`, it loads the resolvers and adds `secrets` to the options.
 * `entriesInUse` selects the entries whose references must resolve. Throws `KONOR_RUN_USAGE`.
 */
export async function withSecrets<
  Options extends Pick<RunCommandOptions, SecretOptions | 'environment' | 'clock' | 'print'>,
  Result,
>(
  options: Options,
  run: (options: Options) => Promise<Result>,
  entriesInUse?: (values: Entries) => Entries,
): Promise<Result> {
  const { resolve = [], environment = process.env, print = printRunNote } = options
  if (options.vaultTokenFile !== undefined && (options.vaultTokenFile === '' || !usesVault(options)))
    throw new KonorError('KONOR_RUN_USAGE', '--vault-token-file needs a path, and --resolve vault')
  if (options.allowSecret !== undefined && resolve.length === 0)
    throw new KonorError('KONOR_RUN_USAGE', '--allow-secret needs --resolve')
  const { outputMask = new OutputMask() } = options
  if (resolve.length === 0) return run({ ...options, outputMask })
  const { runWithResolvers } = await import('./secrets/run-with-resolvers.ts')
  const settings = { ...options, resolve, environment, print, outputMask, entriesInUse }
  return runWithResolvers(settings, added => run({ ...options, ...added }))
}
