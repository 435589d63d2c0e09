// `konor delete -f`: deletes the resources that manifests declare, one job at a time.
import { kindOf } from '../../actors/domain/address.ts'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { RemoteError } from '../client/remote-error.ts'
import type { WhoView } from '../core/contract/request-views.ts'
import type { GroupNodeView, GroupView, JobView } from '../core/contract/views.ts'
import { addressOfDocument } from '../core/manifest/manifest-document.ts'
import { parseFiles } from '../core/manifest/parse-manifests.ts'
import { KINDS } from '../kinds.ts'
import type { ProgramParts } from './cli-command.ts'
import { printWarnings } from './cli-io.ts'
import type { Client } from './client/client.ts'
import { groupRoute, jobRoute } from './client/routes.ts'
import { followJob } from './follow-job.ts'
import { readManifests } from './manifest-files.ts'
import { namesText } from './output/render-diff.ts'
import { configRoute } from './resources/config-sets.ts'
import { resourceTypeNamed } from './resources/resource-types.ts'
import type { Session } from './session.ts'

interface Resource {
  readonly kind: string
  readonly name: string
  /** Such as `group/shop` or `configset/shop/base`. */
  readonly address: string
  readonly route: string
}

/** A ConfigSet or a Namespace in a list. */
interface Governed {
  readonly path: string
  readonly roles?: Readonly<Record<string, readonly string[]>>
}

/** Other kinds come between the two lists. Namespaces and Teams grant the rights for the earlier steps. */
const FIRST = ['source', 'group', 'configset']
const LAST = ['namespace', 'team']

const OPEN_STATES = ['accepted', 'queued', 'running', 'paused']

/** A repeated command continues after a failure, because it skips what is gone. */
export async function deleteDeclared(
  session: Session,
  files: readonly string[],
  parts: ProgramParts,
  isDryRun: boolean,
): Promise<void> {
  const client = session.client()
  const existing: Resource[] = []
  for (const one of await declaredIn(files, parts)) if (await exists(client, one.route)) existing.push(one)
  await refuseUsed(client, existing)
  const jobs = await openJobs(client, existing)
  const resources: Resource[] = []
  for (const one of existing) {
    const why = await whyKept(client, one, resources)
    if (why === undefined) resources.push(one)
    else session.io.note(`keeping ${one.address}, which ${why}`)
  }
  const names = isDryRun ? resources.map(({ address }) => address) : []
  try {
    for (const { id } of isDryRun ? [] : jobs) {
      session.io.note(`cancelling job ${id}`)
      await client.post(`${jobRoute(id)}/cancel`, { mode: 'abort-and-observe' })
    }
    if (!isDryRun) await deleteAll(session, resources, ({ address }) => void names.push(address))
  } finally {
    const text = (): string => names.map(name => `${name} ${isDryRun ? 'would be ' : ''}deleted\n`).join('')
    await session.print({ data: { deleted: names, dryRun: isDryRun }, names, text })
  }
  if (names.length === 0) session.io.note('nothing to delete')
}

async function declaredIn(files: readonly string[], { resources }: ProgramParts): Promise<Resource[]> {
  const rank = ({ kind }: Resource): number =>
    FIRST.includes(kind) ? FIRST.indexOf(kind) - FIRST.length : LAST.indexOf(kind) + 1
  return parseFiles(await readManifests(files), KINDS, { deferChecks: true })
    .flat()
    .map(({ document }): Resource => {
      const address = addressOfDocument(document)
      const kind = kindOf(address)
      const name = 'path' in document ? document.path : document.name
      return { kind, name, address, route: resourceTypeNamed(kind, resources).route(name) }
    })
    .toSorted((one, other) => rank(one) - rank(other) || other.name.length - one.name.length)
}

async function exists(client: Client, route: string): Promise<boolean> {
  try {
    await client.get(route)
    return true
  } catch (error) {
    if (error instanceof RemoteError && error.problem.status === 404) return false
    throw error
  }
}

