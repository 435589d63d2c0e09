import { randomBytes } from 'node:crypto'
import { hostname } from 'node:os'
import { chatBody } from '../monitoring/notifications/chat-body.ts'
import { postOverHttp, signedHeaders } from '../lib/webhook/delivery.ts'
import type { StepsResult } from './run-steps.ts'
import type { Step } from './plan-pass.ts'
import type { AppState, KontaState, PendingDelivery, Reason, KnownFailures } from './state.ts'
import type { Hooks } from './hooks.ts'
import type { Receiver, Log } from './settings.ts'
import type { StateStore } from './state-file.ts'

/** An event that users are notified of once. */
export interface SyncNotification {
  readonly event:
    | 'app.failed'
    | 'app.recovered'
    | 'app.updated'
    | 'app.removed'
    | 'repository.failed'
    | 'repository.recovered'
  /** Omitted for an event about the repository. */
  readonly app?: string
  readonly repository: string
  readonly why: Reason
  readonly message: string
}

export interface SyncResult {
  readonly before: KontaState
  readonly after: KontaState
  readonly done: Pick<StepsResult, 'steps' | 'newlyFailed' | 'done'>
  /** Repositories that could not be read, with their errors. */
  readonly unread: ReadonlyMap<string, Error>
  readonly read: readonly string[]
}

/** Returns a sync's notifications, and the failures that have been reported after them. */
function notificationsOf(result: SyncResult): {
  readonly notifications: readonly SyncNotification[]
  readonly told: KnownFailures
} {
  const { before, after, done, unread, read } = result
  // An older konta did not store this, but had already run its hooks.
  const reported = before.told ?? {
    ill: Object.keys(before.apps).filter(app => isFailing(before.apps[app])),
    unread: [],
  }
  const notifications: SyncNotification[] = []
  for (const [repository, { message }] of unread)
    if (!reported.unread.includes(repository))
      notifications.push({ event: 'repository.failed', repository, why: 'repository', message })
  for (const repository of read.filter(name => reported.unread.includes(name))) {
    const message = `${repository === '' ? 'the repository' : repository} is readable again`
    notifications.push({ event: 'repository.recovered', repository, why: 'repository', message })
  }
  const failing = new Set(reported.ill)
  for (const step of done.steps) {
    const { app } = step
    const [was, now] = [before.apps[app], after.apps[app]]
    if (step.do === 'leave' || now?.state === 'deploying') continue
    const common = { app, repository: (now ?? was)?.repository ?? '', why: reasonOfStep(step, was) }
    const wasFailing = failing.delete(app)
    const runs = (now?.pin ?? now?.good)?.commit.slice(0, 12)
    const note = step.do === 'deploy' && now?.good?.leftovers ? `; ${now.good.leftovers}` : ''
    if (now === undefined)
      notifications.push({ ...common, event: 'app.removed', message: `${app} was removed` })
    else if (isFailing(now)) {
      failing.add(app)
      const message = `${app} ${now.state === 'failed' ? 'failed' : `is ${now.state}`}: ${now.reason}`
      if (!wasFailing || done.newlyFailed.includes(app))
        notifications.push({ ...common, event: 'app.failed', message })
    } else if (wasFailing || (done.done.includes(app) && common.why === 'drift'))
      notifications.push({
        ...common,
        event: 'app.recovered',
        message: `${app} recovered and runs ${runs}${note}`,
      })
    else if (done.done.includes(app))
      notifications.push({
        ...common,
        event: 'app.updated',
        message: `${app} runs ${runs}: ${step.reason}${note}`,
      })
  }
  return {
    notifications,
    told: { ill: [...failing].filter(app => app in after.apps), unread: [...unread.keys()] },
  }
}

export function isFailureEvent({ event }: SyncNotification): boolean {
  return event.endsWith('.failed')
}

/** Picks one of several reasons. A change in the repository takes precedence over drift. */
export function primaryReason(reasons: readonly Reason[]): Reason {
  return reasons.find(one => one !== 'drift') ?? 'drift'
}

export function reasonOfStep(step: Step, before?: AppState): Reason {
  if ('why' in step) return step.why
  return step.do === 'tell' || (step.do === 'keep' && before?.state === 'drifted') ? 'drift' : 'commit'
}

