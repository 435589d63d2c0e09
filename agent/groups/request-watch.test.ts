import test from 'ava'
import type { DesiredState } from '../../actors/domain/desired-state.ts'
import { REQUEST_PROCESSES_MAX } from '../../actors/domain/request-counts.ts'
import { VirtualClock } from '../../runtime/lib/ports/virtual-clock.ts'
import { emptyRecord } from '../store/group-record.ts'
import { HUNG_AFTER_POLLS, isBaking } from './bake.ts'
import { candidate, desire, generation, process, proofOf } from './group-driver.test.kit.ts'
import { GroupRuntime } from './group-runtime.ts'
import { reportOfGroup } from './group-views.ts'

class StallingClock extends VirtualClock {
  stalledMs = 0
  override monotonicMs(): number {
    return super.monotonicMs() + this.stalledMs
  }
}

/** Starts a group with an instant disk, and one process. Without a record, revision 1 is committed. */
function startNode(record = emptyRecord('web')) {
  const clock = new StallingClock()
  const runtime = new GroupRuntime(record, clock, (self, action) => {
    if (action.do === 'persist') self.dispatch({ type: 'PERSISTED' })
    if (action.do === 'obtain') self.dispatch({ type: 'OBTAINED', digest: action.generation.digest })
  })
  const want = (fields: Partial<DesiredState> = {}) =>
    runtime.dispatch({
      type: 'DESIRED',
      desire: desire({ committed: generation(1), watchRequests: true, ...fields }),
    })
  const active = () => runtime.state.record.active ?? { revision: 0, activation: 0 }
  const join = (name: string, instance = '1', canCount = true) => {
    const registration = { ...process(name, instance), ...(canCount && { requests: true as const }) }
    const events: unknown[] = []
    const acknowledge = () =>
      runtime.dispatch({
        type: 'ACKNOWLEDGED',
        registration,
        acknowledgement: { activation: active().activation, phase: 'applied', outcome: 'ok' },
      })
    const serve = (seconds: number, total = 10, failed = 0, revision = active().revision) => {
      for (let second = 0; second < seconds; second++) {
        clock.advanceBy(1_000)
        runtime.requests.record(registration, { counts: [{ revision, total, failed }] })
      }
    }
    runtime.listen(registration, event => events.push(event))
    runtime.dispatch({ type: 'REGISTERED', registration })
    acknowledge()
    return {
      registration,
      events,
      acknowledge,
      serve,
      leave: () => runtime.dispatch({ type: 'BYE', registration }),
    }
  }
  runtime.dispatch({ type: 'BOOTED', recovered: false, restarted: false })
  if (record.active === null) want()
  const shop = join('shop')
  const offer = (revision: number, { bakeMs = 2_000, committed = 1, isAcknowledged = true } = {}) => {
    const bake = { bakeMs, maxRestarts: 1, watchRequests: true }
    want({
      committed: generation(committed),
      candidate: { ...candidate(generation(revision), true), applyTimeoutMs: 60_000, bake },
    })
    if (isAcknowledged) shop.acknowledge()
  }
  const slots = (revision: number, list: 'recent' | 'baseline') =>
    runtime.requests
      .evidenceFor(revision)
      .processes[0]?.[list].map(({ total, failed }) => `${failed}/${total}`)
      .join(' ')
  const status = () =>
    reportOfGroup(runtime.state).progress?.reason ?? (isBaking(runtime.state.bake) ? 'baking' : 'baked')
  return { clock, runtime, want, join, shop, offer, slots, status }
}

test('the baseline stays frozen through a long bake and a restart of the process', t => {
  const { runtime, shop, join, offer, slots } = startNode()
  shop.serve(12)
  t.deepEqual([slots(2, 'recent'), slots(2, 'baseline')], ['0/50 0/50 0/20', ''])
  offer(2)
  shop.serve(6, 10, 1)
  t.is(slots(2, 'recent'), '5/50 1/10')
  shop.leave()
  join('shop', '2').serve(400)
  t.is(slots(2, 'baseline'), '0/50 0/50 0/20')
  t.is(slots(2, 'recent')?.split(' ').length, 36)
  t.is(runtime.requests.evidenceFor(2).candidateMs, 406_000)
})

