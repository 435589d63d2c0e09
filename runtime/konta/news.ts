import type { StepsDone } from './do-steps.ts'
import type { Step } from './plan-pass.ts'
import type { AppState, KontaState, Reason, Told } from './state.ts'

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
export function newsOf(passed: Passed): { readonly news: readonly News[]; readonly told: Told } {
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
    const message = `${repository === '' ? 'the repository' : repository} can be read again`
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
      news.push({ ...common, event: 'app.recovered', message: `${app} is well again, at ${runs}` })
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