function isFailing(app: AppState | undefined): boolean {
  return app?.state === 'failed' || app?.state === 'blocked' || app?.state === 'drifted'
}

/** Maximum number of queued webhook deliveries. The oldest are dropped. */
const DELIVERIES_MAX = 200
const DELIVERY_AGE_MS_MAX = 24 * 3_600_000
const RESPONSE_TIMEOUT_MS = 10_000

export interface NotifyOptions {
  readonly state: StateStore
  readonly hooks: Hooks
  readonly receivers: readonly Receiver[]
  readonly log: Log
}

/** Sends a sync's notifications to webhooks and hooks. The next sync retries failed webhook deliveries. */
export async function sendNotifications(
  options: NotifyOptions,
  result: Omit<SyncResult, 'after'>,
): Promise<void> {
  const { state, hooks, receivers } = options
  const { notifications, told: reported } = notificationsOf({ ...result, after: state.now })
  const { commits = {}, letters: waiting = [], hooks: trees = {} } = state.now
  const written = notifications.flatMap(one =>
    receivers.map(to => deliveryOf(one, to, commits[one.repository])),
  )
  await state.save({ told: reported, letters: [...waiting, ...written].slice(-DELIVERIES_MAX) })
  await post(options)
  for (const [repository, tree] of Object.entries(trees)) {
    const own = notifications.filter(one => one.repository === repository)
    const ofRepository = own.filter(({ app }) => app === undefined)
    const ofApps = own.filter(({ app }) => app !== undefined)
    for (const some of [
      ofRepository,
      ofApps.filter(isFailureEvent),
      ofApps.filter(one => !isFailureEvent(one)),
    ]) {
      if (some.length === 0) continue
      await hooks.run(
        { commit: commits[repository] ?? '', hooks: tree },
        {
          name: some.some(isFailureEvent) ? 'failure' : 'success',
          why: primaryReason(some.map(({ why }) => why)),
          apps: some.flatMap(({ app }) => app ?? []),
          message: some.map(({ message }) => message).join('\n'),
        },
      )
    }
  }
}

function deliveryOf(
  notifications: SyncNotification,
  { id: to, form }: Receiver,
  commit: string | undefined,
): PendingDelivery {
  const [id, at, server] = [randomBytes(16).toString('hex'), new Date().toISOString(), hostname()]
  const body =
    form === 'json'
      ? JSON.stringify({ delivery: id, at, server, ...notifications, commit: commit ?? null })
      : chatBody([`${server}: ${notifications.message}`], form)
  return { id, to, at, body }
}

/** Delivers in order per receiver. After a failure, that receiver is skipped for the rest of this sync. */
async function post({ state, receivers, log }: NotifyOptions): Promise<void> {
  const unreachable = new Set<string>()
  for (const delivery of state.now.letters ?? []) {
    const receiver = receivers.find(({ id }) => id === delivery.to)
    if (unreachable.has(delivery.to)) continue
    const problem = receiver && (await tryPost(receiver, delivery))
    if (receiver !== undefined && problem !== undefined) {
      const isOld = Date.now() - Date.parse(delivery.at) > DELIVERY_AGE_MS_MAX
      const next = isOld ? 'giving up after one day' : 'retrying in the next run'
      // Log only the host, because a webhook URL's path is its secret.
      log(`delivery to the webhook at ${new URL(receiver.url).host} failed: ${problem}; ${next}`, 'warn')
      unreachable.add(delivery.to)
      if (!isOld) continue
    }
    await state.save({ letters: (state.now.letters ?? []).filter(({ id }) => id !== delivery.id) })
  }
}

async function tryPost(
  { url, secrets }: Receiver,
  { id, body }: PendingDelivery,
): Promise<string | undefined> {
  const headers = {
    'content-type': 'application/json',
    'user-agent': 'konta',
    ...(secrets.length === 0 ? {} : signedHeaders(secrets, id, body, Date.now())),
  }
  try {
    const signal = AbortSignal.timeout(RESPONSE_TIMEOUT_MS)
    const { status } = await postOverHttp({ url: new URL(url), headers, body, signal })
    return status >= 200 && status <= 299 ? undefined : `it returned ${status}`
  } catch {
    return 'it did not respond'
  }
}