test('a baseline has a committed candidate, but neither the requests nor the time of a rolled-back one', t => {
  const { shop, want, offer, slots } = startNode()
  shop.serve(5)
  offer(2)
  shop.serve(300, 10, 10)
  want()
  shop.serve(2, 10, 10, 2)
  shop.serve(4)
  offer(3)
  shop.serve(5, 20)
  offer(4, { committed: 3 })
  t.is(slots(4, 'baseline'), '0/100 0/40 0/50')
})

test('deferred counts leave no slot empty, and the bake ends at the next answer with counts', t => {
  const { clock, runtime, shop, offer, slots, status } = startNode()
  const defer = (expected: RegExp): void => {
    for (let poll = 0; poll < 4; poll++) {
      clock.advanceBy(1_000)
      runtime.requests.record(shop.registration, { counts: [], deferred: true })
      t.regex(`${status()} ${slots(2, 'recent')}`, expected)
    }
  }
  shop.serve(5)
  offer(2, { bakeMs: 5_000 })
  shop.serve(1, 0)
  shop.serve(1, 10)
  defer(/^baking 0\/10/)
  shop.serve(1, 50)
  defer(/^baked 0\/50/)
})

test('an open poll does not shorten the newest slot, and a late answer is spread over its gap', t => {
  const { clock, shop, slots } = startNode()
  shop.serve(5)
  clock.advanceBy(1_000)
  t.is(slots(2, 'recent'), '0/50')
  clock.advanceBy(8_000)
  shop.serve(1, 100, 4)
  t.is(slots(2, 'recent'), '2/50 2/50 0/50')
})

test('one poll is open at a time, clients that do not count get none, and only central ends the counting', t => {
  const { clock, runtime, shop, join, want } = startNode()
  const older = join('older', '1', false)
  runtime.dispatch({ type: 'PEER_COMMITTED', proof: proofOf(generation(2)) })
  clock.advanceBy(5_000)
  t.true(runtime.state.isFromPeer)
  t.deepEqual(shop.events, [{ event: 'count', group: 'web', routes: true, durations: true }])
  want({ watchRequests: false })
  t.deepEqual([shop.events.slice(1), older.events], [[{ event: 'count', group: 'web', stop: true }], []])
})

test('only names with requests are listed, and names that left make room', t => {
  const { runtime, shop, join, offer } = startNode()
  const names = () => runtime.requests.evidenceFor(2).processes.map(one => one.process)
  for (let index = 0; index <= REQUEST_PROCESSES_MAX; index++) {
    const job = join(`job-${index}`)
    job.serve(1)
    job.leave()
  }
  shop.serve(1, 0)
  t.deepEqual([names().length, names()[0]], [REQUEST_PROCESSES_MAX, 'job-1'])
  offer(2)
  t.deepEqual(names(), [])
})

for (const [total, outcome] of [
  [10, /^unhealthy: shop hung during the bake/],
  [0, /^baking$/],
] as const)
  test(`a process that hangs after ${total} requests does not finish a short bake`, t => {
    const { clock, shop, offer, status } = startNode()
    shop.serve(1, total)
    offer(2, { bakeMs: 100 })
    clock.advanceBy(HUNG_AFTER_POLLS * 1_000)
    t.is(status(), 'baking')
    clock.advanceBy(1_000)
    t.regex(status(), outcome)
  })

test('a slow reload, a long pause and a stall of the agent only delay the bake', t => {
  const { clock, shop, offer, status } = startNode()
  shop.serve(1)
  offer(2, { isAcknowledged: false })
  clock.advanceBy(40_000)
  shop.acknowledge()
  clock.stalledMs = 60_000
  clock.advanceBy(2_000)
  shop.serve(2)
  t.is(status(), 'baked')
  clock.advanceBy(10_000)
  t.is(status(), 'baking')
  shop.serve(1)
  t.is(status(), 'baked')
})

test('a program that was silent before the change is no evidence against it', t => {
  const { clock, shop, offer, status } = startNode()
  shop.serve(1)
  clock.advanceBy(5_000)
  offer(2)
  clock.advanceBy(60_000)
  t.is(status(), 'baked')
})

