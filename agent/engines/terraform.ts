import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import process from 'node:process'
import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import type { ChangeAction, Diagnostic, ResourceChange } from '../../actors/vocabulary/engine-plan.ts'
import { type Engine, EngineFailure, type EnginePlan, jsonIn, lastWords, type Workplace } from './engine.ts'
import { findOnPath, type Program, readIfThere } from './engine-process.ts'

// The forms below are Terraform's "JSON output format" and "machine-readable UI", as far as they are read here.

interface UiLine {
  readonly '@message'?: string
  readonly type?: string
  readonly hook?: { readonly resource?: { readonly addr?: string }; readonly action?: string }
  readonly diagnostic?: {
    readonly severity: string
    readonly summary: string
    readonly detail?: string
    readonly address?: string
    readonly range?: { readonly filename: string; readonly start: { readonly line: number } }
  }
}

interface Change {
  readonly actions: readonly string[]
  readonly before?: unknown
  readonly after?: unknown
  readonly after_unknown?: unknown
  readonly before_sensitive?: unknown
  readonly after_sensitive?: unknown
  readonly replace_paths?: readonly (readonly (string | number)[])[]
}

interface ShownPlan {
  readonly resource_changes?: readonly { address: string; action_reason?: string; change: Change }[]
  readonly output_changes?: Readonly<Record<string, Change>>
  readonly variables?: Readonly<Record<string, { readonly value: unknown }>>
  readonly configuration?: { root_module?: { variables?: Readonly<Record<string, { sensitive?: boolean }>> } }
}

interface State {
  readonly outputs?: Readonly<Record<string, { readonly value: CborValue; readonly sensitive?: boolean }>>
  readonly resources?: readonly {
    readonly module?: string
    readonly mode: string
    readonly type: string
    readonly name: string
    readonly instances: readonly {
      readonly index_key?: string | number
      readonly attributes?: Readonly<Record<string, unknown>>
      readonly sensitive_attributes?: readonly (readonly { readonly value: string | { value: string } }[])[]
    }[]
  }[]
}

const REASONS: Readonly<Record<string, string>> = {
  replace_because_tainted: 'it was only half made the last time',
  replace_by_triggers: 'what it is tied to changes',
  delete_because_no_resource_config: 'the module has it no more',
  delete_because_no_module: 'the module has it no more',
}
const HOOK_ACTIONS: Readonly<Record<string, ChangeAction>> = {
  create: 'add',
  update: 'change',
  delete: 'destroy',
}
const PROVISIONER_WORDS = 'provision_progress'

/** OpenTofu where it is installed, otherwise Terraform; undefined where neither is. */
export function findTerraform(): string | undefined {
  return findOnPath('tofu') ?? findOnPath('terraform')
}

/**
 * Any module, on a state file of ours. A remote backend is written every 20 s at most, and a killed run would lose
 * what it made since; a local file has every resource that was finished.
 */
