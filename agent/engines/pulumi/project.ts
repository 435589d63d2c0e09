import { join } from 'node:path'
import { parse } from 'yaml'
import { readIfThere } from '../engine-process.ts'
import { EngineFailure, type Workplace } from '../engine.ts'

/** What the engine needs of `Pulumi.yaml`. */
export interface Project {
  readonly name: string
  /** Its language has packages to install. */
  readonly hasPackages: boolean
  /** The keys of its config with `secret: true`, as `PROJECT:KEY`. */
  readonly secretKeys: readonly string[]
}

interface ProjectFile {
  readonly name?: unknown
  readonly runtime?: string | { readonly name?: string }
  readonly config?: Readonly<Record<string, { readonly secret?: boolean } | null>>
}

export async function projectIn(module: string): Promise<Project> {
  for (const file of ['Pulumi.yaml', 'Pulumi.yml']) {
    const text = (await readIfThere(join(module, file)))?.toString()
    if (text === undefined) continue
    const { name, runtime, config } = parsed(file, text)
    if (typeof name !== 'string' || !/^\w[\w.-]*$/.test(name))
      throw new EngineFailure([{ file, summary: 'expected a name of letters, digits, and _ . -' }])
    const secretKeys = Object.entries(config ?? {})
      .filter(([, declared]) => declared?.secret === true)
      .map(([key]) => (key.includes(':') ? key : `${name}:${key}`))
    return {
      name,
      secretKeys,
      hasPackages: (typeof runtime === 'string' ? runtime : runtime?.name) !== 'yaml',
    }
  }
  throw new EngineFailure([{ summary: 'the folder of the offer lacks Pulumi.yaml' }])
}

/** The form's fields as config of the project. None reaches the config of a provider, such as `aws:region`. */
export function configOf(
  { name }: Project,
  { path, values }: Workplace,
): readonly (readonly [string, unknown])[] {
  return Object.entries({ ...values, konor_path: path }).flatMap(([field, value]: [string, unknown]) => {
    if (field.includes(':'))
      throw new EngineFailure([{ summary: `the field ${field} cannot be config of Pulumi: it has a colon` }])
    if (value === null) return []
    return [
      [
        `${name}:${field}`,
        typeof value === 'number' || typeof value === 'boolean' ? String(value) : value,
      ] as const,
    ]
  })
}

function parsed(file: string, text: string): ProjectFile {
  try {
    return Object(parse(text, { logLevel: 'error' })) as ProjectFile
  } catch (thrown) {
    throw new EngineFailure([{ file, summary: (thrown as Error).message }])
  }
}
