import process from 'node:process'
import { existsSync, readFileSync } from 'node:fs'
import { mkdir, symlink, writeFile } from 'node:fs/promises'
import { homedir } from 'node:os'
import { join, resolve } from 'node:path'
import { parse } from 'yaml'
import { digestOfBytes } from '../../../actors/domain/canonical/digest.ts'
import { diagnosticText, type PlanNote } from '../../../actors/domain/engine-plan.ts'
import { nodeDisk } from '../../../runtime/lib/ports/node/node-disk.ts'
import { manifestText } from '../deliver/manifest-text.ts'
import { type Program, readIfExists } from '../engine-process.ts'
import {
  type Engine,
  EngineFailure,
  type EngineFactory,
  type EnginePlan,
  tryParseJson,
  type EngineContext,
} from '../engine.ts'
import { backendsOf, releaseOwnLock, prepareCopyBackend, prepareRealBackend, stackOf } from './backends.ts'
import {
  type Checkpoint,
  type Deployment,
  outputsIn,
  pendingIn,
  secretsIn,
  withoutPending,
} from './checkpoint.ts'
import {
  parseDiagnostics,
  hasEndedSteps,
  logLineOf,
  parsePlan,
  type Preview,
  addressOf,
  isRealResource,
} from './events.ts'
import { withLineFeeds } from '../../../runtime/lib/text/line-feeds.ts'

/** Maximum number of resources that an error about `--replace` lists. */
const LISTED_MAX = 20
/** A shell reports death by signal with exit codes from this value up. The exception is 255, a Pulumi error. */
const SIGNALLED = 128

/** The parts of `Pulumi.yaml` that the engine needs. */
interface Project {
  readonly name: string
  /** Pulumi programs in other languages need their packages installed. */
  readonly isYaml: boolean
  /** The config keys with a `type` other than `string`, as `PROJECT:KEY`. */
  readonly typedKeys: readonly string[]
  /** The config keys with `secret: true`, as `PROJECT:KEY`. */
  readonly secretKeys: readonly string[]
}

interface Declared {
  readonly type?: string
  readonly secret?: boolean
}

interface ProjectFile {
  readonly name?: unknown
  readonly runtime?: string | { readonly name?: string }
  readonly config?: Readonly<Record<string, Declared | null>>
}

/** Inherited environment variables that would add flags, move or reduce the state, or contact Pulumi Cloud. */
const UNSAFE_ENV =
  /^PULUMI_(OPTION_|CONFIG|DIY_|SELF_MANAGED_|DEBUG|CREDENTIAL|ACCESS_TOKEN|API$|STACK$|ENV$|NEO|COPILOT|EXPERIMENTAL|SKIP_CHECKPOINTS|RETAIN_|CONTINUE_ON_ERROR|RUN_PROGRAM|ENABLE_AUTOMATIC)/
const FIXED_ENV = {
  // Every runner must be able to decrypt the state. Like Terraform's state, it is protected by the folder's mode and
  // sealed for central.
  PULUMI_CONFIG_PASSPHRASE: '',
  PULUMI_SKIP_UPDATE_CHECK: 'true',
  PULUMI_DISABLE_REGISTRY_RESOLVE: 'true',
  PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: 'true',
  PULUMI_DIY_BACKEND_DISABLE_CHECKPOINT_BACKUPS: 'true',
  PULUMI_ENABLE_STREAMING_JSON_PREVIEW: 'true',
}

/**
 * Starts an apply only if the state is unchanged since the plan. Pulumi saves no plan for a destroy, so this check is
 * what makes a destroy exact: it removes the resources in the state.
 */
const APPLY_SCRIPT = `
state=$1 scratch=$2 applier=$3; shift 3
if [ "$(cat "$state" 2>/dev/null | cksum)" != "$(cksum <"$scratch/found")" ]; then
  echo "nothing was applied, because the state changed after the plan"
  exit 1
fi
cp "$scratch/planned-on" "$state.new" && mv "$state.new" "$state" && echo "$$ $(uname -n)" >"$applier" && exec "$@"
`

/** The options that a plan ran with. Its apply must use the same ones. */
interface Mode {
  readonly flags: readonly string[]
  /** A refresh or a destroy runs the program, for its providers' current credentials and for its delete hooks. */
  readonly runsProgram: boolean
}

interface RunOptions {
  /** A file to use as standard input. */
  readonly input?: string
  readonly mode?: Mode
}

const WITHOUT_PROGRAM: Mode = { flags: [], runsProgram: false }

