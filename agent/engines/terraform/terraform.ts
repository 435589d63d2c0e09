import { existsSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join, relative } from 'node:path'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { diagnosticText, type PlanNote, TERRAFORM_BINARIES } from '../../../actors/domain/engine-plan.ts'
import { backendIn, pathsReadBy, terraformFilesIn } from '../../../runtime/lib/module-files/terraform-text.ts'
import { findOnPath, readIfExists } from '../engine-process.ts'
import { type Engine, EngineFailure, type EnginePlan, tryParseJson, type EngineContext } from '../engine.ts'
import { LOCK_FILE } from './providers.ts'
import { outdatedOutputsOf, planOf, type ShownPlan } from './shown-plan.ts'
import { OVERRIDE_FILE, TerraformCli } from './terraform-cli.ts'
import { diagnosticsOf, errorsIn, readLine, changesWithUnknownOutcome } from './ui-lines.ts'

type ShownOutputs = Readonly<Record<string, { readonly value: CborValue; readonly sensitive?: boolean }>>

/** Terraform names only the first two such values. `unusedValues` names all of them. */
const UNDECLARED_VALUE = /^Values? for undeclared variable/

/** The state as `state pull` prints it. That command decrypts an encrypted state. */
interface PulledState {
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

const EPHEMERAL = /\bvariable\b(?:(?!\n\})[^])*?\bephemeral"?\s*[=:]\s*true/

/** OpenTofu if it is installed, otherwise Terraform. */
export function findTerraform(): string | undefined {
  return TERRAFORM_BINARIES.map(findOnPath).find(Boolean)
}

/**
 * Runs any root module with a local state file. A remote backend is written at most every 20 s, so a killed run would
 * lose recently created resources. A local file records every finished resource.
 */
export function terraformEngine(defaultBinary: string): Engine {
  const cli = new TerraformCli(defaultBinary)
  const stateOf = async (engineContext: EngineContext): Promise<PulledState> => {
    if (!existsSync(engineContext.stateFile)) return {}
    // Secrets must also be redacted from the error of a failed `init`.
    const unreadable = async () =>
      tryParseJson((await readIfExists(engineContext.stateFile))?.toString() ?? '') as PulledState | undefined
    return (await cli.read<PulledState>(engineContext, 'state', 'pull').catch(unreadable)) ?? {}
  }
  return {
    plan: (engineContext, isDestroy) => plan(cli, engineContext, isDestroy),
    applyCommand(engineContext) {
      const values = existsSync(applyValuesFile(engineContext))
        ? [`-var-file=${applyValuesFile(engineContext)}`]
        : []
      return cli.program(engineContext, 'apply', '-json', ...values, planFile(engineContext))
    },
    readLine,
    isCleanExit: code => code === 0 || code === 1,
    diagnostics: (_, lines, code) => errorsIn(lines, 'apply', code),
    changesWithUnknownOutcome: async (engineContext, lines) =>
      changesWithUnknownOutcome(lines, addressesIn(await stateOf(engineContext))),
    async outputs(engineContext) {
      const outputs = existsSync(engineContext.stateFile)
        ? await cli.read<ShownOutputs>(engineContext, 'output', '-json')
        : {}
      return Object.fromEntries(
        Object.entries(outputs).map(([name, { value, sensitive }]) => [
          name,
          { value, isSensitive: sensitive === true },
        ]),
      )
    },
    secrets: async engineContext => secretsIn(await stateOf(engineContext)),
    isCompleteState: state => tryParseJson(Buffer.from(state).toString()) !== undefined,
    retainsFile: name => name !== LOCK_FILE && name !== OVERRIDE_FILE,
    valuesInAddress: /\["(?:[^"\\]|\\.)*"\]/g,
  }
}

