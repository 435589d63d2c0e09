import { join } from 'node:path'
import { parse } from 'yaml'
import { readIfThere } from '../engine-process.ts'
import { EngineFailure, type Workplace } from '../engine.ts'

/** What the engine needs of `Pulumi.yaml`. */
export interface Project {
  readonly name: string
  /** Programs in other languages have packages to install. */
  readonly isYaml: boolean
  /** The keys of its config with a `type` other than `string`, as `PROJECT:KEY`. */
  readonly typedKeys: readonly string[]
  /** The keys of its config with `secret: true`, as `PROJECT:KEY`. */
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
    const { name, runtime, config } = parsed(file, text)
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

/** The form's fields as config of the project. None reaches the config of a provider, such as `aws:region`. */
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
 * Pulumi's YAML guesses the type of a text, also where `string` is declared: `1.10` would be the number 1.1. A text in
 * the quotes of JSON it takes as it is.
 */
export function spelled({ isYaml, typedKeys }: Project, key: string, value: unknown): unknown {
  if (typeof value === 'number' || typeof value === 'boolean') return String(value)
  return typeof value === 'string' && isYaml && !typedKeys.includes(key) ? JSON.stringify(value) : value
}

function parsed(file: string, text: string): ProjectFile {
  try {
    return Object(parse(text, { logLevel: 'error' })) as ProjectFile
  } catch (thrown) {
    throw new EngineFailure([{ file, summary: (thrown as Error).message }])
  }
}
