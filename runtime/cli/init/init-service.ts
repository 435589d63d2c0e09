import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Entries } from '../../../agent/run/entries-as-environment.ts'
import { parsePortSpec } from '../../../agent/run/port/port-spec.ts'
import { RemoteError, unlessMissing } from '../../client/remote-error.ts'
import { SOURCES_MEDIA_TYPE } from '../../core/contract/rest-terms.ts'
import type { DryRunView, JobView, NewToken } from '../../core/contract/views.ts'
import type { ManifestSource } from '../../core/manifest/manifest-document.ts'
import { isMergeable } from '../../core/planner/resolve-bundle.ts'
import { formatNames } from '../../lib/text/format-names.ts'
import { printWarnings } from '../cli-io.ts'
import type { Client } from '../client/client.ts'
import { groupRoute } from '../client/routes.ts'
import { isLocalToken } from '../local-token.ts'
import { shellWord } from '../../lib/text/shell-word.ts'
import { usageError } from '../arguments.ts'
import { printJobStatus } from '../follow-job.ts'
import { PORT_HINT } from '../port-hint.ts'
import { configRoute } from '../resources/config-sets.ts'
import type { Session } from '../session.ts'
import { checkDirectory, writeManifests } from './manifest-directory.ts'
import {
  entriesOf,
  fileArguments,
  type FileOptions,
  readServiceFiles,
  type ServiceFile,
} from './service-files.ts'
import { type Service, serviceManifests, serviceNamed } from './service-manifests.ts'

const APPLY_ROUTE = '/api/v1/apply'
const KEYS_NAMED_MAX = 20

export interface InitOptions extends FileOptions {
  readonly environments: string
  readonly dir: string
  readonly port?: string
  readonly dryRun?: boolean
}

/** What the printed `konor run` commands are made of. */
interface Launch {
  readonly files: readonly ServiceFile[]
  readonly port: string | undefined
}

/** Runs `konor init`. Every check comes before the first write. */
export async function initService(
  session: Session,
  name: string,
  paths: readonly string[],
  options: InitOptions,
): Promise<void> {
  const { io } = session
  const { dir, port } = options
  if (port !== undefined) checkPort(port)
  const service = serviceNamed(name, options.environments)
  const files = await readServiceFiles(paths, options, text => io.note(text))
  await checkDirectory(dir, serviceManifests(service, dir, { entries: {}, namespace: undefined }))
  const client = session.client()
  const owner = await unlessMissing(client.get(`/api/v1/namespaces/${encodeURIComponent(`/${name}`)}`))
  const manifests = serviceManifests(service, dir, {
    entries: await sealedEntries(client, service, files),
    namespace: owner === undefined ? undefined : `/${name}`,
    hasMaps: Object.values(entriesOf(files)).some(isMergeable),
  })
  const body = { type: SOURCES_MEDIA_TYPE, text: JSON.stringify({ sources: manifests }) }
  // The plan's digest makes the apply fail if someone takes one of the names after this check.
  const { plan } = await client
    .write<DryRunView>('POST', APPLY_ROUTE, { body, query: { dryRun: true } })
    .catch((thrown: unknown) => {
      throw withApprovalsHelp(thrown, name)
    })
  await refuseExisting(client, service)
  if (options.dryRun === true) return printManifests(session, manifests, files)
  const removeManifests = writeManifests(dir, manifests)
  const job = await client
    .write<JobView>('POST', APPLY_ROUTE, { body, query: { plan: plan.digest } })
    .catch((thrown: unknown) => {
      if (thrown instanceof RemoteError && thrown.problem.status < 500) removeManifests()
      else printRemainingSteps(session, service, { files, port }, [`konor apply -f ${shellWord(dir)}`])
      throw thrown
    })
  printWarnings(io, job)
  io.note(`wrote and applied ${manifests.map(({ file }) => file).join(', ')}`)
  printJobStatus(io, job)
  printFileNotes(session, files)
  const tokens = await createTokens(client, service).catch((thrown: unknown) => {
    printRemainingSteps(session, service, { files, port }, [])
    throw thrown
  })
  await printCommands(session, service, { files, port }, tokens, manifests)
}

/** The help of `konor run` does not fit this command. */
function checkPort(port: string): void {
  try {
    parsePortSpec(port)
  } catch (thrown) {
    throw thrown instanceof KonorError ? usageError(thrown.message, { help: 'Nothing was written.' }) : thrown
  }
}

/** Central's advice is to repeat an apply with `--request`, but there are no files yet. */
function withApprovalsHelp(thrown: unknown, name: string): unknown {
  if (!(thrown instanceof RemoteError) || thrown.problem.code !== 'KONOR_REQUEST_NEEDED') return thrown
  const message = `changes below /${name} need an approval, and konor init submits no change request`
  return new KonorError('KONOR_REQUEST_NEEDED', message, {
    help: 'Nothing was written. Ask an admin of the Namespace to require approvals only after konor init. Or write the manifests yourself, and run: konor apply -f DIR --request',
  })
}

