import { printRunNote, type RunCommandOptions } from './run-command-options.ts'

/** Runs a mode of `konor run`. With `--resolve`, it loads the resolvers and adds `secrets` to the options. */
export async function withSecrets<
  Options extends Pick<RunCommandOptions, 'resolve' | 'secrets' | 'environment' | 'clock' | 'print'>,
  Result,
>(options: Options, run: (options: Options) => Promise<Result>): Promise<Result> {
  const { resolve = [], environment = process.env, clock, print = printRunNote } = options
  if (resolve.length === 0) return run(options)
  const { runWithResolvers } = await import('./secrets/run-with-resolvers.ts')
  return runWithResolvers({ resolve, environment, clock, print }, added => run({ ...options, ...added }))
}
