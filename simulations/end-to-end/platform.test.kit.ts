import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ExecutionContext } from 'ava'
import { moduleOf, type ModuleOrName, worldOf } from '../../agent/engines/modules.test.kit.ts'
import { startCluster } from '../kit/cluster.test.kit.ts'
import type { DeploymentView } from '../../runtime/core/contract/deployment-views.ts'
import type { JobView } from '../../runtime/core/contract/views.ts'
import type { DeploymentState } from '../../runtime/core/contract/deployment-states.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'

export const DB = '/shop/orders-db'
const HANG_MS = 90_000

/** Starts a real central with the groups `runners` and `shop` and the offer `postgres`. Tests start the runners. */
export async function startPlatform(t: ExecutionContext, module: ModuleOrName) {
  const { engine, files } = moduleOf(module)
  t.timeout(10 * 60_000)
  const cluster = await startCluster(t)
  const world = worldOf(t)
  const central = await cluster.up()
  const callApi = async <Answer>(method: string, path: string, body?: object, key = cluster.key()) => {
    const sent = body && { body: JSON.stringify(body) }
    const headers = { 'x-api-key': key, ...(body && { 'content-type': 'application/json' }) }
    const response = await cluster.call(`/api/v1/${path}`, { method, headers, ...sent })
    return {
      status: response.status,
      ...(JSON.parse((await response.text()) || '{}') as Answer & { readonly detail?: string }),
    }
  }
  const apply = (kind: string, metadata: object, spec: object, key?: string, route = 'apply') =>
    callApi<JobView>('POST', route, { apiVersion: 'konorkestra/v1', kind, metadata, spec }, key)
  await apply('ConfigSet', { path: '/base' }, { entries: { region: 'eu' } })
  for (const name of ['runners', 'shop'])
    await apply('Group', { name }, { sets: ['/base'], policy: 'eventual' })
  const form = { properties: { world: { type: 'string' }, size: { enum: ['small', 'large'] }, note: {} } }
  const offer = { form, engines: [{ [engine]: 'db', runners: 'runners' }], files }
  await apply('Offer', { name: 'postgres' }, offer)
  const tokenOf = async (group: string) =>
    (await callApi<{ token: string }>('POST', `groups/${group}/tokens`, {})).token
  const deployment = () => callApi<DeploymentView>('GET', `deployments${DB}`)
  const until = <Found extends object>(
    what: string,
    read: () => Promise<Found>,
    holds: (found: Found) => boolean,
  ) => {
    let last: Found | undefined
    const poll = async () => holds((last = await read())) && last
    return pollUntil(what, poll, { timeoutMs: HANG_MS, onTimeout: () => JSON.stringify(last) })
  }
  const specOf = (chosen: object) => ({
    uses: 'postgres',
    with: { world: world.folder, ...chosen },
    for: ['shop'],
  })
  return {
    ...cluster,
    central,
    world,
    offer,
    ask: callApi,
    apply,
    tokenOf,
    deployment,
    until,
    /** Without `group`, the runner restarts from its stored state. */
    runner: async (name = 'r1', group?: string) =>
      cluster.runner(name, group && (await tokenOf(group)), engine),
    order: (chosen: object = {}, key?: string) => apply('Deployment', { path: DB }, specOf(chosen), key),
    diff: (chosen: object = {}) => apply('Deployment', { path: DB }, specOf(chosen), undefined, 'diff'),
    rolloutAction: (action: string, key?: string) =>
      callApi<JobView>('POST', `deployments${DB}/rollout/${action}`, {}, key),
    inState: (state: DeploymentState) => until(`it is ${state}`, deployment, found => found.state === state),
    ended: ({ id }: Pick<JobView, 'id'>) =>
      until(
        `job ${id} has ended`,
        () => callApi<JobView>('GET', `jobs/${id}`),
        job => job.finishedAt !== undefined,
      ),
    write: (name: string, text: string): void => writeFileSync(join(cluster.home, name), text),
  }
}

/** Returns the files under a folder that contain the text. */
export function filesWith(folder: string, text: string): readonly string[] {
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).map(name => join(folder, name))
  return files.filter(file => statSync(file).isFile() && readFileSync(file).includes(text))
}
