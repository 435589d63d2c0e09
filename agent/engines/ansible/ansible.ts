import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { basename, join, relative } from 'node:path'
import { digestOf } from '../../../actors/domain/canonical/digest.ts'
import { type Program, readIfExists } from '../engine-process.ts'
import {
  type Engine,
  EngineFailure,
  type EngineFactory,
  type EnginePlan,
  tryParseJson,
  type Output,
  type EngineContext,
} from '../engine.ts'
import { CALLBACK } from './callback.ts'
import {
  parseCallbackEvents,
  parseDiagnostics,
  logLineOf,
  openTasks,
  parsePlan,
  parseWarnings,
} from './read-run.ts'

/** Shells use exit codes from this value up for programs killed by a signal. */
const SIGNALLED = 128
const CALLBACK_FILE = 'konor.py'
const INVENTORIES = ['inventory', 'inventory.yml', 'inventory.yaml', 'inventory.ini']

/**
 * Overrides the agent's environment and `ansible.cfg`, so that runs are reproducible. Debug output would reveal what
 * `no_log` hides.
 */
const FIXED_ENV = {
  ANSIBLE_STDOUT_CALLBACK: 'konor',
  ANSIBLE_DEBUG: '0',
  ANSIBLE_VERBOSITY: '0',
  ANSIBLE_NOCOLOR: '1',
  ANSIBLE_FORCE_COLOR: '0',
  ANSIBLE_DIFF_ALWAYS: '0',
  ANSIBLE_RETRY_FILES_ENABLED: '0',
  ANSIBLE_ENABLE_TASK_DEBUGGER: '0',
  // Includes module arguments in results, with aliases resolved. This is off by default since ansible-core 2.21.
  ANSIBLE_INJECT_INVOCATION: '1',
}

/**
 * Since ansible-core 2.19, `!unsafe "007"` is a number and `!unsafe "no"` is false. This pattern matches every string
 * that YAML could read as another type. Such a string cannot contain template delimiters, so it needs no tag.
 */
const SAFE_WITHOUT_TAG = /^[\w\s.:+~<=!&*-]*$/

/**
 * A plan may await approval for days, so this script repeats the check and aborts on any unapproved destructive
 * change. The state's `order` stays empty until the playbook finishes, so its commands run again after a failure.
 */
const CHECK_THEN_APPLY = `
scratch=$1; shift
: >"$scratch/losses-now"
KONOR_LOSSES=$scratch/losses-now KONOR_RESULT=$scratch/result "$@" --check >"$scratch/check" 2>&1 ||
  { grep -Ev '^[{]"is":"(begun|ok|skipped|changed|unchecked|words)' "$scratch/check"; exit 1; }
if grep -vxFf "$scratch/losses" "$scratch/losses-now" >"$scratch/unseen"; then
  echo "ERROR! nothing was applied, because the playbook may now destroy or replace resources that were not in the plan: $(cat "$scratch/unseen")"
  exit 1
fi
[ ! -e "$KONOR_RESULT" ] || mv "$scratch/under-way" "$KONOR_RESULT" || exit 1
exec "$@"
`

/**
 * Gives a run its own SSH master connections, and closes them afterwards. A shared master would lose its bastion when
 * the run that opened it ends. The folder is in `/tmp`, because the path of a socket has at most 104 bytes.
 */
const WITH_OWN_CONNECTIONS = `
sockets=$(mktemp -d /tmp/konor-ssh.XXXXXX 2>/dev/null) || exec "$@"
ANSIBLE_SSH_CONTROL_PATH_DIR=$sockets "$@" &
child=$!
trap 'kill -TERM $child 2>/dev/null' TERM
wait $child; code=$?
while kill -0 $child 2>/dev/null; do wait $child; code=$?; done
for socket in "$sockets"/*; do
  [ ! -S "$socket" ] || ssh -F /dev/null -S "$socket" -O exit master 2>/dev/null
done
rm -rf "$sockets"
exit $code
`

/** Written by the callback after a successful run. The result of the last apply is the state. */
interface Result {
  /** The digest of the module and the values. */
  readonly order: string
  /** Fingerprints of the approved tasks that check mode could not verify. */
  readonly approved?: readonly string[]
  readonly outputs: Readonly<Record<string, Output>>
  /** Set if the check skipped a task that may set an output. */
  readonly mayLackOutputs?: true
}