test('an unreachable program holds the bake, and does not fail the node', t => {
  const { clock, runtime, shop, offer, status } = startNode()
  shop.serve(1)
  offer(2)
  for (let second = 0; second < 60; second++) {
    clock.advanceBy(1_000)
    runtime.requests.record(shop.registration, { counts: [], unreachable: true })
  }
  t.is(status(), 'baking')
})

test('a restarted agent counts for its stored bake before central returns', t => {
  const before = startNode()
  before.offer(2, { bakeMs: 5_000 })
  const { shop, slots, status } = startNode(before.runtime.state.record)
  shop.serve(5, 10, 1)
  t.deepEqual([slots(2, 'recent'), slots(2, 'baseline'), status()], ['5/50', '', 'baked'])
})

test('a process that leaves between two polls still delivers its last counts', t => {
  const { runtime, shop, join, slots } = startNode()
  const worker = join('shop', '2')
  worker.serve(1)
  runtime.requests.record(worker.registration, { counts: [{ revision: 1, total: 3, failed: 2 }] })
  worker.leave()
  shop.serve(1, 0)
  t.is(slots(2, 'recent'), '2/13')
})

test('a process that hangs between rollouts is reported until it answers', t => {
  const { clock, runtime, shop, offer } = startNode()
  const isHung = () => reportOfGroup(runtime.state).programs?.[0]?.hung === true
  shop.serve(3)
  for (let poll = 0; poll <= HUNG_AFTER_POLLS; poll++) {
    t.false(isHung())
    clock.advanceBy(1_000)
  }
  offer(2, { isAcknowledged: false })
  t.true(isHung())
  shop.serve(2)
  t.false(isHung())
})

test('a restarted agent reports the hang of a process that served requests earlier', t => {
  for (const total of [10, 0]) {
    const before = startNode()
    before.shop.serve(3, total)
    const { clock, runtime, want } = startNode(before.runtime.state.record)
    want()
    clock.advanceBy((HUNG_AFTER_POLLS + 1) * 1_000)
    t.deepEqual(runtime.state.hung, total > 0 ? ['shop'] : [])
  }
})

test('the requests of an unlisted process that ended cleanly are no evidence', t => {
  const { runtime, join, shop, offer, want } = startNode()
  const report = join('report')
  report.serve(10)
  offer(2, { bakeMs: 60_000 })
  want({ ...runtime.state.desire, processes: ['shop'] })
  report.acknowledge()
  report.leave()
  shop.serve(15)
  t.deepEqual(
    runtime.requests.evidenceFor(2).processes.map(one => one.process),
    ['shop'],
  )
})

const AFTER_COMMIT = { revision: 2, committedAtMs: 0, exempt: [], cleared: [], soaking: true } as const
const SOAKING = { committed: generation(2), afterCommit: AFTER_COMMIT }

function flagOf({ runtime }: ReturnType<typeof startNode>) {
  return reportOfGroup(runtime.state).programs?.[0]?.failingSince
}

test('a baseline and a flag survive restarts of the agent, and end with the watch', t => {
  const first = startNode()
  first.shop.serve(20)
  first.want(SOAKING)
  first.shop.acknowledge()
  first.shop.serve(1)
  const second = startNode(first.runtime.state.record)
  second.want(SOAKING)
  second.shop.serve(40, 10, 2)
  const third = startNode(second.runtime.state.record)
  t.is(flagOf(third), 2)
  third.want({ committed: generation(2), watchRequests: false })
  t.deepEqual([flagOf(third), third.runtime.state.record.requests], [undefined, []])
})

test('a node without a baseline inherits one, and is flagged only if its own requests stay worse', t => {
  const count = { total: 200, failed: 10 }
  const after = (seconds: number, failed: number, { process = 'shop', usual = 0 } = {}) => {
    const node = startNode()
    if (usual > 0) node.shop.serve(20, 10, usual)
    const baselines = [{ process, onset: 2, count }]
    node.want({ committed: generation(3), afterCommit: { ...AFTER_COMMIT, revision: 3, baselines } })
    node.shop.acknowledge()
    node.shop.serve(seconds, 10, failed)
    return reportOfGroup(node.runtime.state).programs?.[0]
  }
  t.like(after(40, 4), { failingSince: 2, baseline: count, failingPercent: 40, refusing: undefined })
  for (const one of [
    after(60, 1),
    after(20, 4),
    after(40, 4, { process: 'cart' }),
    after(40, 4, { usual: 4 }),
  ])
    t.like(one, { requests: 'counted', failingSince: undefined, baseline: undefined })
})

