import type { Control } from '../../runtime/core/contract/control.ts'
import type { JobState, JobView } from '../../runtime/core/contract/views.ts'
import { type Ask, askOf } from './ask-of.ts'
import type { Deed, Look } from './deed.ts'
import type { Hands } from './odd-deeds.ts'

type Attentive = Extract<Deed, { readonly kind: 'control' | 'cancel' | 'retry-job' }>
type Action = Extract<Attentive, { readonly kind: 'control' }>['action']

/** How often somebody looks, and how many times: most rollouts are over within a second. */
const LOOK_MS = 150
const LOOKS_MAX = 150

const OPEN: ReadonlySet<JobState> = new Set(['accepted', 'queued', 'running', 'paused'])
const LOST: ReadonlySet<JobState> = new Set(['failed', 'cancelled'])

/** Waits until there is what the deed fits; when nothing comes, it is asked for all the same, and refused. */
export async function lookFirst(hands: Hands, deed: Attentive, { pausesForMs }: Look): Promise<unknown> {
  const { cluster, ask, wait } = hands
  let found = fitting(cluster.central.control, deed)
  for (let looks = 1; found === undefined && looks < LOOKS_MAX; looks++) {
    await wait(LOOK_MS)
    found = fitting(cluster.central.control, deed)
  }
  const answer = await ask(deed, found?.ask ?? askOf(deed))
  if (found?.paused === undefined) return answer
  const { paused } = found
  await wait(pausesForMs)
  // Somebody else may have ended it meanwhile.
  await ask(deed, (control, caller) => control.rollout(paused, 'resume', caller), 'resume').catch(() => {})
  return answer
}

interface Found {
  readonly ask: Ask
  /** The group that stands still from then on. */
  readonly paused?: string
}

function fitting(control: Control | undefined, deed: Attentive): Found | undefined {
  if (control === undefined) return undefined
  if (deed.kind !== 'control') {
    const states = deed.kind === 'cancel' ? OPEN : LOST
    // One that concerns several groups is tried again group by group.
    const isFit = ({ state, groups }: JobView): boolean =>
      states.has(state) && (deed.kind === 'cancel' || groups.length === 1)
    const jobs = control.jobs({ limit: 20 }).items.filter(isFit)
    const id = jobs[Math.floor(deed.which * jobs.length)]?.id
    if (id === undefined) return undefined
    if (deed.kind === 'retry-job') return { ask: (asked, caller) => asked.retryJob(id, caller) }
    return { ask: (asked, caller) => asked.cancelJob(id, deed.mode, caller) }
  }
  const { action } = deed
  const groups = control.groups({ limit: 100 }).items.filter(group => isFor(action, group))
  const group = (groups.find(({ name }) => name === deed.group) ?? groups[0])?.name
  if (group === undefined) return undefined
  const ask: Ask = (asked, caller) => asked.rollout(group, action, caller)
  return action === 'pause' ? { ask, paused: group } : { ask }
}

/** What is restored rolls as well, but nobody steers it. */
function isFor(action: Action, { state, held, candidate }: ReturnType<Control['group']>): boolean {
  if (action === 'retry') return held.length > 0
  if (action === 'resume') return state === 'paused'
  return candidate !== undefined && (state === 'rolling' || (state === 'paused' && action !== 'pause'))
}
