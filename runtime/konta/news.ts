import { randomBytes } from 'node:crypto'
import { hostname } from 'node:os'
import { chatBody } from '../monitoring/notifications/chat-body.ts'
import { postOverHttp, signedHeaders } from '../lib/webhook/delivery.ts'
import type { StepsDone } from './do-steps.ts'
import type { Step } from './plan-pass.ts'
import type { AppState, KontaState, Letter, Reason, KnownFailures } from './state.ts'
import type { Hooks } from './hooks.ts'
import type { Receiver, Say } from './settings.ts'
import type { StateKeeper } from './state-file.ts'

/** Something that people are told once. */
export interface News {
  readonly event:
    | 'app.failed'
    | 'app.recovered'
    | 'app.updated'
    | 'app.removed'
    | 'repository.failed'
    | 'repository.recovered'
  /** Left out where it is about the repository. */
  readonly app?: string
  readonly repository: string
  readonly why: Reason
  readonly message: string
}

export interface Passed {
  readonly before: KontaState
  readonly after: KontaState
  readonly done: Pick<StepsDone, 'steps' | 'news' | 'done'>
  /** Repositories that could not be read, and why. */
  readonly unread: ReadonlyMap<string, Error>
  readonly read: readonly string[]
}

/** What a pass has to tell, and what people know then. */
export function newsOf(passed: Passed): { readonly news: readonly News[]; readonly told: KnownFailures } {
  const { before, after, done, unread, read } = passed
  // An older konta did not note it, but had run its hooks.
  const told = before.told ?? {
    ill: Object.keys(before.apps).filter(app => isIll(before.apps[app])),
    unread: [],
  }
  const news: News[] = []
  for (const [repository, { message }] of unread)
    if (!told.unread.includes(repository))
      news.push({ event: 'repository.failed', repository, why: 'repository', message })
  for (const repository of read.filter(name => told.unread.includes(name))) {
    const message = `${repository === '' ? 'the repository' : repository} is readable again`
    news.push({ event: 'repository.recovered', repository, why: 'repository', message })
  }
  const ill = new Set(told.ill)
  for (const step of done.steps) {
    const { app } = step
    const [was, now] = [before.apps[app], after.apps[app]]
    if (step.do === 'leave' || now?.state === 'deploying') continue
    const common = { app, repository: (now ?? was)?.repository ?? '', why: whyOf(step, was) }
    const wasIll = ill.delete(app)
    const runs = (now?.pin ?? now?.good)?.commit.slice(0, 12)
    if (now === undefined) news.push({ ...common, event: 'app.removed', message: `${app} was removed` })
    else if (isIll(now)) {
      ill.add(app)
      const message = `${app} ${now.state === 'failed' ? 'failed' : `is ${now.state}`}: ${now.reason}`
      if (!wasIll || done.news.includes(app)) news.push({ ...common, event: 'app.failed', message })
    } else if (wasIll || (done.done.includes(app) && common.why === 'drift'))
      news.push({ ...common, event: 'app.recovered', message: `${app} recovered and runs ${runs}` })
    else if (done.done.includes(app))
      news.push({ ...common, event: 'app.updated', message: `${app} runs ${runs}: ${step.reason}` })
  }
  return { news, told: { ill: [...ill].filter(app => app in after.apps), unread: [...unread.keys()] } }
}

export function isBad({ event }: News): boolean {
  return event.endsWith('.failed')
}

/** Several at once: what the repository wants counts for more than what drifted. */
export function chiefReason(reasons: readonly Reason[]): Reason {
  return reasons.find(one => one !== 'drift') ?? 'drift'
}

export function whyOf(step: Step, before?: AppState): Reason {
  if ('why' in step) return step.why
  return step.do === 'tell' || (step.do === 'keep' && before?.state === 'drifted') ? 'drift' : 'commit'
}