export const pulumiFactory: EngineFactory = ({ requireProgram }) => pulumiEngine(requireProgram('pulumi'))

/** Runs a Pulumi project, with one stack per deployment. See ADR 39. */
export function pulumiEngine(file: string): Engine {
  return {
    stateName: path => `${stackOf(path)}.json`,
    plan: (engineContext, isDestroy) => plan(file, engineContext, isDestroy),
    applyCommand(engineContext, isDestroy) {
      const { real, applier } = backendsOf(engineContext)
      const command = isDestroy
        ? ['destroy']
        : ['up', '--refresh', `--plan=${join(engineContext.scratch, 'plan')}`]
      const flags = ['--yes', '--skip-preview', '--json', configFlag(engineContext)]
      const run = program(file, engineContext, real, [...command, ...flags], savedMode(engineContext))
      const args = [
        '-c',
        APPLY_SCRIPT,
        'sh',
        engineContext.stateFile,
        engineContext.scratch,
        applier,
        file,
        ...run.args,
      ]
      return { ...run, file: '/bin/sh', args }
    },
    readLine: logLineOf,
    isCleanExit: (code, lines) => (code < SIGNALLED || code === 255) && hasEndedSteps(lines),
    diagnostics: (_, lines, code) => parseDiagnostics(lines, 'update', code),
    changesWithUnknownOutcome: async engineContext => pendingIn(await readCheckpoint(engineContext)),
    outputs: async engineContext => outputsIn(await decryptedState(file, engineContext)),
    secrets: async engineContext => secretsIn(await decryptedState(file, engineContext)),
    isCompleteState: state => tryParseJson(Buffer.from(state).toString()) !== undefined,
  }
}

async function plan(file: string, engineContext: EngineContext, isDestroy: boolean): Promise<EnginePlan> {
  const { scratch, path, stateFile } = engineContext
  const project = await readProject(engineContext.module)
  await releaseOwnLock(engineContext)
  const found = (await readIfExists(stateFile)) ?? ''
  const before = tryParseJson(found.toString()) as Checkpoint | undefined
  const stack = `organization/${project.name}/${stackOf(path)}`
  const state = withoutPending(before ?? { version: 3, checkpoint: { stack } })
  await writeFile(join(scratch, 'found'), found, { mode: 0o600 })
  await writeFile(join(scratch, 'planned-on'), JSON.stringify(state), { mode: 0o600 })
  await prepareHome(engineContext)
  await prepareCopyBackend(engineContext, project.name, state)
  await prepareRealBackend(engineContext, project.name)
  const secrets = await configure(file, engineContext, project, state)
  const preview = async (mode: Mode): Promise<Preview> => {
    if (!project.isYaml && mode.runsProgram) await run(file, engineContext, ['install', '--no-plugins'])
    const command = isDestroy
      ? ['destroy', '--preview-only']
      : ['preview', '--refresh', `--save-plan=${join(scratch, 'plan')}`]
    const events = await run(file, engineContext, [...command, '--json', configFlag(engineContext)], { mode })
    await writeFile(modeFileOf(engineContext), JSON.stringify(mode))
    return parsePlan(events.split('\n'))
  }
  const { outputNames, notes, ...shown } = isDestroy
    ? await previewDestroy(preview)
    : await preview({ flags: replaceFlags(engineContext.flags.replace ?? [], state), runsProgram: true })
  const interrupted = pendingIn(before).map(({ action, address }): PlanNote => ({
    kind: 'warning',
    address,
    text: `An apply was interrupted during "${action} ${address}". This plan assumes that the step did not happen.`,
  }))
  return {
    ...shown,
    notes: [...interrupted, ...notes],
    ...(!isDestroy && outputNames && { outputNames }),
    // A plan without changes is applied too, because only an apply writes new outputs and refresh results to the
    // state.
    isEmpty: false,
    secrets,
    makesSecrets: true,
  }
}

/** Falls back to a preview without the Pulumi program, so that a broken program does not block a deletion. */
async function previewDestroy(preview: (mode: Mode) => Promise<Preview>): Promise<Preview> {
  try {
    return await preview({ flags: [], runsProgram: true })
  } catch (thrown) {
    if (!(thrown instanceof EngineFailure)) throw thrown
    const planned = await preview(WITHOUT_PROGRAM).catch(() => Promise.reject(thrown))
    const errors = thrown.diagnostics.map(diagnosticText).join('; ')
    const text = `The program failed, so the deletion uses the provider settings in the state: ${errors}`
    return { ...planned, notes: [{ kind: 'warning', text }, ...planned.notes] }
  }
}