export function terraformEngine(file: string): Engine {
  const program = ({ module, cache, path }: Workplace, ...args: readonly string[]): Program => ({
    file,
    args,
    cwd: module,
    env: { ...steadyVariables(), TF_DATA_DIR: cache, TF_VAR_konor_path: path },
  })
  const planFile = ({ scratch }: Workplace): string => join(scratch, 'plan')
  const run = async (place: Workplace, codes: readonly number[], ...args: readonly string[]) => {
    const ran = await place.run(program(place, ...args))
    if (codes.includes(ran.code)) return ran
    throw new EngineFailure(
      diagnosticsIn(`${ran.stdout}\n${ran.stderr}`.split('\n'), args[0] ?? '', ran.code),
    )
  }
  // A cache of providers that the operator has set up is not safe for two at once.
  let initialising: Promise<unknown> = Promise.resolve()
  return {
    async plan(place, isDestroy) {
      const backend = { terraform: { backend: { local: { path: place.stateFile } } } }
      await writeFile(join(place.module, 'zz_konor_override.tf.json'), JSON.stringify(backend))
      const init = initialising.then(() => run(place, [0], 'init', '-reconfigure', '-no-color'))
      initialising = init.catch(() => undefined)
      await init
      await refuseOtherBackend(place)
      const flags = [
        '-json',
        '-detailed-exitcode',
        `-var-file=${place.valuesFile}`,
        `-out=${planFile(place)}`,
      ]
      const { code } = await run(place, [0, 2], 'plan', ...flags, ...(isDestroy ? ['-destroy'] : []))
      const [json, words] = await Promise.all([
        run(place, [0], 'show', '-json', planFile(place)),
        run(place, [0], 'show', '-no-color', planFile(place)),
      ])
      const shown = JSON.parse(json.stdout.slice(json.stdout.indexOf('{"'))) as ShownPlan
      return { ...planOf(shown), isEmpty: code === 0, text: words.stdout.trim() }
    },
    applying: place => program(place, 'apply', '-json', planFile(place)),
    readLine(line) {
      const said = uiLine(line)
      // The line of the outputs has the sensitive ones in clear; diagnostics come with the result.
      if (
        said === undefined ||
        ['version', 'outputs', 'planned_change', 'diagnostic'].includes(said.type ?? '')
      )
        return undefined
      // The id of a resource can be its secret, as that of `random_string` is.
      const text = (said['@message'] ?? '').replace(/ \[id=.*\]$/s, '')
      return { text, isFree: said.type === PROVISIONER_WORDS }
    },
    isOrderlyEnd: code => code === 0 || code === 1,
    diagnostics: (_, lines, code) => diagnosticsIn(lines, 'apply', code),
    unknownAfter: async (place, lines) => unknownAfter(lines, await stateOf(place)),
    async outputs(place) {
      const outputs = Object.entries((await stateOf(place)).outputs ?? {})
      return Object.fromEntries(
        outputs.map(([name, { value, sensitive }]) => [name, { value, isSensitive: sensitive === true }]),
      )
    },
    secrets: async place => secretsIn(await stateOf(place)),
    isWhole: state => jsonIn(Buffer.from(state).toString()) !== undefined,
  }
}

/** The last override file wins, and the module may have a later one than ours. */
async function refuseOtherBackend({ cache, stateFile }: Workplace): Promise<void> {
  const chosen = jsonIn((await readIfThere(join(cache, 'terraform.tfstate')))?.toString() ?? '')
  if (
    (chosen as { backend?: { config?: { path?: string } } } | undefined)?.backend?.config?.path === stateFile
  )
    return
  throw new EngineFailure([
    { summary: 'an override file of the module names a backend of its own: take that out' },
  ])
}

/** The same run whatever the shell of the agent has: these would add flags, move the state, or write logs. */
function steadyVariables(): Readonly<Record<string, string | undefined>> {
  const steering = Object.keys(process.env).filter(name => /^TF_(CLI_ARGS|WORKSPACE$|LOG)/.test(name))
  const removed = Object.fromEntries(steering.map(name => [name, undefined]))
  return { ...removed, TF_IN_AUTOMATION: '1', TF_INPUT: '0', CHECKPOINT_DISABLE: '1' }
}

function planOf(shown: ShownPlan): Omit<EnginePlan, 'isEmpty' | 'text'> {
  const { resource_changes: resources = [], output_changes: outputs = {}, variables = {} } = shown
  const changes = resources.flatMap(({ address, action_reason: reason = '', change }): ResourceChange[] => {
    const action = actionOf(change.actions)
    if (action === undefined) return []
    const fields = change.replace_paths?.map(steps => steps.join('.')).join(', ')
    const why = REASONS[reason] ?? (fields && `${fields} cannot be changed in place`)
    return [{ address, action, ...(why && { why }) }]
  })
  const all = [...resources.map(({ change }) => change), ...Object.values(outputs)]
  const declared = Object.entries(shown.configuration?.root_module?.variables ?? {})
  const secrets = [
    ...all.flatMap(one => [
      ...marked(one.before, one.before_sensitive),
      ...marked(one.after, one.after_sensitive),
    ]),
    ...declared.flatMap(([name, { sensitive }]) => (sensitive === true ? [variables[name]?.value] : [])),
  ]
  const makesSecrets = Object.values(outputs).some(
    one => one.after_sensitive === true && JSON.stringify(one.after_unknown ?? false).includes('true'),
  )
  return { changes, secrets, makesSecrets }
}