test('a candidate is flagged only during a soak, and nothing is flagged unless central asks', t => {
  const { soaking: _, ...settled } = AFTER_COMMIT
  const flags = [AFTER_COMMIT, { ...AFTER_COMMIT, exempt: [3] }, settled, undefined].map(terms => {
    const node = startNode()
    const afterCommit = terms && {
      afterCommit: { ...terms, revision: 1, committedAtMs: node.clock.wallMs() },
    }
    node.want({ ...afterCommit, candidate: candidate(generation(3), true) })
    node.shop.acknowledge()
    node.shop.serve(40, 10, 10)
    return flagOf(node)
  })
  t.deepEqual(flags, [3, undefined, undefined, undefined])
})

test('the report distinguishes an idle process from one that counts nothing', t => {
  const { runtime, shop, join } = startNode()
  shop.serve(1)
  shop.serve(3_600, 0)
  join('django').serve(1, 0)
  join('nginx', '1', false)
  join('api').serve(2)
  t.deepEqual(
    Object.fromEntries(reportOfGroup(runtime.state).programs?.map(one => [one.process, one.requests]) ?? []),
    { shop: 'idle', django: 'uncounted', nginx: 'unsupported', api: 'counted' },
  )
})

test('the evidence of a restart for a trial has neither the old process nor the gap', t => {
  const { clock, runtime, shop, join, offer, slots } = startNode()
  shop.serve(10)
  offer(2, { isAcknowledged: false })
  const acknowledgement = { activation: 2, phase: 'applied', outcome: 'ok', restart: true } as const
  runtime.dispatch({ type: 'ACKNOWLEDGED', registration: shop.registration, acknowledgement })
  shop.serve(2, 10, 10)
  shop.leave()
  clock.advanceBy(90_000)
  t.deepEqual(runtime.requests.evidenceFor(2).processes, [])
  join('shop', '2').serve(5)
  t.deepEqual([slots(2, 'recent'), slots(2, 'baseline')], ['0/50', '0/50 0/50'])
  t.is(runtime.requests.evidenceFor(2).candidateMs, 5_000)
})

test("the output that konor run reads by default does not double an SDK's counts", t => {
  const { runtime, shop, offer, slots } = startNode()
  const wrapper = { ...process('shop', 'run'), requests: true, wrapper: true } as const
  runtime.dispatch({ type: 'REGISTERED', registration: wrapper })
  shop.serve(5)
  const counts = [{ revision: 1, total: 50, failed: 0 }]
  runtime.requests.record(wrapper, { counts, fromLog: true, byDefault: true })
  offer(2)
  t.is(slots(2, 'baseline'), '0/50')
})

test('a process is uncounted while its log is unreadable, and the evidence of lost traffic stays', t => {
  const { clock, runtime, shop, offer, slots } = startNode()
  const counting = () => reportOfGroup(runtime.state).programs?.[0]?.requests
  shop.serve(10)
  offer(2)
  for (let poll = 0; poll < 5; poll++) {
    clock.advanceBy(1_000)
    runtime.requests.record(shop.registration, { counts: [], fromLog: true, unreadable: true })
  }
  t.deepEqual([counting(), slots(2, 'baseline'), slots(2, 'recent')], ['uncounted', '0/50 0/50', '0/0'])
  shop.serve(2, 0)
  t.is(counting(), 'counted')
})

test('a process is uncounted after a minute without its metrics, but not during a restart', t => {
  const { clock, runtime, shop } = startNode()
  const countingAfter = (seconds: number) => {
    for (let poll = 0; poll < seconds; poll++) {
      clock.advanceBy(1_000)
      runtime.requests.record(shop.registration, { counts: [], unreachable: true })
    }
    return reportOfGroup(runtime.state).programs?.[0]?.requests
  }
  shop.serve(3)
  t.deepEqual([countingAfter(30), countingAfter(32)], ['counted', 'uncounted'])
})

