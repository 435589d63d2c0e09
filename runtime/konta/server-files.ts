// Supplies the files that Compose reads and Git does not have, such as an `env_file`, from the server's shared folder.

import { existsSync } from 'node:fs'
import { lstat, mkdir, readdir, readFile, readlink, realpath, rm, stat, symlink } from 'node:fs/promises'
import { dirname, join, relative } from 'node:path'
import { accountHome } from '../lib/ports/node/run-command.ts'
import { composeFilesOf } from './compose-call.ts'
import { type ComposeFiles, findReferencedPaths } from './compose-paths.ts'
import { variablesIn } from './env-file.ts'
import { isWithin, markOf } from './folder-files.ts'

/** The size and modification time of each file, by its path. A relative one starts at the application's folder. */
export type ServerFiles = Readonly<Record<string, string>>

/** Finds the files in `shared` that the application in `folder` refers to and lacks. */
export async function findServerFiles(folder: string, shared: string): Promise<ServerFiles> {
  if (!existsSync(shared) || !existsSync(folder)) return {}
  const found: Record<string, string> = {}
  for (const { path, use } of await findReferencedPaths(await composeFilesIn(folder))) {
    const name = relative(folder, path)
    if (use !== 'read' || name === '.env' || !isWithin(folder, path)) continue
    const stats = await stat(join(shared, name)).catch(() => undefined)
    if (stats?.isFile() !== true) continue
    if ((await isLinked(folder, shared, name)) || (await isVacant(folder, path))) found[name] = markOf(stats)
  }
  return found
}

/** Finds each `env_file` that has an absolute path and exists. */
export async function findHostEnvFiles(folder: string): Promise<ServerFiles> {
  if (!existsSync(folder)) return {}
  const [compose, home] = [await composeFilesIn(folder), accountHome()]
  const paths = new Set<string>()
  await findReferencedPaths({
    ...compose,
    variables: new Map([...compose.variables, ['HOME', home]]),
    onEnvFile: path => void paths.add(path.replace(/^~(?=\/)/, () => home)),
  })
  const found: Record<string, string> = {}
  for (const path of paths) {
    const stats = path.startsWith('/') ? await stat(path).catch(() => undefined) : undefined
    if (stats?.isFile() === true) found[path] = markOf(stats)
  }
  return found
}

async function composeFilesIn(folder: string): Promise<ComposeFiles> {
  const read = (path: string) => readFile(path, 'utf8').catch(() => '')
  const variables = variablesIn(await read(join(folder, '.env')))
  return { folder, files: composeFilesOf(await readdir(folder), variables), variables, read }
}

/** Creates a symlink for each of `files`, and removes those that only `before` has. */
export async function linkServerFiles(
  folder: string,
  shared: string,
  files: ServerFiles,
  before: ServerFiles,
): Promise<void> {
  for (const name of Object.keys({ ...before, ...files })) {
    const path = join(folder, name)
    const isPresent = await isLinked(folder, shared, name)
    if (isPresent && files[name] === undefined) await rm(path)
    if (isPresent || files[name] === undefined) continue
    await mkdir(dirname(path), { recursive: true })
    await symlink(join(shared, name), path)
  }
}

/** Names the files that a renamed application would lose, because they are in the shared folder of its old name. */
export async function strandedFilesProblem(
  folder: string,
  shared: string,
  earlier: string,
): Promise<string | undefined> {
  const env = variablesIn(await readFile(join(earlier, '.env'), 'utf8').catch(() => ''))
  const names = [...(env.size > 0 ? ['.env'] : []), ...Object.keys(await findServerFiles(folder, earlier))]
  const lost = names.filter(name => !existsSync(join(shared, name)))
  if (lost.length === 0) return undefined
  return `it would start without ${lost.join(', ')} from ${earlier}: copy each file to ${shared}, or create an empty one there`
}

export function missingFileProblem(folder: string, shared: string, file: string): string {
  if (!isWithin(folder, file)) return `${file} does not exist`
  const name = relative(folder, file)
  return `./${name} is not in Git: commit it, or create ${join(shared, name)}`
}

async function isLinked(folder: string, shared: string, name: string): Promise<boolean> {
  return (await readlink(join(folder, name)).catch(() => undefined)) === join(shared, name)
}

/** Whether a path is missing, and no symlink leads it out of the folder. */
async function isVacant(folder: string, path: string): Promise<boolean> {
  let parent = path
  while ((await lstat(parent).catch(() => undefined)) === undefined) parent = dirname(parent)
  return parent !== path && isWithin(await realpath(folder), await realpath(parent).catch(() => ''))
}