function modeFileOf({ scratch }: EngineContext): string {
  return join(scratch, 'mode.json')
}

/** Older agents did not save a mode with the plan. */
function savedMode(engineContext: EngineContext): Mode {
  const file = modeFileOf(engineContext)
  return existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as Mode) : WITHOUT_PROGRAM
}

/** Writes the stack config and returns its secrets. Pulumi accepts only secrets that it has encrypted itself. */
async function configure(
  file: string,
  engineContext: EngineContext,
  project: Project,
  { checkpoint }: Checkpoint,
) {
  const all = configOf(project, engineContext)
  const secrets = all.filter(([key]) => project.secretKeys.includes(key))
  const config = Object.fromEntries(
    all
      .filter(one => !secrets.includes(one))
      .map(([key, value]) => [key, encodeConfigValue(project, key, value)]),
  )
  const encryptionsalt = checkpoint.latest?.secrets_providers?.state?.salt
  // Pulumi reads YAML with the same parser as Kubernetes.
  const text = manifestText({ encryptionsalt, config })
  await writeFile(join(engineContext.scratch, 'config.yaml'), text, { mode: 0o600 })
  const input = join(engineContext.scratch, 'secret')
  for (const [key, value] of secrets) {
    const given = encodeConfigValue(project, key, value)
    // Pulumi strips one trailing newline from its input.
    await writeFile(input, `${typeof given === 'string' ? given : JSON.stringify(given)}\n`, { mode: 0o600 })
    await run(file, engineContext, ['config', 'set', '--secret', configFlag(engineContext), key], { input })
  }
  return secrets.map(([, value]) => value)
}

/**
 * Returns the state with its secrets decrypted. A failure is not an `EngineFailure`, because after an apply it leaves
 * the outcome unknown.
 */
async function decryptedState(file: string, engineContext: EngineContext): Promise<Deployment> {
  const state = await readCheckpoint(engineContext)
  const latest = state?.checkpoint.latest ?? {}
  if (state === undefined || hasNoCiphertext(latest)) return latest
  const kept = join(engineContext.scratch, `opened-${digestOfBytes(Buffer.from(JSON.stringify(state)))}`)
  if (!existsSync(kept)) {
    await prepareHome(engineContext)
    await prepareCopyBackend(engineContext, (await readProject(engineContext.module)).name, state)
    const exported = await run(file, engineContext, ['stack', 'export', '--show-secrets']).catch(
      (thrown: Error) => {
        throw new Error(`cannot read the state: ${thrown.message}`, { cause: thrown })
      },
    )
    await nodeDisk.writeFileAtomic(kept, Buffer.from(exported), 0o600)
  }
  const opened = tryParseJson((await readIfExists(kept))?.toString() ?? '') as
    | { deployment: Deployment }
    | undefined
  if (opened === undefined) throw new Error('cannot read the state: pulumi stack export returned no JSON')
  return opened.deployment
}

function hasNoCiphertext(deployment: Deployment): boolean {
  return !JSON.stringify(deployment).includes('"ciphertext":')
}

async function readCheckpoint({ stateFile }: EngineContext): Promise<Checkpoint | undefined> {
  return tryParseJson((await readIfExists(stateFile))?.toString() ?? '') as Checkpoint | undefined
}

/**
 * Pulumi stores logins and logs in its home directory, so it gets a private one that shares only the runner's plugins.
 */
async function prepareHome({ scratch }: EngineContext): Promise<void> {
  const plugins = resolve(process.env['PULUMI_HOME'] || join(homedir(), '.pulumi'), 'plugins')
  const link = join(scratch, 'home', 'plugins')
  await mkdir(join(scratch, 'home'), { recursive: true })
  if (existsSync(plugins) && !existsSync(link)) await symlink(plugins, link)
}

/** Runs Pulumi on the copy of the state and returns its standard output. */
async function run(
  file: string,
  engineContext: EngineContext,
  args: readonly string[],
  { input, mode }: RunOptions = {},
): Promise<string> {
  const { code, stdout, stderr } = await engineContext.run({
    ...program(file, engineContext, backendsOf(engineContext).copy, args, mode),
    ...(input && { input }),
  })
  if (code === 0) return stdout
  // A partial export contains plaintext secrets.
  const output = args.includes('--show-secrets') ? stderr : `${stdout}\n${stderr}`
  throw new EngineFailure(parseDiagnostics(output.split('\n'), args[0] ?? '', code))
}

