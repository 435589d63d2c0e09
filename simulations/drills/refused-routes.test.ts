// Runs the agents' route history against central's judge, for routes that begin to refuse.

import test from 'ava'
import type { PolicyOptions } from '../../actors/domain/policy-options.ts'
import type { ChangeAt } from '../../actors/domain/route-counts.ts'
import type { GroupContext } from '../../actors/group/context.ts'
import { RouteWatch } from '../../agent/groups/route-watch.ts'
import { countOf, httpOutcome } from '../../agent/sdk/request-outcome.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { RouteFindings } from '../../runtime/monitoring/checks/requests/route-findings.ts'

interface Variant extends PolicyOptions {
  /** The agents suspect no refusals, as those of 0.9.0, and send their history. */
  readonly isOld?: true
  /** A middleware refuses before the router has a template. */
  readonly isUnrouted?: true
  /** The revision whose refusals are intended. */
  readonly exempt?: number
}

/**
 * `404/200x5` is five rounds, in which the first node answers 404 and the second 200. `-` is no request. `wave` gives
 * the first node a new revision, and `all` both. Returns each listed route's revision and state.
 */
function play(script: string, { isOld, isUnrouted, exempt, ...options }: Variant = {}): string {
  const changeAt: ChangeAt = revision => ({ revision, job: 'j', ageMs: 1, isExempt: revision === exempt })
  const policies = [{ onBrokenRoute: 'rollback', onRefusals: 'rollback', ...options }] as const
  const revisions = Array.from({ length: 20 }, (_, revision) => ({ revision, outcome: 'committed' }))
  let group = { name: 'shop', revisions } as unknown as GroupContext
  let [nowMs, first, second] = [0, 1, 1]
  const agents = [0, 1].map(() => new RouteWatch({ monotonicMs: () => nowMs } as Clock))
  const central = new RouteFindings()
  for (const step of script.split(' ')) {
    if (step === 'wave' || step === 'all') first++
    if (step === 'all' || step === 'commit') second = first
    const [statuses = '', times = 0] = step.split('x')
    for (let round = 0; round < Number(times); round++) {
      for (const [node, status] of statuses.split('/').map(Number).entries()) {
        nowMs += 2_500
        const name = isUnrouted && status === 401 ? { path: 'GET /posts/*' } : { route: 'GET /posts/:id' }
        if (status > 0)
          agents[node]?.add('web', node ? second : first, [{ ...name, ...countOf(httpOutcome(status)) }])
      }
      const asked = central.toAsk(group)
      const answers = agents.map(one => {
        const routes = one.answer(asked).routes.filter(() => !isOld || asked.length > 0)
        return { candidateMs: null, processes: [], routes, ...(isOld && { history: one.history(9) }) }
      })
      central.observe('shop', { asked, answers, atMs: nowMs }, changeAt)
      group = { ...group, brokenRoutes: central.recordsOf(group, changeAt, policies) }
    }
  }
  return (group.brokenRoutes ?? []).map(({ revision, state }) => `${revision} ${state}`).join()
}

const USUAL = '200/200x10'
const BROKEN = `${USUAL} wave 404/200x12`

const CASES: Record<string, readonly [script: string, expected: string, variant?: Variant]> = {
  'a route that turns to 404': [BROKEN, '2 blocking'],
  'the same on agents of 0.9.0': [BROKEN, '2 blocking', { isOld: true }],
  'the same under onRefusals: warn': [BROKEN, '2 open', { onRefusals: 'warn' }],
  'the same if it is intended': [`${BROKEN} commit all 404/404x20`, '', { exempt: 2 }],
  'intended refusals, many changes later': [`200/200x900 ${'all 404/404x9 '.repeat(9)}`, '', { exempt: 2 }],
  'a refusal in a middleware': [`${USUAL} wave 401/200x12`, '2 blocking', { isUnrouted: true }],
  'refusals and failures in turn': [`${USUAL} wave ${'404/200x1 500/200x1 '.repeat(6)}`, '2 blocking'],
  'nine refusals': [`${USUAL} wave 404/200x9 -/200x3`, ''],
  'a third success': [`${USUAL} wave 200/200x3 404/200x30`, ''],
  'a long outage': [`${BROKEN} commit 404/404x100`, '2 blocking'],
  'a fix': [`${BROKEN} commit 404/404x30 all 200/200x4`, '2 ended'],
  'refusals after the commit': [`${USUAL} all 404/404x9`, '2 open'],
  'a success without the change that comes late': [`${USUAL} wave 404/-x12 404/200x3`, '2 blocking'],
  'a resource that is deleted in the bake': [`${USUAL} wave 404/404x30`, ''],
  'a resource that was deleted before': [`${USUAL} 404/404x1 wave 404/-x30`, ''],
  'a resource that is deleted after the change has worked': [`${USUAL} all 200/200x3 404/404x30`, ''],
  'a path that only a scanner reads': ['404/404x20 wave 404/-x30', ''],
  'a scanner on a rare route': ['200/200x200 wave 404/404x12 404/200x1 404/404x12', ''],
  'a form that always redirects': ['302/302x20 wave 302/302x30', ''],
  'a client with an old password on one node': ['200/200x3 401/200x40 -/200x900 wave 401/200x30', ''],
  'a short run on a route that often refuses': [`${'404/404x1 200/200x3 '.repeat(9)}wave 404/200x30`, ''],
  'a long run on such a route': [`${'404/404x1 200/200x3 '.repeat(9)}wave 404/200x40`, '2 blocking'],
}

for (const [name, [script, expected, variant]] of Object.entries(CASES))
  test(`the routes that are listed after ${name}`, t => void t.is(play(script, variant), expected))
