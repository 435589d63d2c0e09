// Runs the agents' route history against central's judge.

import test from 'ava'
import type { ChangeAt } from '../../actors/domain/route-counts.ts'
import type { GroupContext } from '../../actors/group/context.ts'
import { RouteWatch } from '../../agent/groups/route-watch.ts'
import { countOf, httpOutcome } from '../../agent/sdk/request-outcome.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { RouteFindings } from '../../runtime/monitoring/checks/requests/route-findings.ts'
import { REMEMBERED_ROUTES_MAX, RouteMemory } from '../../runtime/monitoring/checks/requests/route-memory.ts'

const changeAt: ChangeAt = revision => ({ revision, job: 'j', ageMs: 1, isExempt: false })

/** `500x5` is five answers with that status, from two nodes in turn. Returns each listed route's revision and state. */
function play(script: string): string {
  let [nowMs, turn] = [0, 0]
  const start = () => [0, 1].map(() => new RouteWatch({ monotonicMs: () => nowMs } as Clock))
  const revisions = Array.from({ length: 20 }, (_, revision) => ({ revision, outcome: 'committed' }))
  let group = { name: 'shop', lastRevision: 1, candidate: null, revisions } as unknown as GroupContext
  let agents = start()
  const central = new RouteFindings()
  for (const step of script.split(' ')) {
    if (step === 'deploy') agents = start()
    if (step === 'change') group = { ...group, lastRevision: group.lastRevision + 1 }
    const [status = 0, times = 1] = step.split('x').map(Number)
    for (let index = 0; index < times; index++) {
      nowMs += 10_000
      if (status > 0)
        agents[turn++ % 2]?.add('web', group.lastRevision, [
          { path: 'POST /pay', ...countOf(httpOutcome(status)) },
        ])
      const asked = central.toAsk(group)
      const answers = agents.map(one => ({ candidateMs: null, processes: [], ...one.answer(asked) }))
      central.observe('shop', { asked, answers, atMs: nowMs }, changeAt)
      group = {
        ...group,
        brokenRoutes: central.recordsOf(group, changeAt, [
          { onBrokenRoute: 'rollback', onRefusals: 'rollback' },
        ]),
      }
    }
    central.memory.collect(
      group,
      agents.flatMap(one => one.history(9)),
      changeAt,
      nowMs,
    )
  }
  return (group.brokenRoutes ?? []).map(({ revision, state }) => `${revision} ${state}`).join()
}

const CASES: Record<string, readonly [script: string, expected: string]> = {
  'a form that redirects': ['302x10 change 500x5', '2 blocking'],
  'a form after nine changes': [`${'302x2 change '.repeat(9)}500x5`, '10 blocking'],
  'a form with rare earlier failures': ['302x20 500x2 302x20 change 500 302x9 change 500x20', '3 blocking'],
  'a form that failed before the change': ['302x40 500x2 change 500x9', ''],
  'a form that is fixed': ['302x10 change 500x30 change 302x5', '2 ended'],
  'a form that is fixed eight changes later': [`302x10 ${'change 500x6 '.repeat(8)}change 302x5`, '2 ended'],
  'a form that breaks again': ['302x10 change 500x30 change 302x5 change 500x5', '4 blocking,2 ended'],
  'a form that recovers': ['302x10 change 500x6 302x6', '2 ended'],
  'a form that a deploy repairs': ['302x10 change 500x200 deploy 302x8', '2 ended'],
  'a deploy after a form has recovered': ['302x10 change 500x200 302x12 deploy 500 302', '2 ended'],
  'a form that recovers from a long outage': ['302x10 change 500x200 302x8', '2 ended'],
  'a form that recovers and fails again': ['302x10 change 500x200 302x8 500x12', '2 blocking'],
  'a burst of refusals': ['200x10 change 500x6 403x6 500x3', '2 blocking'],
  'two stray successes': ['200x10 change 200 500x5 200', '2 blocking'],
  'a third success': ['200x10 change 200 500x5 200x2', '2 ended'],
  'a deploy after the change': ['200x10 change deploy 500x5', '2 open'],
  'two deploys before the change': ['302x10 deploy 302 deploy change 500x5', '2 open'],
  'new pods with their own history': ['200x10 deploy 200x10 change 500x5', '2 blocking'],
  'failures on both sides of a deploy': ['200x10 change 500x3 deploy 500x2', '2 open'],
  'a deploy after the alert': ['200x10 change 500x5 deploy 500x9', '2 blocking'],
  'a deploy that breaks a proven change': ['200x10 change 200x3 deploy 500x30', ''],
  'a deploy that breaks a proven form': ['302x10 change 302x9 deploy 500x8', ''],
  'an outage that is older than the change and the deploy': ['200x40 500x3 change deploy 500x9', ''],
  'a deploy after a later change': ['200x10 change 500x2 change deploy 500x5', '2 open'],
  'a short history that central has too': ['200x9 change 500x9', ''],
  'four failures that central has too': ['200x10 change 500x4 wait wait', ''],
}

for (const [name, [script, expected]] of Object.entries(CASES))
  test(`the routes that are listed after ${name}`, t => void t.is(play(script), expected))

test('central keeps the busiest routes of each group within one limit, and for two days', t => {
  const memory = new RouteMemory()
  const reports = Array.from({ length: 256 }, (_, total) => ({
    process: 'web',
    route: `${total}`,
    before: { total, failed: 0 },
    beforeAgeMs: 0,
    since: [],
  }))
  const group = (index: number) => ({ name: `g${index}`, lastRevision: 1, candidate: null })
  const kept = () => reports.filter(({ route }) => memory.recall('g0', `web\n${route}`, [], changeAt, 0))
  for (let index = 0; index < 900; index++)
    memory.collect(group(index), index === 0 ? reports : reports.slice(-1), changeAt, 0)
  t.deepEqual(kept(), reports.slice(-Math.floor(REMEMBERED_ROUTES_MAX / 900)))
  memory.collect(group(0), [], changeAt, 49 * 3_600_000)
  t.deepEqual(kept(), [])
})

test('a history with long names fits in a link message', t => {
  const watch = new RouteWatch({ monotonicMs: () => 0 } as Clock)
  watch.add(
    'web',
    1,
    Array.from({ length: 256 }, (_, index) => ({
      route: `${index}`.padEnd(200, '€'),
      total: index + 3,
      failed: 0,
    })),
  )
  const history = watch.history(256)
  t.is(history[0]?.before.total, 258)
  t.true(Buffer.byteLength(JSON.stringify(history)) < 66_000)
})
