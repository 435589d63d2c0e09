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
import { type ImportOptions, importFiles, type ServiceValues } from './import-files.ts'
import { type Service, serviceManifests, serviceNamed } from './service-manifests.ts'
import { namespaceUse } from './service-namespace.ts'

const APPLY_ROUTE = '/api/v1/apply'
const KEYS_NAMED_MAX = 20

export interface InitOptions extends ImportOptions {
  readonly environments: string
  readonly dir: string
  readonly port?: string
  readonly dryRun?: boolean
}

/** What the printed `konor run` commands are made of. */
interface Launch {
  readonly values: ServiceValues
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
  const values = await importFiles(service, paths, options, text => io.note(text))
  await checkDirectory(dir, serviceManifests(service, dir, { sets: new Map(), namespace: 'none' }))
  const client = session.client()
  const namespace = await namespaceUse(client, name)
  const manifests = serviceManifests(service, dir, {
    sets: await sealedSets(client, values),
    namespace,
    hasMaps: [...values.sets.values()].some(entries => Object.values(entries).some(isMergeable)),
  })
  const body = { type: SOURCES_MEDIA_TYPE, text: JSON.stringify({ sources: manifests }) }
  // The plan's digest makes the apply fail if someone takes one of the names after this check.
  const { plan } = await client
    .write<DryRunView>('POST', APPLY_ROUTE, { body, query: { dryRun: true } })
    .catch((thrown: unknown) => {
      throw withApprovalsHelp(thrown, name)
    })
  await refuseExisting(client, service)
  if (options.dryRun === true) return printManifests(session, manifests, values)
  const removeManifests = writeManifests(dir, manifests)
  const job = await client
    .write<JobView>('POST', APPLY_ROUTE, { body, query: { plan: plan.digest } })
    .catch((thrown: unknown) => {
      if (thrown instanceof RemoteError && thrown.problem.status < 500) removeManifests()
      else printRemainingSteps(session, service, { values, port }, [`konor apply -f ${shellWord(dir)}`])
      throw thrown
    })
  printWarnings(io, job)
  io.note(`wrote and applied ${manifests.map(({ file }) => file).join(', ')}`)
  printJobStatus(io, job)
  printFileNotes(session, values)
  if (namespace === 'new' || namespace === 'new-with-team')
    io.note(`to give a colleague this service alone, run: konor key create NAME --team ${name}`)
  const tokens = await createTokens(client, service).catch((thrown: unknown) => {
    printRemainingSteps(session, service, { values, port }, [])
    throw thrown
  })
  await printCommands(session, service, { values, port }, tokens, manifests)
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

/** A sealed value is bound to the path of its ConfigSet. */
async function sealedSets(client: Client, { sets, secrets }: ServiceValues): Promise<Map<string, Entries>> {
  const sealed = new Map(sets)
  for (const [path, entries] of sets) {
    const own = Object.entries(entries).filter(([key]) => secrets.includes(key))
    if (own.length === 0) continue
    const body = { path, entries: Object.fromEntries(own) }
    const answer = await client.post<{ entries: Entries }>('/api/v1/seal/values', body)
    sealed.set(path, { ...entries, ...answer.entries })
  }
  return sealed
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

function runCommand({ name }: Service, { values, port }: Launch, group: string, token: string): string {
  const flags = [
    ...(port === undefined ? [] : [`--port ${shellWord(port)}`]),
    ...(values.flags.get(group) ?? []),
  ]
  return [`KONOR_TOKEN=${token} konor run --join`, ...flags, `-- ./${name}`].join(' ')
}

function tokenCommands({ environments }: Service): readonly string[] {
  return environments.map(({ group }) => `konor token create ${group} --ephemeral`)
}

async function printManifests(
  session: Session,
  manifests: readonly ManifestSource[],
  values: ServiceValues,
): Promise<void> {
  await session.print({
    data: { dryRun: true, manifests },
    names: manifests.map(({ file }) => file),
    text: () => manifests.map(({ file, text }) => `# ${file}\n${text}`).join('---\n'),
  })
  printFileNotes(session, values)
  session.io.note('dry run: nothing was written or applied. Run the command again without --dry-run')
}

function printFileNotes({ io }: Session, { sets, secrets, writtenPaths }: ServiceValues): void {
  const sealed =
    secrets.length === 0 ? 'no value looks like a secret' : `sealed ${formatNames(secrets, KEYS_NAMED_MAX)}`
  if ([...sets.values()].some(entries => Object.keys(entries).length > 0))
    io.note(`${sealed}. Check the plain values before you commit them`)
  for (const path of writtenPaths)
    io.note(
      `konor run overwrites ${path} with the group's values, and saves the original first. Nodes on one machine each need their own path`,
    )
}

/** After a failure in the middle, `konor init` cannot run again, because its files exist. */
function printRemainingSteps(
  { io }: Session,
  service: Service,
  launch: Launch,
  first: readonly string[],
): void {
  const commands = new Set(
    service.environments.map(({ group }) => runCommand(service, launch, group, 'TOKEN')),
  )
  const steps = [...first, ...tokenCommands(service), ...commands]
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
  const groups = tokens.map(token => ({
    ...token,
    command: runCommand(service, launch, token.group, token.token),
  }))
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