export const ansibleFactory: EngineFactory = ({ requireProgram }) =>
  ansibleEngine(requireProgram('ansible-playbook'))

/** Runs a folder with the playbooks `apply.yml` and `destroy.yml`. See docs/guides/platform/pulumi-and-ansible.md. */
export function ansibleEngine(file: string): Engine {
  return {
    plan: (engineContext, isDestroy) => plan(file, engineContext, isDestroy),
    applyCommand(engineContext, isDestroy) {
      const run = playbookCommand(file, engineContext, isDestroy, engineContext.stateFile)
      const checked = isDestroy ? run : wrappedIn(CHECK_THEN_APPLY, run, engineContext.scratch)
      return wrappedIn(WITH_OWN_CONNECTIONS, checked)
    },
    readLine: logLineOf,
    isCleanExit(code, lines) {
      const events = parseCallbackEvents(lines)
      const hasEnded = events.some(({ is }) => is === 'ended')
      return hasEnded || (code < SIGNALLED && openTasks(lines, []).length === 0)
    },
    diagnostics: ({ module }, lines, code) => parseDiagnostics(module, lines, code),
    changesWithUnknownOutcome: async (_, lines, { changes }) => openTasks(lines, changes),
    outputs: async ({ stateFile }) => (await readResult(stateFile))?.outputs ?? {},
    // A failed apply leaves no outputs, but the preceding check may have computed them.
    secrets: async ({ scratch }) => secretsIn(await readResult(join(scratch, 'result'))),
    retainsFile: name => name !== CALLBACK_FILE,
    isCompleteState: state => tryParseJson(Buffer.from(state).toString()) !== undefined,
  }
}

async function plan(file: string, engineContext: EngineContext, isDestroy: boolean): Promise<EnginePlan> {
  const { module, scratch, path } = engineContext
  const missing = ['apply', 'destroy'].filter(name => playbookOf(module, name) === undefined)
  if (missing.length > 0) {
    const names = missing.map(name => `${name}.yml`).join(' and ')
    throw new EngineFailure([{ summary: `the offer's folder is missing ${names}` }])
  }
  const order = await digestOfOperation(engineContext, engineContext.offered)
  await mkdir(join(module, 'callback_plugins'), { recursive: true })
  await writeFile(join(module, 'callback_plugins', CALLBACK_FILE), CALLBACK)
  await writeFile(join(scratch, 'variables.yml'), encodeExtraVariables(engineContext))
  await writeFile(join(scratch, 'order.json'), JSON.stringify({ order }))
  await writeFile(join(scratch, 'losses'), '')
  const run = playbookCommand(file, engineContext, isDestroy, join(scratch, 'result'))
  const { code, stdout, stderr } = await engineContext.run(
    wrappedIn(WITH_OWN_CONNECTIONS, {
      ...run,
      args: [...run.args, '--check', '--diff'],
      env: { ...run.env, KONOR_LOSSES: join(scratch, 'losses') },
    }),
  )
  const lines = `${stdout}\n${stderr}`.split('\n')
  const checked = await readResult(join(scratch, 'result'))
  if (code !== 0 || checked === undefined) throw new EngineFailure(parseDiagnostics(module, lines, code))
  const applied = await readResult(engineContext.stateFile)
  const isAsApplied = !isDestroy && (await isApplied(engineContext, applied, order))
  const action = isDestroy ? 'destroy' : applied === undefined ? 'add' : 'change'
  const { changes, notes, risks, ...shown } = parsePlan(lines, {
    action,
    isAsApplied,
    approved: applied?.approved ?? [],
  })
  // These files reach the state only through the apply, which runs after the approval.
  await writeFile(join(scratch, 'order.json'), JSON.stringify({ order, approved: risks }))
  const inProgress = { ...applied, order: '', approved: risks }
  await writeFile(join(scratch, 'under-way'), JSON.stringify(inProgress), { mode: 0o600 })
  const after = shown.isEmpty ? applied : checked
  // A destroy requires approval even if its check finds no changes.
  const whole = { address: basename(path), action: 'destroy', why: 'check mode found no changes' } as const
  return {
    changes: isDestroy && changes.length === 0 ? [whole] : changes,
    ...shown,
    notes: [...notes, ...parseWarnings(module, stderr)],
    ...(!isDestroy && after?.mayLackOutputs !== true && { outputNames: Object.keys(after?.outputs ?? {}) }),
    secrets: secretsIn(checked),
    makesSecrets: true,
  }
}

