import { existsSync } from 'node:fs'
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { basename, join, relative } from 'node:path'
import process from 'node:process'
import { findOnPath, type Program, readIfExists } from '../engine-process.ts'
import { EngineFailure, tryParseJson, type EngineContext } from '../engine.ts'
import { detachFromCache, withPinnedProviders } from './providers.ts'
import { errorsIn } from './ui-lines.ts'

export const OVERRIDE_FILE = 'zz_konor_override.tf.json'
const PINNED_HELP =
  'Providers are pinned for each version of the offer. Declare a new version, with a .terraform.lock.hcl if it has one'

/** Runs Terraform or OpenTofu commands in a `Workplace`. */
export class TerraformCli {
  readonly #defaultBinary: string
  /** A plugin cache is not safe for concurrent use, so one `init` runs at a time. */
  #initializing: Promise<unknown> = Promise.resolve()
  /** The `init` of each task, so that a failed one is not repeated. */
  readonly #inits = new WeakMap<EngineContext, Promise<void>>()

  constructor(defaultBinary: string) {
    this.#defaultBinary = defaultBinary
  }

  program(engineContext: EngineContext, ...args: readonly string[]): Program {
    const { module, cache, path, shared, scratch } = engineContext
    // Release 0.2.0 stored its data directory in the cache. One of its plans may still be waiting for approval.
    const isOldPlan = existsSync(join(scratch, 'plan')) && !existsSync(join(scratch, 'initialized'))
    const env = {
      ...fixedEnv(),
      TF_DATA_DIR: isOldPlan ? cache : undefined,
      TF_PLUGIN_CACHE_DIR: process.env['TF_PLUGIN_CACHE_DIR'] || join(shared, 'plugin-cache'),
      TF_VAR_konor_path: path,
    }
    return { file: this.#binary(engineContext), args, cwd: module, env }
  }

  /** Returns the standard output. Throws `EngineFailure`. */
  async run(engineContext: EngineContext, ...args: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await engineContext.run(this.program(engineContext, ...args))
    if (code === 0) return stdout
    const errors = errorsIn(`${stdout}\n${stderr}`.split('\n'), args[0] ?? '', code)
    const isPinned = errors.some(({ detail }) => /init -upgrade|dependency lock file/.test(detail ?? ''))
    throw new EngineFailure(isPinned ? [...errors, { summary: PINNED_HELP }] : errors)
  }

  /** Runs a read-only command. OpenTofu needs the variables for these too, for encryption and module sources. */
  async print(engineContext: EngineContext, ...args: readonly string[]): Promise<string> {
    await this.init(engineContext)
    const values = (await this.isTofuSince(engineContext, 8)) ? [`-var-file=${engineContext.valuesFile}`] : []
    return this.run(engineContext, ...args.slice(0, 2), ...values, ...args.slice(2))
  }

  /** Warnings about the CLI configuration may come before the JSON. */
  async read<Result>(engineContext: EngineContext, ...args: readonly string[]): Promise<Result> {
    const printed = await this.print(engineContext, ...args)
    const parsed = tryParseJson(printed.slice(printed.search(/^\{/m)))
    if (parsed !== undefined) return parsed as Result
    throw new EngineFailure([{ summary: `terraform ${args[0]} printed no JSON` }])
  }

  async isTofuSince(engineContext: EngineContext, minor: number): Promise<boolean> {
    const marker = (await readIfExists(join(engineContext.scratch, 'initialized')))?.toString() ?? ''
    const [, foundMajor = 0, foundMinor = 0] = (/^OpenTofu v(\d+)\.(\d+)/m.exec(marker) ?? []).map(Number)
    return foundMajor > 1 || (foundMajor === 1 && foundMinor >= minor)
  }

  /** Runs once for each plan. The apply uses the same initialization. */
  async init(engineContext: EngineContext): Promise<void> {
    if (['initialized', 'plan'].some(name => existsSync(join(engineContext.scratch, name)))) return
    const started = this.#inits.get(engineContext) ?? this.#initializing.then(() => this.#init(engineContext))
    this.#inits.set(engineContext, started)
    this.#initializing = Promise.allSettled([this.#initializing, started]).then(() => undefined)
    return started
  }

  async #init(engineContext: EngineContext): Promise<void> {
    const { module, stateFile, valuesFile, scratch, shared, version, cache } = engineContext
    // All paths are relative, so `path.module` is the same in every folder and the data directory can be moved.
    const [data, path] = [join(module, '.terraform'), relative(module, stateFile)]
    await writeFile(
      join(module, OVERRIDE_FILE),
      JSON.stringify({ terraform: { backend: { local: { path } } } }),
    )
    // A drift check downloads modules into an empty folder, and a plan must see the same code to repair that drift.
    // Only a deletion reuses them, because their source may be gone.
    const isSameVersion = (await readIfExists(join(data, 'konor-version')))?.toString() === version
    for (const stale of [cache, isSameVersion && engineContext.isDestroy ? join(data, 'providers') : data])
      await rm(stale, { recursive: true, force: true })
    for (const folder of [data, join(shared, 'plugin-cache')]) await mkdir(folder, { recursive: true })
    await writeFile(join(data, 'konor-version'), version)
    const printedVersion = basename(this.#binary(engineContext)).includes('tofu')
      ? await this.run(engineContext, 'version')
      : ''
    await withPinnedProviders(engineContext, () =>
      this.run(engineContext, 'init', '-reconfigure', '-no-color', `-var-file=${valuesFile}`),
    )
    await detachFromCache(join(data, 'providers'), shared)
    await refuseOtherBackend(data, path)
    await writeFile(join(scratch, 'initialized'), printedVersion)
  }

  #binary({ options: { binary } }: EngineContext): string {
    const file = binary === undefined ? this.#defaultBinary : findOnPath(binary)
    if (file !== undefined) return file
    throw new EngineFailure([
      { summary: `the offer needs ${binary}, which is not on the PATH of this runner` },
    ])
  }
}

/** The last override file wins, and the module may have one that sorts after ours. No command prints the backend. */
async function refuseOtherBackend(data: string, path: string): Promise<void> {
  const chosen = tryParseJson((await readIfExists(join(data, 'terraform.tfstate')))?.toString() ?? '')
  if ((chosen as { backend?: { config?: { path?: string } } } | undefined)?.backend?.config?.path === path)
    return
  throw new EngineFailure([
    { summary: 'an override file in the module configures its own backend: remove that backend' },
  ])
}

/**
 * Makes runs independent of the agent's environment. Unsets variables that would add flags, move the state or write
 * logs.
 */
function fixedEnv(): Readonly<Record<string, string | undefined>> {
  const unsafe = Object.keys(process.env).filter(name => /^TF_(CLI_ARGS|WORKSPACE$|LOG)/.test(name))
  const removed = Object.fromEntries(unsafe.map(name => [name, undefined]))
  return { ...removed, TF_IN_AUTOMATION: '1', TF_INPUT: '0', CHECKPOINT_DISABLE: '1' }
}