/** Refuses before the first deletion, so that a service in use is not left half deleted. */
async function refuseUsed(client: Client, resources: readonly Resource[]): Promise<void> {
  const named = (kind: string): string[] => resources.flatMap(one => (one.kind === kind ? one.name : []))
  const [deployment] = named('deployment')
  if (deployment !== undefined)
    throw refusal(
      `deleting the deployment ${deployment} destroys infrastructure`,
      `Run konor delete deployment ${deployment} first, and review its plan.`,
    )
  const [groups, paths, policies] = [named('group'), named('configset'), named('policy')]
  for (const { name, sets, overrides = [], after, policy } of await client.list<GroupView>(
    '/api/v1/groups',
  )) {
    if (groups.includes(name)) continue
    const used =
      [...sets, ...overrides.map(({ set }) => set)].find(path => paths.includes(path)) ??
      after?.groups.find(one => groups.includes(one)) ??
      policies.find(one => one === policy)
    if (used !== undefined)
      throw refusal(
        `the group ${name} uses ${used}, and the files do not declare that group`,
        'Change that group, or pass only the files of the resources to delete.',
      )
  }
  for (const group of groups) {
    const nodes = (await client.list<GroupNodeView>(`${groupRoute(group)}/nodes`)).filter(runsProcess)
    if (nodes.length > 0)
      throw refusal(
        `processes of the group ${group} run on ${namesText(nodes.map(({ node }) => node))}`,
        'Stop them first.',
      )
  }
}

/** A deletion would wait for these jobs, and they for the stopped processes. The newest comes first. */
async function openJobs(client: Client, resources: readonly Resource[]): Promise<readonly JobView[]> {
  const groups = resources.flatMap(({ kind, name }) => (kind === 'group' ? name : []))
  const lists = await Promise.all(OPEN_STATES.map(state => client.list<JobView>('/api/v1/jobs', { state })))
  const pending = (job: JobView): string[] =>
    job.groups.flatMap(({ group, outcome }) => (outcome === 'pending' ? group : []))
  const jobs = lists
    .flat()
    .filter(job => pending(job).some(group => groups.includes(group)))
    .toSorted((one, other) => other.id.localeCompare(one.id))
  const shared = jobs.find(job => pending(job).some(group => !groups.includes(group)))
  if (shared === undefined) return jobs
  throw refusal(
    `job ${shared.id} is unfinished, and also changes other groups`,
    `Wait for it, or run konor job cancel ${shared.id} --abort.`,
  )
}

function refusal(message: string, help: string): KonorError {
  return new KonorError('KONOR_ENGINE_IN_USE', message, { help: `Nothing was deleted. ${help}` })
}

function runsProcess({ liveness, programs, processes }: GroupNodeView): boolean {
  const isUp = programs === 'running' || processes.some(({ state }) => state !== 'gone')
  return isUp && (liveness === 'alive' || liveness === 'suspect')
}

/** Returns why a Namespace or Team stays, if it holds the roles or approvals of something else. */
async function whyKept(
  client: Client,
  { kind, name }: Resource,
  deleted: readonly Resource[],
): Promise<string | undefined> {
  if (!LAST.includes(kind)) return undefined
  if ((await client.get<WhoView>('/api/v1/whoami')).elsewhere !== 'admin') return 'only an operator deletes'
  const remaining = (prefix: string, list: readonly Governed[]): string[] =>
    list.map(({ path }) => path).filter(path => !deleted.some(one => one.address === prefix + path))
  if (kind === 'namespace') {
    const paths = remaining('configset', await client.list<Governed>(configRoute(name), { recursive: true }))
    return paths.length === 0 ? undefined : `also governs ${namesText(paths)}`
  }
  const all = await client.list<Governed>('/api/v1/namespaces')
  const paths = remaining(
    'namespace',
    all.filter(({ roles = {} }) => Object.values(roles).flat().includes(name)),
  )
  return paths.length === 0 ? undefined : `has a role at ${namesText(paths)}`
}

/** A resource that a later one refers to, such as the Schema of a Namespace, gets another attempt. */
async function deleteAll(
  session: Session,
  resources: readonly Resource[],
  onDeleted: (one: Resource) => void,
): Promise<void> {
  const client = session.client()
  const silent = { ...session, print: () => Promise.resolve() }
  const inUse = new Map<Resource, RemoteError>()
  for (const resource of resources)
    try {
      // A group may still have nodes on which no process runs.
      const query = { force: resource.kind === 'group' || undefined }
      const job = await client.write<JobView>('DELETE', resource.route, { query })
      printWarnings(session.io, job)
      await followJob(silent, client, job)
      onDeleted(resource)
    } catch (error) {
      const isInUse = error instanceof RemoteError && error.problem.code === 'KONOR_ENGINE_IN_USE'
      if (!isInUse || FIRST.includes(resource.kind)) throw error
      inUse.set(resource, error)
    }
  if (inUse.size < resources.length) return deleteAll(session, [...inUse.keys()], onDeleted)
  for (const [{ address }, { message }] of inUse) session.io.note(`keeping ${address}: ${message}`)
}
