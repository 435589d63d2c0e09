import { existsSync } from 'node:fs'
import { readdir, readFile } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import process from 'node:process'
import { type Variables, variablesIn } from './env-file.ts'
import { accountHome, type CommandOptions } from './run-command.ts'

/** Both in the order in which Compose looks for them. */
const COMPOSE_FILES = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml']
const OVERRIDE_FILES = ['compose', 'docker-compose'].flatMap(name => [
  `${name}.override.yml`,
  `${name}.override.yaml`,
])
/** The variables that say how Docker and registries are reached. Compose would fill any other into an application. */
const TO_REACH_DOCKER = [
  /^DOCKER_(HOST|CONTEXT|CONFIG|CERT_PATH|TLS|TLS_VERIFY|API_VERSION|BUILDKIT|AUTH_CONFIG)$/,
  /^(PATH|BUILDX_BUILDER|BUILDX_CONFIG|SSH_AUTH_SOCK|XDG_RUNTIME_DIR|DBUS_SESSION_BUS_ADDRESS)$/,
  /^(SSL_CERT_(FILE|DIR)|(HTTPS?|NO)_PROXY|(https?|no)_proxy)$/,
]

export interface ComposeCall {
  /** Of `docker`, up to the verb of Compose. */
  readonly args: readonly string[]
  readonly options: Required<Pick<CommandOptions, 'cwd' | 'env' | 'inherits'>>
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
 * How Compose is called for the application in `folder`, the same whoever runs konta; undefined where it has no compose
 * file. The files are named, because konta adds one, and Compose looks for none by itself then.
 */
export async function composeCallOf(app: string, folder: string): Promise<ComposeCall | undefined> {
  const own = join(folder, '.env')
  const variables = variablesIn(await readFile(own, 'utf8').catch(() => ''))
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
    options: { cwd: folder, inherits: reachesDocker, env: { ...homeVariables(), PWD: folder } },
  }
}

/** How Compose is called where it is to read no file, wherever konta was started. */
export function withoutFiles(): ComposeCall['options'] {
  return { cwd: '/', inherits: reachesDocker, env: homeVariables() }
}

function reachesDocker(name: string): boolean {
  return TO_REACH_DOCKER.some(names => names.test(name))
}

/** `~` is the home of the account. Docker's own settings stay where every other `docker` of this konta finds them. */
function homeVariables(): Readonly<Record<string, string>> {
  const settings = process.env['DOCKER_CONFIG'] ?? join(process.env['HOME'] ?? accountHome(), '.docker')
  return { HOME: accountHome(), DOCKER_CONFIG: settings }
}