async function sealedEntries(
  client: Client,
  { basePath: path }: Service,
  files: readonly ServiceFile[],
): Promise<Entries> {
  const entries = entriesOf(files)
  const keys = new Set(files.flatMap(({ secrets }) => secrets))
  if (keys.size === 0) return entries
  const secrets = Object.fromEntries(Object.entries(entries).filter(([key]) => keys.has(key)))
  const sealed = await client.post<{ entries: Entries }>('/api/v1/seal/values', { path, entries: secrets })
  return { ...entries, ...sealed.entries }
}

async function refuseExisting(client: Client, { basePath, environments }: Service): Promise<void> {
  const resources = [
    ...[basePath, ...environments.map(({ path }) => path)].map(path => ({
      title: `the ConfigSet ${path}`,
      route: configRoute(path),
    })),
    ...environments.map(({ group }) => ({ title: `the group ${group}`, route: groupRoute(group) })),
  ]
  for (const { title, route } of resources)
    if ((await unlessMissing(client.get(route))) !== undefined)
      throw usageError(`${title} already exists`, {
        help: 'Nothing was written. Choose another name. For another token of an existing group, run: konor token create GROUP --ephemeral',
      })
}

interface GroupToken extends NewToken {
  readonly group: string
}

async function createTokens(client: Client, { environments }: Service): Promise<readonly GroupToken[]> {
  const tokens: GroupToken[] = []
  for (const { group } of environments)
    tokens.push({
      group,
      ...(await client.post<NewToken>(`${groupRoute(group)}/tokens`, { ephemeral: true })),
    })
  return tokens
}

function runCommand({ name }: Service, { files, port }: Launch, token: string): string {
  const flags = fileArguments(files).map(({ flag, value }) => `${flag} ${shellWord(value)} `)
  if (port !== undefined) flags.unshift(`--port ${shellWord(port)} `)
  return `KONOR_TOKEN=${token} konor run --join ${flags.join('')}-- ./${name}`
}

function tokenCommands({ environments }: Service): readonly string[] {
  return environments.map(({ group }) => `konor token create ${group} --ephemeral`)
}

async function printManifests(
  session: Session,
  manifests: readonly ManifestSource[],
  files: readonly ServiceFile[],
): Promise<void> {
  await session.print({
    data: { dryRun: true, manifests },
    names: manifests.map(({ file }) => file),
    text: () => manifests.map(({ file, text }) => `# ${file}\n${text}`).join('---\n'),
  })
  printFileNotes(session, files)
  session.io.note('dry run: nothing was written or applied. Run the command again without --dry-run')
}

function printFileNotes({ io }: Session, files: readonly ServiceFile[]): void {
  const secrets = formatNames(
    files.flatMap(file => file.secrets),
    KEYS_NAMED_MAX,
  )
  if (files.length > 0)
    io.note(
      `${secrets === '' ? 'no value looks like a secret' : `sealed ${secrets}`}. Check the plain values before you commit them`,
    )
  for (const { path, form } of files)
    if (form !== 'variables')
      io.note(
        `konor run overwrites ${path} with the group's values${form === 'keys' ? ', without your comments' : ''}, and saves the original first. Nodes on one machine each need their own path in --file`,
      )
}

/** After a failure in the middle, `konor init` cannot run again, because its files exist. */
function printRemainingSteps(
  { io }: Session,
  service: Service,
  launch: Launch,
  first: readonly string[],
): void {
  const steps = [...first, ...tokenCommands(service), runCommand(service, launch, 'TOKEN')]
  io.note(`the manifests were written. To finish, run:\n${steps.map(step => `  ${step}`).join('\n')}`)
}

async function printCommands(
  session: Session,
  service: Service,
  launch: Launch,
  tokens: readonly GroupToken[],
  manifests: readonly ManifestSource[],
): Promise<void> {
  const { io } = session
  const groups = tokens.map(token => ({ ...token, command: runCommand(service, launch, token.token) }))
  const local = tokens.find(isLocalToken)
  if (local !== undefined)
    io.note(
      `warning: the tokens contain the address ${local.address}, so they work only on this machine, where central runs. For other machines and containers, restart central with --link 0.0.0.0:7601 --gossip 0.0.0.0:7602 --advertise HOST:7601, and create new tokens: ${tokenCommands(service).join('; ')}`,
    )
  io.note(
    `\nnext: start the service on each node. Replace ./${service.name} with its command. The tokens are secrets, and are not shown again`,
  )
  await session.print({
    data: { files: manifests.map(({ file }) => file), groups },
    names: groups.map(({ group }) => `group/${group}`),
    text: () =>
      groups
        .map(({ group, expiresAt, command }) => `# ${group}: the token expires at ${expiresAt}\n${command}\n`)
        .join(''),
  })
  if (launch.port === undefined) io.note(PORT_HINT)
  io.note('then send it requests, and run: konor doctor')
}