function isIll(app: AppState | undefined): boolean {
  return app?.state === 'failed' || app?.state === 'blocked' || app?.state === 'drifted'
}

/** Letters that wait for their receivers; the oldest give way. */
const LETTERS_MAX = 200
const LETTER_AGE_MS_MAX = 24 * 3_600_000
const ANSWER_TIMEOUT_MS = 10_000

export interface Telling {
  readonly state: StateKeeper
  readonly hooks: Hooks
  readonly receivers: readonly Receiver[]
  readonly say: Say
}

/** Tells webhooks and hooks what came of a pass. What a webhook does not take, the next pass offers again. */
export async function tellNews(telling: Telling, passed: Omit<Passed, 'after'>): Promise<void> {
  const { state, hooks, receivers } = telling
  const { news, told } = newsOf({ ...passed, after: state.now })
  const { commits = {}, letters: waiting = [], hooks: trees = {} } = state.now
  const written = news.flatMap(one => receivers.map(to => letterOf(one, to, commits[one.repository])))
  await state.save({ told, letters: [...waiting, ...written].slice(-LETTERS_MAX) })
  await post(telling)
  for (const [repository, tree] of Object.entries(trees)) {
    const own = news.filter(one => one.repository === repository)
    const ofRepository = own.filter(({ app }) => app === undefined)
    const ofApps = own.filter(({ app }) => app !== undefined)
    for (const some of [ofRepository, ofApps.filter(isBad), ofApps.filter(one => !isBad(one))]) {
      if (some.length === 0) continue
      await hooks.run(
        { commit: commits[repository] ?? '', hooks: tree },
        {
          name: some.some(isBad) ? 'failure' : 'success',
          why: chiefReason(some.map(({ why }) => why)),
          apps: some.flatMap(({ app }) => app ?? []),
          message: some.map(({ message }) => message).join('\n'),
        },
      )
    }
  }
}

function letterOf(news: News, { id: to, form }: Receiver, commit: string | undefined): Letter {
  const [id, at, server] = [randomBytes(16).toString('hex'), new Date().toISOString(), hostname()]
  const body =
    form === 'json'
      ? JSON.stringify({ delivery: id, at, server, ...news, commit: commit ?? null })
      : chatBody([`${server}: ${news.message}`], form)
  return { id, to, at, body }
}

/** Each receiver gets its letters in their order: one that does not take the first is asked no more in this pass. */
async function post({ state, receivers, say }: Telling): Promise<void> {
  const away = new Set<string>()
  for (const letter of state.now.letters ?? []) {
    const receiver = receivers.find(({ id }) => id === letter.to)
    if (away.has(letter.to)) continue
    const problem = receiver && (await problemOfPosting(receiver, letter))
    if (receiver !== undefined && problem !== undefined) {
      const isOld = Date.now() - Date.parse(letter.at) > LETTER_AGE_MS_MAX
      const next = isOld ? 'giving up after one day' : 'retrying in the next run'
      // The path of a webhook's address is its secret.
      say(`delivery to the webhook at ${new URL(receiver.url).host} failed: ${problem}; ${next}`, 'warn')
      away.add(letter.to)
      if (!isOld) continue
    }
    await state.save({ letters: (state.now.letters ?? []).filter(({ id }) => id !== letter.id) })
  }
}

async function problemOfPosting(
  { url, secrets }: Receiver,
  { id, body }: Letter,
): Promise<string | undefined> {
  const headers = {
    'content-type': 'application/json',
    'user-agent': 'konta',
    ...(secrets.length === 0 ? {} : signedHeaders(secrets, id, body, Date.now())),
  }
  try {
    const signal = AbortSignal.timeout(ANSWER_TIMEOUT_MS)
    const { status } = await postOverHttp({ url: new URL(url), headers, body, signal })
    return status >= 200 && status <= 299 ? undefined : `it returned ${status}`
  } catch {
    return 'it did not respond'
  }
}
