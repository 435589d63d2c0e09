import { existsSync } from 'node:fs'
import { readdir, readFile } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import process from 'node:process'
import { type Variables, variablesIn } from './env-file.ts'
import { accountHome, type CommandOptions } from '../lib/ports/node/run-command.ts'

/** Both in the order in which Compose looks for them. */
const COMPOSE_FILES = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml']
const OVERRIDE_FILES = ['compose', 'docker-compose'].flatMap(name => [
  `${name}.override.yml`,
  `${name}.override.yaml`,
])
/** The variables that say how Docker and registries are reached. Compose always gets them. */
const TO_REACH_DOCKER = [
  /^DOCKER_(HOST|CONTEXT|CONFIG|CERT_PATH|TLS|TLS_VERIFY|API_VERSION|BUILDKIT|AUTH_CONFIG)$/,
  /^(PATH|BUILDX_BUILDER|BUILDX_CONFIG|SSH_AUTH_SOCK|XDG_RUNTIME_DIR|DBUS_SESSION_BUS_ADDRESS)$/,
  /^(SSL_CERT_(FILE|DIR)|(HTTPS?|NO)_PROXY|(https?|no)_proxy)$/,
]

/** Variables that steer Compose or a build without a file that names them. */
const STEERS_COMPOSE = /^(COMPOSE_|BUILDX_|BUILDKIT_|DOCKER_DEFAULT_PLATFORM$|SOURCE_DATE_EPOCH$)/

export interface ComposeCall {
  /** Of `docker`, up to the verb of Compose. */
  readonly args: readonly string[]
  readonly options: Required<Pick<CommandOptions, 'cwd' | 'env'>>
}

/** The files that `docker compose` reads in a folder with these names and this `.env`; none: it is no application. */
export function composeFilesOf(names: readonly string[], variables: Variables): readonly string[] {
  const named = variables.get('COMPOSE_FILE') ?? ''
  // What SOPS has encrypted can be read only in the release.
  if (named !== '' && !named.startsWith('ENC['))
    return named.split(variables.get('COMPOSE_PATH_SEPARATOR') || ':').filter(name => name !== '')
  const [file, override] = [COMPOSE_FILES, OVERRIDE_FILES].map(all => all.find(name => names.includes(name)))
  return file === undefined ? [] : [file, ...(override === undefined ? [] : [override])]
}

/**
 * How Compose is called for the application in `folder`, the same whichever user runs konta; undefined where it has no
 * compose file. The files are named, because konta adds one, and Compose looks for none by itself then.
 */
export async function composeCallOf(app: string, folder: string): Promise<ComposeCall | undefined> {
  const own = join(folder, '.env')
  const variables = variablesIn(existsSync(own) ? await readFile(own, 'utf8') : '')
  const files = composeFilesOf(await readdir(folder), variables).map(name => resolve(folder, name))
  if (files[0] === undefined) return undefined
  const project = dirname(files[0])
  const envFiles = project === folder ? [] : [join(project, '.env'), own].filter(existsSync)
  const named = ['compose', '--project-name', app, '--project-directory', project]
  return {
    args: [
      ...named,
      ...envFiles.flatMap(file => ['--env-file', file]),
      ...files.flatMap(file => ['-f', file]),
    ],
    options: { cwd: folder, env: { ...homeVariables(), PWD: folder } },
  }
}

/** How Compose is called where it is to read no file, wherever konta was started. */
export function withoutFiles(): CommandOptions {
  return { cwd: '/', inherits: reachingDockerOr(otherVariables()), env: homeVariables() }
}

/** The rest of konta's variables. Credential helpers and wrappers of `docker` may need any of them. */
export function otherVariables(): readonly string[] {
  return Object.keys(process.env).filter(name => !reachesDocker(name) && !STEERS_COMPOSE.test(name))
}

export function reachingDockerOr(names: readonly string[]): (name: string) => boolean {
  return name => reachesDocker(name) || names.includes(name)
}

/**
 * As many of `names` as go together while `holds`, found by halves: one question where all of them do. The answer
 * is always a list that `holds` was asked about as a whole, or empty.
 */
export async function mostOf(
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

function reachesDocker(name: string): boolean {
  return TO_REACH_DOCKER.some(names => names.test(name))
}

/** `~` is the home of the account. Docker's own settings stay where every other `docker` of this konta finds them. */
function homeVariables(): Readonly<Record<string, string>> {
  const settings = process.env['DOCKER_CONFIG'] ?? join(process.env['HOME'] ?? accountHome(), '.docker')
  return { HOME: accountHome(), DOCKER_CONFIG: settings }
}
