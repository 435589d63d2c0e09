import { randomBytes } from 'node:crypto'
import { hostname } from 'node:os'
import { chatBody } from '../webhooks/notice-body.ts'
import { postOverHttp, signedHeaders } from '../webhooks/delivery.ts'
import type { Hooks } from './hooks.ts'
import { chiefReason, isBad, type News, newsOf, type Passed } from './news.ts'
import type { Receiver, Say } from './settings.ts'
import type { Letter } from './state.ts'
import type { StateKeeper } from './state-keeper.ts'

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
      const next = isOld ? 'it is a day old, and is given up' : 'the next pass tries again'
      // The path of a webhook's address is its secret.
      say(`the webhook at ${new URL(receiver.url).host} took no delivery: ${problem}; ${next}`, 'warn')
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
    return status >= 200 && status <= 299 ? undefined : `it answered ${status}`
  } catch {
    return 'it did not answer'
  }
}
