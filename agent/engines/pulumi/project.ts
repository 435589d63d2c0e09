import { join } from 'node:path'
import { parse } from 'yaml'
import { readIfThere } from '../engine-process.ts'
import { EngineFailure, type Workplace } from '../engine.ts'

/** The parts of `Pulumi.yaml` that the engine needs. */
export interface Project {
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

export async function projectIn(module: string): Promise<Project> {
  for (const file of ['Pulumi.yaml', 'Pulumi.yml']) {
    const text = (await readIfThere(join(module, file)))?.toString()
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
export function configOf(
  { name }: Project,
  { path, values }: Workplace,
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
export function encodeConfigValue({ isYaml, typedKeys }: Project, key: string, value: unknown): unknown {
  if (typeof value === 'number' || typeof value === 'boolean') return String(value)
  return typeof value === 'string' && isYaml && !typedKeys.includes(key) ? JSON.stringify(value) : value
}

function parseProjectFile(file: string, text: string): ProjectFile {
  try {
    return Object(parse(text, { logLevel: 'error' })) as ProjectFile
  } catch (thrown) {
    throw new EngineFailure([{ file, summary: (thrown as Error).message }])
  }
}
