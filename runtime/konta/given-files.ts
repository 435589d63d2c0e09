import { createHmac } from 'node:crypto'
import { readFile, stat } from 'node:fs/promises'
import { relative } from 'node:path'
import type { ComposeModel, GivenFile } from './compose-model.ts'

export interface GivenOptions {
  /** Of the release. */
  readonly folder: string
  /** Of the variables that `variablesOf` names. */
  readonly values: Readonly<Record<string, string>>
  /** The digests stand in labels: without it the same password would have the same one everywhere. */
  readonly salt: string
}

/** Variables from which configs and secrets take their content. */
export function variablesOf({ configs = {}, secrets = {} }: ComposeModel): readonly string[] {
  return [...Object.values(configs), ...Object.values(secrets)].flatMap(
    ({ environment }) => environment ?? [],
  )
}

/**
 * For each service that has configs or secrets, a digest of what is in them. Compose compares their names alone, and
 * would leave a container with the old content.
 */
export async function givenDigests(
  model: ComposeModel,
  { folder, values, salt }: GivenOptions,
): Promise<Readonly<Record<string, string>>> {
  const contentOf = async ({ content, environment, file }: GivenFile = {}) => {
    if (file === undefined) return environment === undefined ? content : values[environment]
    // By what is in it, so that a database is not made anew for each release.
    const text = await readFile(file, 'base64').catch(() => markOf(file))
    return [relative(folder, file), text]
  }
  const digests: Record<string, string> = {}
  for (const [name, { configs = [], secrets = [] }] of Object.entries(model.services ?? {})) {
    const given = [
      ...configs.map(({ source }) => model.configs?.[source]),
      ...secrets.map(({ source }) => model.secrets?.[source]),
    ]
    if (given.length === 0) continue
    const contents = JSON.stringify(await Promise.all(given.map(contentOf)))
    digests[name] = createHmac('sha256', salt).update(contents).digest('hex').slice(0, 16)
  }
  return digests
}

/** Docker can mount what konta may not read: such a file goes by its size and time, a folder by its path. */
async function markOf(file: string): Promise<string> {
  const stats = await stat(file).catch(() => undefined)
  return stats?.isFile() === true ? `${stats.size} ${stats.mtimeMs}` : file
}