test('a process lacks routes from its first success until it counts one', t => {
  const { runtime, shop } = startNode()
  const lacksRoutes = () => reportOfGroup(runtime.state).programs?.[0]?.withoutRoutes
  shop.serve(2, 10, 10)
  t.is(lacksRoutes(), undefined)
  shop.serve(2)
  t.true(lacksRoutes())
  const count = { total: 1, failed: 0 }
  runtime.requests.record(shop.registration, {
    counts: [{ revision: 1, ...count, routes: [{ route: 'GET /', ...count }] }],
  })
  shop.serve(2)
  t.is(lacksRoutes(), undefined)
})

test('an idle process keeps the time of its last request through a restart of the agent', t => {
  const { clock, runtime, shop } = startNode()
  shop.serve(2)
  const servedMs = clock.wallMs()
  shop.serve(3_610, 0)
  const restarted = startNode(runtime.state.record)
  restarted.want()
  restarted.shop.serve(2, 0)
  for (const { state } of [runtime, restarted.runtime])
    t.like(reportOfGroup(state).programs?.[0], { requests: 'idle', idleSinceMs: servedMs })
  restarted.shop.serve(2)
  t.is(reportOfGroup(restarted.runtime.state).programs?.[0]?.idleSinceMs, undefined)
})

test('an end is abrupt only on committed values, and one clean end outweighs it', t => {
  const { runtime, shop, join, offer, want } = startNode()
  const end = (type: 'BYE' | 'DISCONNECTED', { registration }: typeof shop, next: string) => {
    runtime.dispatch({ type, registration })
    return join('shop', next)
  }
  const ends = () => reportOfGroup(runtime.state).programs?.[0]?.ends
  offer(2)
  const second = end('DISCONNECTED', shop, '2')
  t.is(ends(), undefined)
  want({ committed: generation(2) })
  const third = end('DISCONNECTED', second, '3')
  t.is(ends(), 'abrupt')
  end('DISCONNECTED', end('BYE', third, '4'), '5')
  t.is(ends(), 'clean')
})

test('counts that end together with a change have stopped, and those that end by themselves have not', t => {
  const { runtime, shop, offer, want } = startNode()
  const haveStopped = () => reportOfGroup(runtime.state).programs?.[0]?.countsStopped
  shop.serve(20)
  shop.serve(70, 0)
  t.is(haveStopped(), undefined)
  shop.serve(20)
  offer(2)
  want({ committed: generation(2) })
  shop.serve(70, 0)
  t.true(haveStopped())
  offer(3, { committed: 2 })
  shop.serve(2, 0)
  t.true(haveStopped())
  shop.serve(2)
  t.is(haveStopped(), undefined)
})

/** Starts a bake of ten minutes, 400 ms into a second, with one process that counts no requests. */
function startQuietBake() {
  const node = startNode()
  node.shop.leave()
  const plain = node.join('plain', '1', false)
  node.clock.advanceBy(10_400)
  node.offer(2, { bakeMs: 600_000, isAcknowledged: false })
  plain.acknowledge()
  return node
}

test('a bake without counting processes skips its polls, and ends at the first second after its time', t => {
  const { clock, runtime, status } = startQuietBake()
  const dispatch = runtime.dispatch.bind(runtime)
  let steps = 0
  runtime.dispatch = input => {
    steps++
    dispatch(input)
  }
  clock.advanceBy(600_599)
  t.is(status(), 'baking')
  clock.advanceBy(1)
  t.is(status(), 'baked')
  clock.advanceBy(600_000)
  t.true(steps < 20, `${steps} steps`)
  t.is(clock.pending, 0)
})

test('a counting process that joins a quiet bake is polled each second, and fails it by hanging', t => {
  const { clock, join, status } = startQuietBake()
  clock.advanceBy(100_000)
  const late = join('late')
  late.serve(5)
  t.is(late.events.length, 5)
  clock.advanceBy((HUNG_AFTER_POLLS + 1) * 1_000)
  t.regex(status(), /late hung during the bake/)
})
