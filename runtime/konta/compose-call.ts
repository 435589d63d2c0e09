import { existsSync } from 'node:fs'
import { readdir, readFile } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import process from 'node:process'
import { type Variables, variablesIn } from './env-file.ts'
import { accountHome, type CommandOptions } from '../lib/ports/node/run-command.ts'

/** Both lists are in Compose's search order. */
const COMPOSE_FILES = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml']
const OVERRIDE_FILES = ['compose', 'docker-compose'].flatMap(name => [
  `${name}.override.yml`,
  `${name}.override.yaml`,
])
/** The variables for connecting to Docker and registries. Compose always gets them. */
const DOCKER_CONNECTION_VARIABLES = [
  /^DOCKER_(HOST|CONTEXT|CONFIG|CERT_PATH|TLS|TLS_VERIFY|API_VERSION|BUILDKIT|AUTH_CONFIG)$/,
  /^(PATH|BUILDX_BUILDER|BUILDX_CONFIG|SSH_AUTH_SOCK|XDG_RUNTIME_DIR|DBUS_SESSION_BUS_ADDRESS)$/,
  /^(SSL_CERT_(FILE|DIR)|(HTTPS?|NO)_PROXY|(https?|no)_proxy)$/,
]

/** Variables that affect Compose or a build even if no file references them. */
const AFFECTS_COMPOSE = /^(COMPOSE_|BUILDX_|BUILDKIT_|DOCKER_DEFAULT_PLATFORM$|SOURCE_DATE_EPOCH$)/

export interface ComposeCall {
  /** The arguments of `docker`, up to the Compose subcommand. */
  readonly args: readonly string[]
  /** The Compose files that `args` names. */
  readonly files: readonly string[]
  /** The project name that Compose derives from the folder if the files declare none. */
  readonly defaultName: string
  readonly options: Required<Pick<CommandOptions, 'cwd' | 'env'>>
}

/**
 * Returns the files that `docker compose` reads in a folder with these names and this `.env`. An empty list means that
 * the folder is not an application.
 */
export function composeFilesOf(names: readonly string[], variables: Variables): readonly string[] {
  const named = variables.get('COMPOSE_FILE') ?? ''
  // A SOPS-encrypted value is readable only in the release.
  if (named !== '' && !named.startsWith('ENC['))
    return named.split(variables.get('COMPOSE_PATH_SEPARATOR') || ':').filter(name => name !== '')
  const [file, override] = [COMPOSE_FILES, OVERRIDE_FILES].map(all => all.find(name => names.includes(name)))
  return file === undefined ? [] : [file, ...(override === undefined ? [] : [override])]
}

/**
 * Returns the Compose invocation for the application in `folder`, which is the same for every user that runs konta.
 * Returns undefined without a Compose file. The files are listed explicitly, because konta adds one, which disables
 * Compose's own search.
 */
export async function composeCallOf(folder: string): Promise<ComposeCall | undefined> {
  const own = join(folder, '.env')
  const variables = variablesIn(existsSync(own) ? await readFile(own, 'utf8') : '')
  const files = composeFilesOf(await readdir(folder), variables).map(name => resolve(folder, name))
  if (files[0] === undefined) return undefined
  const project = dirname(files[0])
  const envFiles = project === folder ? [] : [join(project, '.env'), own].filter(existsSync)
  const named = ['compose', '--project-directory', project]
  return {
    args: [
      ...named,
      ...envFiles.flatMap(file => ['--env-file', file]),
      ...files.flatMap(file => ['-f', file]),
    ],
    files,
    defaultName: basename(project)
      .toLowerCase()
      .replaceAll(/^[^a-z0-9]+|[^\w-]/g, ''),
    options: { cwd: folder, env: { ...homeVariables(), PWD: folder } },
  }
}

/** Returns options under which Compose reads no file, regardless of konta's working directory. */
export function withoutFiles(): CommandOptions {
  return { cwd: '/', inherits: dockerVariablesOr(otherVariables()), env: homeVariables() }
}

/** Returns konta's remaining variables. Credential helpers and `docker` wrappers may need any of them. */
export function otherVariables(): readonly string[] {
  return Object.keys(process.env).filter(name => !isDockerVariable(name) && !AFFECTS_COMPOSE.test(name))
}

export function dockerVariablesOr(names: readonly string[]): (name: string) => boolean {
  return name => isDockerVariable(name) || names.includes(name)
}

/**
 * Bisects to find as many of `names` as satisfy `holds` together. One call suffices if all of them do. The result is
 * either empty or a list that `holds` accepted as a whole.
 */
export async function largestAcceptedSubset(
  names: readonly string[],
  holds: (some: readonly string[]) => Promise<boolean>,
): Promise<readonly string[]> {
  const add = async (taken: readonly string[], more: readonly string[]): Promise<readonly string[]> => {
    if (more.length === 0 || (await holds([...taken, ...more]))) return [...taken, ...more]
    if (more.length === 1) return taken
    const half = Math.ceil(more.length / 2)
    return add(await add(taken, more.slice(0, half)), more.slice(half))
  }
  return add([], names)
}

function isDockerVariable(name: string): boolean {
  return DOCKER_CONNECTION_VARIABLES.some(names => names.test(name))
}

/** Sets `~` to the account's home. Docker's configuration stays where konta's other `docker` calls find it. */
function homeVariables(): Readonly<Record<string, string>> {
  const settings = process.env['DOCKER_CONFIG'] ?? join(process.env['HOME'] ?? accountHome(), '.docker')
  return { HOME: accountHome(), DOCKER_CONFIG: settings }
}