async function plan(
  cli: TerraformCli,
  engineContext: EngineContext,
  isDestroy: boolean,
): Promise<EnginePlan> {
  const { flags, valuesFile } = engineContext
  await cli.init(engineContext)
  const mode = isDestroy ? ['-destroy'] : (flags.replace ?? []).map(address => `-replace=${address}`)
  const lines = await cli.run(
    engineContext,
    'plan',
    '-json',
    `-var-file=${valuesFile}`,
    `-out=${planFile(engineContext)}`,
    ...mode,
  )
  const [shown, text] = await Promise.all([
    cli.read<ShownPlan>(engineContext, 'show', '-json', planFile(engineContext)),
    cli.print(engineContext, 'show', '-no-color', planFile(engineContext)),
  ])
  const made = planOf(shown)
  refuseUnknownAddresses(isDestroy ? [] : (flags.replace ?? []), shown)
  await saveValuesForApply(cli, engineContext, shown)
  const warnings = diagnosticsOf(lines.split('\n'), 'warning').filter(
    one => !UNDECLARED_VALUE.test(one.summary),
  )
  const notes = [
    ...(isDestroy
      ? []
      : [...moduleNotes(engineContext, made.changes.length > 0), ...unusedValues(engineContext, shown)]),
    ...(made.notes ?? []),
    ...warnings.map(one => warning(diagnosticText(one))),
  ]
  // A plan without changes is applied too. That saves the refreshed state, and encrypts it if the module now enables
  // encryption.
  return { ...made, notes, outdatedOutputs: outdatedOutputsOf(shown), isEmpty: false, text: text.trim() }
}

/** Terraform ignores a `-replace` address that matches nothing. */
function refuseUnknownAddresses(replace: readonly string[], { resource_changes: all = [] }: ShownPlan): void {
  const known = all.map(({ address }) => address)
  const unknown = replace.find(address => !known.includes(address))
  if (unknown === undefined) return
  const detail = `The module has ${known.slice(0, 20).join(', ') || 'none'}`
  throw new EngineFailure([{ summary: `--replace: resource ${unknown} not found`, detail }])
}

/** A saved plan has no ephemeral variables. OpenTofu also needs the variables that decrypt the plan. */
async function saveValuesForApply(
  cli: TerraformCli,
  engineContext: EngineContext,
  shown: ShownPlan,
): Promise<void> {
  // Older versions reject any value at apply time. They also reject a module with an ephemeral variable.
  const hasEphemeral = terraformFilesIn(engineContext.module).some(({ text }) => EPHEMERAL.test(text))
  const isRefused = (await cli.isTofuSince(engineContext, 0))
    ? !(await cli.isTofuSince(engineContext, 11))
    : !hasEphemeral
  if (isRefused) return
  const declared = shown.configuration?.root_module?.variables ?? {}
  const needed = Object.entries(engineContext.values).filter(([name]) => Object.hasOwn(declared, name))
  if (needed.length > 0)
    await writeFile(applyValuesFile(engineContext), JSON.stringify(Object.fromEntries(needed)))
}

function unusedValues({ values }: EngineContext, { configuration }: ShownPlan): readonly PlanNote[] {
  return Object.keys(values)
    .filter(name => !Object.hasOwn(configuration?.root_module?.variables ?? {}, name))
    .map(name => warning(`The module has no variable ${name}, so that value has no effect.`))
}

function moduleNotes(
  { module, stateFile, isOfferUnused }: EngineContext,
  hasChanges: boolean,
): readonly PlanNote[] {
  const files = terraformFilesIn(module).filter(({ file }) => relative(module, file) !== OVERRIDE_FILE)
  const missing = new Set(
    files.flatMap(pathsReadBy).flatMap(({ path }) => (existsSync(join(module, path)) ? [] : path)),
  )
  const notes = [...missing].map(path =>
    warning(`The module refers to ${path}, which the offer does not contain. Add it to include.`),
  )
  const backend = files.map(backendIn).find(Boolean)
  if (backend === undefined) return notes
  const ignored = `The module's ${backend.type} backend is ignored, because the deployment has its own state.`
  if (!isOfferUnused || !backend.hasSettings || existsSync(stateFile) || !hasChanges)
    return [warning(ignored), ...notes]
  const text = `${ignored} That state is empty. If these resources already exist, deploy again with --state FILE.`
  return [{ ...warning(text), needsApproval: true }, ...notes]
}

function warning(text: string): PlanNote {
  return { kind: 'warning', text }
}

function planFile({ scratch }: EngineContext): string {
  return join(scratch, 'plan')
}

function applyValuesFile({ scratch }: EngineContext): string {
  return join(scratch, 'apply-values.json')
}

function secretsIn({ resources = [] }: PulledState): readonly unknown[] {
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

function addressesIn({ resources = [] }: PulledState): readonly string[] {
  return resources.flatMap(({ module, mode, type, name, instances }) => {
    const address = [module, mode === 'data' && 'data', type, name].filter(Boolean).join('.')
    return instances.map(({ index_key: key }) =>
      key === undefined ? address : `${address}[${JSON.stringify(key)}]`,
    )
  })
}