function program(
  file: string,
  { module, scratch, path }: EngineContext,
  backend: string,
  args: readonly string[],
  { flags, runsProgram }: Mode = WITHOUT_PROGRAM,
): Program {
  const unsafe = Object.keys(process.env).filter(name => UNSAFE_ENV.test(name))
  const env = {
    ...Object.fromEntries(unsafe.map(name => [name, undefined])),
    ...FIXED_ENV,
    // Older Pulumi versions ignore this variable, but would reject the `--run-program` flag.
    PULUMI_RUN_PROGRAM: String(runsProgram),
    PULUMI_HOME: join(scratch, 'home'),
    PULUMI_BACKEND_URL: `file://${backend}`,
  }
  const stack = args[0] === 'install' ? [] : [`--stack=${stackOf(path)}`]
  return { file, args: [...args, ...flags, ...stack, '--non-interactive', '--color=never'], cwd: module, env }
}

function configFlag({ scratch }: EngineContext): string {
  return `--config-file=${join(scratch, 'config.yaml')}`
}

/** Turns URNs, or the addresses that plans show, into flags. Pulumi would ignore a URN that matches nothing. */
function replaceFlags(given: readonly string[], { checkpoint }: Checkpoint): readonly string[] {
  const resources = (checkpoint.latest?.resources ?? []).filter(({ urn, custom }) =>
    isRealResource(urn, custom),
  )
  const urns = [...new Set(resources.map(({ urn }) => urn))]
  return given.map(address => {
    const found = urns.filter(urn => urn === address || addressOf(urn) === address)
    if (found.length === 1) return `--replace=${found[0]}`
    const [summary, choices] =
      found.length === 0
        ? ['--replace matches no resource of this deployment', urns.map(addressOf)]
        : ['--replace matches several resources', found]
    const detail =
      choices.length === 0
        ? 'It has no resources yet. Deploy it without --replace'
        : `Use one of: ${choices.slice(0, LISTED_MAX).join(', ')}`
    throw new EngineFailure([{ address, summary, detail }])
  })
}

async function readProject(module: string): Promise<Project> {
  for (const file of ['Pulumi.yaml', 'Pulumi.yml']) {
    const text = (await readIfExists(join(module, file)))?.toString()
    if (text === undefined) continue
    const { name, runtime, config } = parseProjectFile(file, text)
    if (typeof name !== 'string' || !/^\w[\w.-]*$/.test(name))
      throw new EngineFailure([{ file, summary: 'expected a name of letters, digits, and _ . -' }])
    const keysWhere = (holds: (declared: Declared) => boolean) =>
      Object.entries(config ?? {})
        .filter(([, declared]) => holds(declared ?? {}))
        .map(([key]) => (key.includes(':') ? key : `${name}:${key}`))
    return {
      name,
      secretKeys: keysWhere(({ secret }) => secret === true),
      typedKeys: keysWhere(({ type = 'string' }) => type !== 'string'),
      isYaml: (typeof runtime === 'string' ? runtime : runtime?.name) === 'yaml',
    }
  }
  throw new EngineFailure([{ summary: "the offer's folder is missing Pulumi.yaml" }])
}

/** Converts the form's fields to project config. A field can never set provider config, such as `aws:region`. */
function configOf(
  { name }: Project,
  { path, values }: EngineContext,
): readonly (readonly [string, unknown])[] {
  return Object.entries({ ...values, konor_path: path }).flatMap(([field, value]: [string, unknown]) => {
    if (field.includes(':'))
      throw new EngineFailure([
        { summary: `the field ${field} cannot be a Pulumi config key: it contains a colon` },
      ])
    return value === null ? [] : [[`${name}:${field}`, value] as const]
  })
}

/**
 * Pulumi YAML infers the type of a string even if `string` is declared, so `1.10` would become the number 1.1. A
 * JSON-quoted string is used verbatim.
 */
function encodeConfigValue({ isYaml, typedKeys }: Project, key: string, value: unknown): unknown {
  if (typeof value === 'number' || typeof value === 'boolean') return String(value)
  return typeof value === 'string' && isYaml && !typedKeys.includes(key) ? JSON.stringify(value) : value
}

function parseProjectFile(file: string, text: string): ProjectFile {
  try {
    return Object(parse(withLineFeeds(text), { logLevel: 'error' })) as ProjectFile
  } catch (thrown) {
    throw new EngineFailure([{ file, summary: (thrown as Error).message }])
  }
}
