import process from 'node:process'
import { isKonorError } from '../../../actors/domain/errors/konor-error.ts'
import { type KubeApi, podTransport } from '../../../agent/kube-sync/kube-api.ts'
import { isRetryable } from '../../client/retry-rules.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { visibleText } from '../../lib/text/printable-text.ts'
import type { WhoView } from '../../core/contract/request-views.ts'
import type { Client } from '../client/client.ts'
import { groupRoute } from '../client/routes.ts'
import { readManifests } from '../manifest-files.ts'
import { ExitWith, reportError } from '../run-program.ts'
import { confirmedUrl } from '../endpoint.ts'
import type { Session } from '../session.ts'
import { sleep } from '../sleep.ts'
import { applyManifests, missingFollowedSets } from './apply-manifests.ts'
import { checkBindings, checkFollowedGroups, grantFollowedPaths } from './sync-access.ts'
import { apiKeyFor, joinTokenFor } from './credentials.ts'
import { missingGroups } from './followed-groups.ts'
import { unlessRefused } from './refusals.ts'
import { keepSecret, type SetupPorts } from './keep-secret.ts'
import { readRootKey } from './read-root-key.ts'
import { invalidSetup, type SetupPlan } from './setup-plan.ts'

/** Less than Helm's default timeout, so that Helm can still print the cause. */
const RETRY_MS_MAX = 4 * 60_000
const RETRY_PAUSE_MS = 2_000

interface Failure {
  readonly step: string
  readonly error: unknown
}

/** Runs all steps, and repeats them while one fails temporarily. Without `files`, it only keeps the Secrets. */
export async function runSetup(
  session: Session,
  api: KubeApi,
  plan: SetupPlan,
  files: readonly string[] | undefined,
): Promise<void> {
  const endMs = nodeClock.monotonicMs() + (session.timeoutMs ?? RETRY_MS_MAX)
  const printed = new Set<string>()
  const print = (line: string): void => {
    if (!printed.has(line)) session.io.note(line)
    printed.add(line)
  }
  for (;;) {
    const failures = await connect(session, plan).then(
      client => runSteps(session, { client, api, print, nowMs: nodeClock.wallMs() }, plan, files),
      (error: unknown) => [{ step: 'connect to central', error }],
    )
    if (failures.length === 0) return
    const temporary = failures.find(({ error }) => isTemporary(error))
    if (temporary === undefined || nodeClock.monotonicMs() >= endMs) {
      const reports = failures.map(({ step, error }) => ({ step, ...reportError(error, false) }))
      for (const { step, text } of reports) process.stderr.write(visibleText(`cannot ${step}:\n${text}`))
      throw new ExitWith(reports[0]?.exitCode ?? 1)
    }
    print(`waiting to ${temporary.step}: ${(temporary.error as Error).message}`)
    await sleep(RETRY_PAUSE_MS)
  }
}

async function connect(session: Session, { central }: SetupPlan): Promise<Client> {
  const transport = podTransport()
  const client =
    central === undefined || transport === undefined
      ? session.client('patient')
      : session.clientAt(
          confirmedUrl(session.settings, 'the root key'),
          await readRootKey(transport, central),
        )
  await client.get('/api/v1/whoami')
  return client
}

/** A failed step stops no other. Pods that get their Secrets become ready, and only then does Helm run its hook. */
async function runSteps(
  session: Session,
  ports: SetupPorts,
  plan: SetupPlan,
  files: readonly string[] | undefined,
): Promise<readonly Failure[]> {
  const { client, print } = ports
  const failures: Failure[] = []
  const attempt = <Result>(step: string, work: () => Promise<Result>): Promise<Result | void> =>
    work().catch((error: unknown) => void failures.push({ step, error }))
  const outcome =
    files &&
    (await attempt('apply the manifests', async () => {
      const sources = await readManifests(files)
      return applyManifests(ports, [
        ...sources,
        ...(await missingFollowedSets(ports, plan.bindings, sources)),
        ...(await missingGroups(ports, plan, sources)),
      ])
    }))
  const clientWith = (key: string): Client => session.clientAt(client.url, key)
  for (const wanted of plan.keys) {
    const key = await attempt(`store a key in ${wanted.namespace}/${wanted.secret}`, () =>
      keepSecret(ports, apiKeyFor(wanted, client, clientWith)),
    )
    if (key && outcome && plan.team !== undefined && wanted.name === plan.team)
      await attempt('give kube-sync its role', async () => {
        await grantFollowedPaths(ports, plan, await clientWith(key).get<WhoView>('/api/v1/whoami'))
        if (outcome === 'declared') await checkFollowedGroups(ports, plan, clientWith(key))
      })
  }
  for (const wanted of plan.tokens)
    await attempt(`store a token in ${wanted.namespace}/${wanted.secret}`, async () => {
      const { group, namespace, secret } = wanted
      if (
        group === undefined ||
        (await unlessRefused('KONOR_ENGINE_NOT_FOUND', client.get(groupRoute(group))))
      )
        return void (await keepSecret(ports, joinTokenFor(wanted, client)))
      if (outcome !== 'pending')
        throw invalidSetup(
          `the group ${group} does not exist`,
          'Declare it in setup.manifests, and upgrade the release.',
        )
      print(`secret ${namespace}/${secret} waits for the group ${group}. A later run creates it.`)
    })
  if (outcome === 'declared') await attempt('check the bindings', () => checkBindings(ports, plan))
  return failures
}

function isTemporary(error: unknown): boolean {
  if (!isKonorError(error, 'KONOR_KUBE_UNAVAILABLE')) return isRetryable(error)
  return error.details?.['status'] !== 403
}