function playbookCommand(
  file: string,
  { module, scratch }: EngineContext,
  isDestroy: boolean,
  result: string,
): Program {
  const inventories = INVENTORIES.filter(name => existsSync(join(module, name)))
  const args = [
    ...inventories.map(name => `--inventory=${name}`),
    `--extra-vars=@${join(scratch, 'variables.yml')}`,
    playbookOf(module, isDestroy ? 'destroy' : 'apply') ?? '',
  ]
  const env = {
    ...FIXED_ENV,
    ...(inventories.length > 0 && { ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED: '1' }),
    ANSIBLE_LOCAL_TEMP: join(scratch, 'tmp'),
    KONOR_ORDER: join(scratch, 'order.json'),
    KONOR_LOSSES: '/dev/null',
    KONOR_RESULT: result,
  }
  return { file, args, cwd: module, env }
}

/** Returns a shell that runs `script`, whose arguments are `before` and then the program's command line. */
function wrappedIn(script: string, program: Program, ...before: readonly string[]): Program {
  return { ...program, file: '/bin/sh', args: ['-c', script, 'sh', ...before, program.file, ...program.args] }
}

function playbookOf(module: string, name: string): string | undefined {
  return [`${name}.yml`, `${name}.yaml`].find(playbook => existsSync(join(module, playbook)))
}

/** Excludes files that runs wrote. Otherwise, a generated password would change the digest of an applied operation. */
async function digestOfOperation(
  { module, values }: EngineContext,
  files: readonly string[],
): Promise<string> {
  const hash = createHash('sha256').update(digestOf(values))
  for (const name of files.map(file => relative(module, file)).sort()) {
    const bytes = await readFile(join(module, name))
    hash.update(`${name}\0${bytes.length}\0`).update(bytes)
  }
  return hash.digest('hex')
}

/** An older agent recorded no approvals, and its digest covers only the module's own folder. */
async function isApplied(
  engineContext: EngineContext,
  applied: Result | undefined,
  order: string,
): Promise<boolean> {
  if (applied === undefined || applied.approved !== undefined) return applied?.order === order
  const inModule = engineContext.offered.filter(file => file.startsWith(join(engineContext.module, '/')))
  return applied.order === (await digestOfOperation(engineContext, inModule))
}

async function readResult(file: string): Promise<Result | undefined> {
  return tryParseJson((await readIfExists(file))?.toString() ?? '') as Result | undefined
}

function secretsIn(result: Result | undefined): readonly unknown[] {
  return Object.values(result?.outputs ?? {}).flatMap(({ value, isSensitive }) =>
    isSensitive ? [value] : [],
  )
}

/**
 * Encodes a deployment's inputs as YAML extra variables. Extra variables override all others, so form fields are
 * nested under one name, and a field `ansible_host` cannot redirect a connection. Strings are tagged `!unsafe`, so
 * Ansible never evaluates them as templates.
 */
function encodeExtraVariables({ path, values }: Pick<EngineContext, 'path' | 'values'>): string {
  const variables = { konor_path: path, konor_name: basename(path), konor_with: values }
  return Object.entries(variables)
    .map(([name, value]) => `${name}: ${encodeYamlValue(value)}\n`)
    .join('')
}

function encodeYamlValue(value: unknown): string {
  if (typeof value === 'string')
    return `${SAFE_WITHOUT_TAG.test(value) ? '' : '!unsafe '}"${value.replaceAll(/[^ !#-[\]-~]/gu, escaped)}"`
  if (Array.isArray(value)) return `[${value.map(encodeYamlValue).join(', ')}]`
  if (typeof value === 'object' && value !== null) {
    const fields = Object.entries(value).map(
      ([name, inner]) => `? ${encodeYamlValue(name)} : ${encodeYamlValue(inner)}`,
    )
    return `{${fields.join(', ')}}`
  }
  // YAML 1.1 would read 1e-7 as a string.
  return typeof value === 'number' && !Number.isSafeInteger(value)
    ? `!!float ${value}`
    : JSON.stringify(value)
}

function escaped(character: string): string {
  return `\\U${(character.codePointAt(0) ?? 0).toString(16).padStart(8, '0')}`
}
