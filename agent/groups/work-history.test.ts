import test from 'ava'
import { WORK_NAMES_MAX } from '../../actors/domain/request-counts.ts'
import { WorkHistory } from './work-history.ts'

const once = (...routes: string[]) => routes.map(route => ({ route, total: 1, failed: 0 }))

test('only names from the program are work', t => {
  const history = new WorkHistory()
  history.add(
    'app',
    [...once('mail', 'send mail', 'GET /carts', '/shop.Cart/Add'), { path: 'POST /x', total: 1, failed: 0 }],
    0,
  )
  t.deepEqual(history.reportOf('app', 20_000).names, [
    { name: 'mail', counts: [0, 0, 1] },
    { name: 'send mail', counts: [0, 0, 1] },
  ])
})

test('a rollback removes the time and the work of its candidate, and a commit keeps them', t => {
  for (const isCommitted of [false, true]) {
    const history = new WorkHistory()
    history.add('app', once('mail'), 0)
    history.startCandidate(10_000)
    history.add('app', once('mail', 'mail'), 20_000)
    history.endCandidate(40_000, isCommitted)
    t.deepEqual(history.reportOf('app', 40_000).names[0]?.counts, isCommitted ? [0, 0, 2, 0, 1] : [0, 1])
  }
})

test('a name keeps its place for a quarter of an hour after its last count', t => {
  const history = new WorkHistory()
  history.add('app', once(...Array.from({ length: WORK_NAMES_MAX }, (_, index) => `job ${index}`)), 0)
  const hasPlace = (nowMs: number): boolean => {
    history.add('app', once('mail'), nowMs)
    return history.reportOf('app', nowMs).names.some(({ name }) => name === 'mail')
  }
  t.deepEqual([hasPlace(890_000), hasPlace(900_000)], [false, true])
})
