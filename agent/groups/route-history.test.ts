import test from 'ava'
import { ROUTE_DAY_MS } from '../../actors/domain/route-counts.ts'
import { RouteHistory } from './route-history.ts'

const [OK, FAILED, REFUSED] = [
  { total: 1, failed: 0 },
  { total: 1, failed: 1 },
  { total: 1, failed: 0, refused: 1 },
]
const CLEARING = { total: 3, failed: 0 }
const all = (history: RouteHistory, nowMs = 0) => history.reports(() => true, nowMs)

test('a route is a suspect only while it mostly fails on a revision that three successes have not cleared', t => {
  const history = new RouteHistory()
  const suspectsAfter = (count: typeof OK, revision: number) => {
    history.add({ route: 'mail', ...count }, revision, 0)
    return history.reports(() => false, 0).length
  }
  const steps = (revision: number, ...counts: (typeof OK)[]) =>
    counts.map(one => suspectsAfter(one, revision))
  t.deepEqual(steps(1, OK, OK, OK, FAILED), [0, 0, 0, 0])
  t.deepEqual(steps(2, REFUSED, FAILED, FAILED, FAILED, FAILED, FAILED), [0, 0, 1, 1, 1, 1])
  t.deepEqual([...steps(1, OK), ...steps(2, OK, OK)], [1, 1, 1])
  t.like(all(history)[0], { cleared: { revision: 1 } })
  t.deepEqual(steps(2, OK), [0])
  t.like(all(history)[0], { before: { total: 14, failed: 6, refused: 1 }, since: [] })
})

test('a scanner evicts no route, and leaves room for a form that redirects', t => {
  const history = new RouteHistory()
  history.add({ path: 'GET /rare', ...OK }, 1, 0)
  history.add({ path: 'POST /orders', total: 10, failed: 0, refused: 10 }, 1, 0)
  const real = all(history)
  for (let index = 0; index < 1_000; index++) history.add({ path: `POST /${index}`, ...REFUSED }, 1, index)
  for (let index = 1_000; index < 2_000; index++)
    history.add({ path: index % 200 ? `GET /${index}` : 'POST /form', ...REFUSED }, 1, index)
  const routes = all(history)
  t.deepEqual([routes.length, routes.slice(0, 2), routes.at(-1)?.since[0]?.total], [129, real, 5])
})

test('a report has only the hash of a path, which the first verdict reveals locally', t => {
  const history = new RouteHistory()
  for (const revision of [1, 2])
    history.add({ path: 'POST /reset/secret', ...(revision > 1 ? FAILED : OK) }, revision, 0)
  const route = all(history)[0]?.route ?? ''
  t.regex(route, /^POST #[0-9a-f]{8}$/)
  t.notRegex(JSON.stringify(all(history)), /secret/)
  t.deepEqual([history.markBroken(route), history.markBroken(route)], ['POST /reset/secret', undefined])
})

test('a crawler evicts no real route, and a template always finds room', t => {
  const history = new RouteHistory()
  history.add({ route: 'GET /rare', ...OK }, 1, 0)
  history.add({ path: 'POST /checkout', total: 3, failed: 0 }, 1, 0)
  const real = all(history)
  for (let index = 0; index < 3_000; index++)
    history.add({ path: `GET /${index}`, total: 1 + Number(index > 2_000), failed: 0 }, 1, index)
  history.add({ route: 'GET /new', ...OK }, 1, 3_000)
  const names = all(history).map(({ route }) => route)
  t.deepEqual([names.length, names.at(-1), all(history).slice(0, 2)], [256, 'GET /new', real])
})

test('a history has a day of answers and six revisions, however long it runs', t => {
  const history = new RouteHistory()
  for (let hour = 0; hour < 240; hour++) history.add({ route: 'mail', ...OK }, 1, (hour * ROUTE_DAY_MS) / 24)
  for (let revision = 2; revision < 100; revision++) history.add({ route: 'mail', ...FAILED }, revision, 0)
  const [report] = all(history)
  t.deepEqual([report?.before.total, report?.since.map(({ failed }) => failed)], [28, [1, 1, 1, 1, 1, 93]])
})

test('a failure before the router counts for the closest template', t => {
  const history = new RouteHistory()
  const names = [
    { route: 'POST /{page}' },
    { route: 'POST /checkout' },
    { route: 'GET .../:id', path: 'GET /shops/*/orders' },
  ]
  for (const name of names) history.add({ ...name, ...CLEARING }, 1, 0)
  for (const path of ['POST /checkout', 'GET /shops/*/orders/ana', 'GET /checkout'])
    history.add({ path, ...FAILED }, 2, 0)
  t.deepEqual(
    all(history).map(({ since }) => since.length),
    [0, 1, 1, 1],
  )
})

test('the success of a candidate that is rolled back does not clear a suspect', t => {
  const history = new RouteHistory()
  for (const [index, count] of [CLEARING, FAILED, CLEARING].entries())
    history.add({ route: 'mail', ...count }, index + 1, 0)
  history.rollBack(3)
  t.like(history.reports(() => false, 0)[0], {
    cleared: { revision: 1 },
    since: [{ revision: 2, failed: 1 }],
  })
})
