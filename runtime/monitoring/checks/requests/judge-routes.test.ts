import test from 'ava'
import type { RouteAnswers, RouteReport } from '../../../../actors/domain/request-reports.ts'
import { ROUTE_DAY_MS } from '../../../../actors/domain/route-counts.ts'
import { judgeRoute } from './judge-routes.ts'

const answers = (revision: number, failed: number, more: Partial<RouteAnswers> = {}): RouteAnswers => ({
  revision,
  total: failed + (more.refused ?? 0),
  failed,
  firstAgeMs: 30_000,
  lastAgeMs: 0,
  ...more,
})
const node = (since: readonly RouteAnswers[], more: Partial<RouteReport> = {}): RouteReport => ({
  process: 'web',
  route: 'POST /checkout',
  cleared: { revision: 1, ageMs: 60_000 },
  beforeAgeMs: 60_000,
  before: { total: 5, failed: 0 },
  since,
  ...more,
})
const FAILING = node([answers(2, 5)])
const AGO = { firstAgeMs: 50_000, lastAgeMs: 50_000 }

// Revision 3 was rolled back, and revision 5 was urgent. Revision 9 undid revision 7.
const CASES: Record<string, [readonly RouteReport[], number | 'pending' | undefined]> = {
  'failures that only add up across nodes': [[node([answers(2, 3)]), node([answers(2, 2)])], 2],
  'four failures': [[node([answers(2, 4)]), node([])], undefined],
  'nine earlier answers': [[FAILING, node([], { before: { total: 4, failed: 0 } })], undefined],
  'a tenth of earlier failures': [[FAILING, node([], { before: { total: 5, failed: 1 } })], 2],
  'a fifth of earlier failures': [[FAILING, node([], { before: { total: 5, failed: 2 } })], undefined],
  'earlier answers that are over a day old': [
    [FAILING, node([], { beforeAgeMs: ROUTE_DAY_MS + 1 })],
    undefined,
  ],
  'two stray successes': [[FAILING, node([answers(2, 0, { total: 2 })])], 2],
  'three successes over two nodes': [
    [node([answers(2, 5, { total: 6 })]), node([answers(2, 0, { total: 2 })])],
    undefined,
  ],
  'five earlier successes and five earlier refusals': [
    [FAILING, node([], { before: { total: 5, failed: 0, refused: 5 } })],
    undefined,
  ],
  'a revision that one node has cleared': [
    [FAILING, node([], { cleared: { revision: 2, ageMs: 90_000 } })],
    undefined,
  ],
  'as many refusals': [[FAILING, node([answers(2, 0, { refused: 5 })])], undefined],
  'failures for 29 s': [[node([answers(2, 5, { firstAgeMs: 29_000 })]), node([])], 'pending'],
  'a burst that is over': [[node([answers(2, 9, AGO)]), node([])], undefined],
  'one failure just before the change': [[FAILING, node([answers(1, 1, AGO)])], 2],
  'two failures just before the change': [
    [FAILING, node([answers(1, 2, AGO)], { before: { total: 99, failed: 0 } })],
    undefined,
  ],
  'a failure beside the change': [[FAILING, node([answers(1, 1)])], undefined],
  'failures that continue on a later change': [[node([answers(2, 1), answers(4, 4)]), node([])], 2],
  'failures that begin on a later change': [[node([answers(4, 5)]), node([])], 4],
  'failures of a change that was rolled back': [[node([answers(3, 5)]), node([])], undefined],
  'failures until an undo': [[node([answers(7, 1), answers(8, 5)]), node([])], undefined],
  'failures of the change after an undo': [[node([answers(7, 5), answers(10, 5)]), node([])], 10],
  'failures that begin on an urgent change': [[node([answers(5, 1), answers(6, 5)]), node([])], undefined],
}

for (const [name, [reports, expected]] of Object.entries(CASES))
  test(`the verdict on ${name}`, t => {
    const verdict = judgeRoute(reports, revision =>
      revision === 3
        ? undefined
        : {
            revision,
            job: 'j',
            ageMs: 0,
            isExempt: [5, 7, 9].includes(revision),
            ...(revision === 7 && { revertedBy: 9 }),
          },
    )
    t.is(verdict?.isPending ? 'pending' : verdict?.revision, expected)
  })