/** An action of a later version counts as a loss: a person looks at it then. */
function actionOf(actions: readonly string[]): ChangeAction | undefined {
  if (actions.length > 1) return 'replace'
  const [action = 'no-op'] = actions
  return action === 'no-op' || action === 'read' ? undefined : (HOOK_ACTIONS[action] ?? 'destroy')
}

/** The parts of a value at which its marks, a value of the same shape, say `true`. */
function marked(value: unknown, marks: unknown): readonly unknown[] {
  if (marks === true) return [value]
  if (typeof marks !== 'object' || marks === null || typeof value !== 'object' || value === null) return []
  return Object.entries(marks).flatMap(([key, inner]) => marked(Reflect.get(value, key), inner))
}

function secretsIn({ resources = [] }: State): readonly unknown[] {
  return resources.flatMap(({ instances }) =>
    instances.flatMap(({ attributes, sensitive_attributes: paths = [] }) =>
      paths.map(steps =>
        steps.reduce<unknown>(
          (at, { value }) => Reflect.get(Object(at), typeof value === 'string' ? value : value.value),
          attributes,
        ),
      ),
    ),
  )
}

/**
 * Terraform says `apply_start` before it touches a resource, and `apply_complete` or `apply_errored` after. It writes
 * the state later still: a resource that it made and did not note would be made again by the next plan.
 */
function unknownAfter(lines: readonly string[], state: State): readonly ResourceChange[] {
  const noted = new Set(addressesIn(state))
  const open = new Map<string, ResourceChange>()
  for (const { type, hook } of lines.flatMap(line => uiLine(line) ?? [])) {
    const [address, action] = [hook?.resource?.addr, HOOK_ACTIONS[hook?.action ?? '']]
    if (address === undefined || action === undefined) continue
    if (type === 'apply_start') open.set(address, { address, action })
    if (type === 'apply_errored' || (type === 'apply_complete' && (action !== 'add' || noted.has(address))))
      open.delete(address)
  }
  return [...open.values()]
}

function addressesIn({ resources = [] }: State): readonly string[] {
  return resources.flatMap(({ module, mode, type, name, instances }) => {
    const address = [module, mode === 'data' && 'data', type, name].filter(Boolean).join('.')
    return instances.map(({ index_key: key }) =>
      key === undefined ? address : `${address}[${JSON.stringify(key)}]`,
    )
  })
}

function diagnosticsIn(lines: readonly string[], verb: string, code: number): readonly Diagnostic[] {
  const errors = lines.flatMap((line): Diagnostic[] => {
    const found = uiLine(line)?.diagnostic
    if (found?.severity !== 'error') return []
    const { summary, detail, address, range } = found
    const place = range && { file: range.filename, line: range.start.line }
    return [{ summary, ...(detail && { detail }), ...(address && { address }), ...place }]
  })
  if (errors.length > 0) return errors
  const words = lines.filter(line => uiLine(line) === undefined).join('\n')
  const inWords = diagnosticsInWords(words)
  return inWords.length > 0 ? inWords : [lastWords(`terraform ${verb} ended with code ${code}`, words)]
}

/** `init` has no JSON in older versions. */
function diagnosticsInWords(text: string): readonly Diagnostic[] {
  const errors = text.split(/^(?=Error: |Warning: )/m).filter(part => part.startsWith('Error: '))
  const all = errors.map((part): Diagnostic => {
    const [first = '', ...rest] = part.split('\n')
    const [, file, line] = /^ {2}on (.+?) line (\d+)/m.exec(part) ?? []
    const detail = rest.filter(one => /^\S/.test(one)).join(' ')
    return {
      summary: first.slice('Error: '.length),
      ...(detail && { detail }),
      ...(file && { file, line: Number(line) }),
    }
  })
  // A first error without a place only announces those that follow.
  return all.some(({ file }) => file !== undefined) ? all.filter(({ file }) => file !== undefined) : all
}

async function stateOf({ stateFile }: Workplace): Promise<State> {
  return (jsonIn((await readIfThere(stateFile))?.toString() ?? '') as State | undefined) ?? {}
}

function uiLine(line: string): UiLine | undefined {
  return line.startsWith('{') ? (jsonIn(line) as UiLine | undefined) : undefined
}
