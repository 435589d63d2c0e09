import test from 'ava'
import { outstandingOf } from '../../actors/domain/counts.ts'
import { candidate, generation, GroupDriver, process } from './group-driver.test.kit.ts'
import type { Registration } from './group-service.ts'

const BAKE_MS = 300_000
const WORKERS = 4
type End = 'fails' | 'is killed' | 'leaves'

/** A node on revision 1 whose supervisor replaces each worker that ends. */
class Pool {
  readonly driver = new GroupDriver()
  readonly #workers: Registration[] = []
  #started = 0

  constructor() {
    this.driver.desire({ committed: generation(1) })
    this.fill()
  }

  fill(): void {
    while (this.#workers.length < WORKERS) {
      const worker = process('shop', String(this.#started++))
      this.#workers.push(worker)
      this.driver.register(worker)
      this.driver.acknowledge(worker)
    }
  }

  end(how: End, count = 1): void {
    for (const registration of this.#workers.splice(0, count)) {
      const status = { state: 'failed', said: 'division by zero' } as const
      if (how === 'fails') this.driver.send({ type: 'STATUS', registration, status })
      this.driver.send({ type: how === 'leaves' ? 'BYE' : 'DISCONNECTED', registration })
    }
  }

  /** Replaces the oldest worker after each pause. */
  cycle(how: End, times: number, pauseMs: number): void {
    for (let ends = 0; ends < times; ends++) {
      this.driver.pass(pauseMs)
      this.end(how)
      this.fill()
    }
  }

  offer(revision: number, { isUrgent = false } = {}): void {
    const offered = { ...candidate(generation(revision), true), bake: { bakeMs: BAKE_MS, maxRestarts: 1 } }
    this.driver.pass(1)
    this.driver.desire({
      committed: generation(1),
      candidate: offered,
      immediate: isUrgent ? [revision] : [],
    })
    for (const worker of this.#workers) this.driver.acknowledge(worker)
  }

  get verdict(): string | undefined {
    const { report } = this.driver
    if (report.progress?.phase === 'rejected') return report.progress.reason
    return outstandingOf(report) === undefined ? 'baked' : 'baking'
  }
}

const FAILED = 'crash-loop: shop crashed 2 times during the bake: division by zero'

for (const pauseMs of [1_000, BAKE_MS - 1])
  test(`workers that fail one after another, ${pauseMs} ms apart, fail the node`, t => {
    const pool = new Pool()
    pool.offer(2)
    pool.cycle('fails', WORKERS, pauseMs)
    t.is(pool.verdict, 'baking')
    pool.cycle('fails', 1, pauseMs)
    t.is(pool.verdict, FAILED)
    t.is(pool.driver.served?.revision, 1)
  })

for (const how of ['leaves', 'is killed'] as const)
  test(`a pool finishes its bake on time if each worker ${how}`, t => {
    const pool = new Pool()
    pool.offer(2)
    pool.cycle(how, 30, BAKE_MS / 30)
    t.is(pool.verdict, 'baked')
  })

for (const count of [1, WORKERS - 1, WORKERS])
  test(`${count} workers that fail together are one crash, and start the bake again`, t => {
    const pool = new Pool()
    pool.offer(2)
    pool.driver.pass(BAKE_MS)
    pool.end('fails', count)
    pool.fill()
    pool.driver.pass(BAKE_MS - 1)
    t.like(pool.driver.report.programs?.[0], { crashes: 1, baking: true })
    pool.driver.pass(1)
    t.is(pool.verdict, 'baked')
  })

for (const [pauseMs, verdict] of [
  [20_000, 'baked'],
  [2_000, FAILED],
] as const)
  test(`workers that failed every 30 s before the change now fail every ${pauseMs} ms`, t => {
    const pool = new Pool()
    pool.cycle('fails', 6, 30_000)
    pool.offer(2)
    pool.cycle('fails', BAKE_MS / pauseMs, pauseMs)
    t.is(pool.verdict, verdict)
  })

test('failures of workers that predate a mitigation never count against it', t => {
  const pool = new Pool()
  pool.cycle('fails', 1, 30_000)
  pool.offer(2, { isUrgent: true })
  pool.cycle('fails', 100, BAKE_MS / 100)
  t.is(pool.verdict, 'baked')
})

test('the failures on a rejected candidate do not excuse those on the next', t => {
  const pool = new Pool()
  for (const revision of [2, 3]) {
    pool.offer(revision)
    pool.cycle('fails', WORKERS + 1, 1_000)
    t.is(pool.verdict, FAILED)
  }
})
