import { env } from 'node:process'
import test from 'ava'
import * as fc from 'fast-check'
import type { Digest } from '../../actors/domain/canonical/digest.ts'
import { sameGeneration } from '../store/group-record.ts'
import type { GroupState } from './group-state.ts'
import { GroupDriver, candidate, generation, process } from './group-driver.test.kit.ts'

/**
 * Property tests of a group's core under any interleaving of desired states, processes, a slow disk and link, crashes
 * and time. The observer keeps an independent model and sees only the core's inputs and outputs.
 */
const PROCESSES = ['a', 'b'] as const
const INSTANCES = ['1', '2', '3', '4'] as const

/** Multiplies the number of interleavings in the full test run. */
const RUNS_FACTOR = env['KONOR_TEST'] === 'full' ? 20 : 1

const revision = fc.integer({ min: 1, max: 8 })
const name = fc.constantFrom(...PROCESSES)
const instance = fc.constantFrom(...INSTANCES)
const command = fc.oneof(
  { weight: 3, arbitrary: fc.record({ do: fc.constant('commit'), revision }) },
  { weight: 4, arbitrary: fc.record({ do: fc.constant('offer'), revision, activate: fc.boolean() }) },
  { weight: 4, arbitrary: fc.record({ do: fc.constant('register'), name, instance, prepare: fc.boolean() }) },
  { weight: 6, arbitrary: fc.record({ do: fc.constant('ack'), name, instance, ok: fc.boolean() }) },
  { weight: 3, arbitrary: fc.record({ do: fc.constant('prepare'), name, instance, ok: fc.boolean() }) },
  { weight: 2, arbitrary: fc.record({ do: fc.constantFrom('bye', 'break'), name, instance }) },
  { weight: 8, arbitrary: fc.record({ do: fc.constant('release') }) },
  { weight: 1, arbitrary: fc.record({ do: fc.constantFrom('crash', 'link-up', 'link-down', 'retry') }) },
  { weight: 1, arbitrary: fc.record({ do: fc.constant('damage'), revision }) },
  { weight: 2, arbitrary: fc.record({ do: fc.constant('pass'), ms: fc.integer({ min: 1, max: 12_000 }) }) },
)
/** Mostly processes that connect, acknowledge and disconnect while successive revisions are offered. */
const ok = fc.integer({ min: 0, max: 9 }).map(draw => draw > 0)
const conversation = fc.oneof(
  { weight: 3, arbitrary: fc.record({ do: fc.constant('offer'), revision, activate: fc.constant(true) }) },
  {
    weight: 5,
    arbitrary: fc.record({ do: fc.constant('register'), name, instance, prepare: fc.constant(false) }),
  },
  { weight: 16, arbitrary: fc.record({ do: fc.constant('ack'), name, instance, ok }) },
  { weight: 3, arbitrary: fc.record({ do: fc.constantFrom('bye', 'break'), name, instance }) },
  { weight: 1, arbitrary: fc.record({ do: fc.constantFrom('crash', 'link-up', 'retry') }) },
)
type Command = typeof command extends fc.Arbitrary<infer T> ? T : never

/** A black-box model of the group. */
class Observer {
  readonly driver = new GroupDriver()
  /** The digests that central has ever allowed to be active. */
  readonly allowed = new Set<Digest>()
  /** The generation that each activation number has identified. */
  readonly named = new Map<number, string>()
  /** The digests that were persisted as applied. */
  readonly applied = new Set<Digest>()
  readonly connected = new Map<string, { name: string; instance: string; prepare: boolean; acked: number }>()
  /** Crashes minus replacements since the activation, by process. */
  dead = new Map<string, number>()
  /** The same count, including crashes before the activation. No time passes that would expire them. */
  readonly away = new Map<string, number>()
  /** The agent restarted, and no time has passed since. */
  restarted = false
  activation = 0
  revision = 0
  committed = 1
  offered: { revision: number; activate: boolean } | null = null
  retry = 0

  constructor() {
    this.driver.holding = true
    this.#desire()
  }

  take(step: Command): void {
    const { driver } = this
    switch (step.do) {
      case 'commit':
        this.committed = Math.max(this.committed, (step as { revision: number }).revision)
        this.offered = null
        return this.#desire()
      case 'offer': {
        const { revision: offered, activate } = step as { revision: number; activate: boolean }
        this.offered = { revision: this.committed + offered, activate }
        return this.#desire()
      }
      case 'retry':
        this.retry++
        return this.#desire()
      case 'register':
        return this.#register(step as { name: string; instance: string; prepare: boolean })
      case 'ack':
        return this.#ack(step as { name: string; instance: string; ok: boolean })
      case 'prepare': {
        const { name: of, instance: at, ok } = step as { name: string; instance: string; ok: boolean }
        return driver.acknowledge(process(of, at), { phase: 'prepare', outcome: ok ? 'ok' : 'rejected' })
      }
      case 'bye':
      case 'break':
        return this.#leave(step as { do: string; name: string; instance: string })
      case 'release':
        return driver.release()
      case 'crash':
        this.connected.clear()
        this.dead.clear()
        this.away.clear()
        driver.crash()
        this.restarted = driver.served !== undefined
        return
      case 'link-up':
        return driver.send({ type: 'LINK_UP' })
      case 'link-down':
        return driver.send({ type: 'LINK_DOWN' })
      case 'damage':
        driver.damaged.add(generation((step as { revision: number }).revision).digest)
        return
      case 'pass':
        return driver.pass((step as { ms: number }).ms)
    }
  }

  #desire(): void {
    const { committed, offered, retry } = this
    const wanted = offered === null ? null : candidate(generation(offered.revision), offered.activate)
    this.allowed.add(generation(committed).digest)
    if (wanted?.activate === true) this.allowed.add(wanted.digest)
    this.driver.desire({ committed: generation(committed), candidate: wanted, retry })
  }

  #register(one: { name: string; instance: string; prepare: boolean }): void {
    const key = `${one.name}/${one.instance}`
    if (!this.connected.has(key)) {
      const dead = this.dead.get(one.name) ?? 0
      this.dead.set(one.name, Math.max(0, dead - 1))
      this.away.set(one.name, Math.max(0, (this.away.get(one.name) ?? 0) - 1))
      this.connected.set(key, { ...one, acked: 0 })
    }
    this.driver.register(process(one.name, one.instance, one.prepare))
  }

  #ack(one: { name: string; instance: string; ok: boolean }): void {
    const connection = this.connected.get(`${one.name}/${one.instance}`)
    const served = this.driver.served
    if (connection !== undefined && one.ok && served !== undefined) connection.acked = served.activation
    const outcome = one.ok ? 'ok' : 'rejected'
    this.driver.acknowledge(process(one.name, one.instance), { outcome })
  }

  #leave(one: { do: string; name: string; instance: string }): void {
    const key = `${one.name}/${one.instance}`
    const connection = this.connected.get(key)
    const registration = process(one.name, one.instance)
    this.connected.delete(key)
    if (one.do === 'bye') return this.driver.send({ type: 'BYE', registration })
    if (connection !== undefined) this.away.set(one.name, (this.away.get(one.name) ?? 0) + 1)
    const owed = connection !== undefined && connection.acked !== this.driver.served?.activation
    if (owed) this.dead.set(one.name, (this.dead.get(one.name) ?? 0) + 1)
    this.driver.send({ type: 'DISCONNECTED', registration })
  }
}

/** Returns the property that the observable state violates, if any. */
function findViolation(observer: Observer, wasPending: number | undefined): string | undefined {
  const { driver } = observer
  const { served, report } = driver
  const invariant = brokenInvariant(driver.state)
  if (invariant !== undefined) return `it does not hold that ${invariant}`
  for (const { event } of driver.pushed.splice(0))
    if ('state' in event) {
      const { activation, digest, revision: of } = event.state
      const description = `${of} ${digest}`
      if ((observer.named.get(activation) ?? description) !== description)
        return `activation ${activation} names two generations`
      observer.named.set(activation, description)
      if (event.event === 'change' && activation < observer.activation)
        return 'a change with a lower activation'
    }
  const { progress } = report
  if (progress?.phase === 'staged' && !driver.stored.has(generation(progress.revision).digest))
    return 'staged, but its bundle is not on disk'
  if (served === undefined) return undefined
  if (!driver.stored.has(served.digest)) return 'served, but its bundle is not on disk'
  const description = `${served.revision} ${served.digest}`
  if ((observer.named.get(served.activation) ?? description) !== description)
    return 'one activation, two generations'
  observer.named.set(served.activation, description)
  if (served.digest !== generation(served.revision).digest) return 'a mix of two revisions is served'
  if (served.activation < observer.activation) return 'the activation number fell'
  if (!observer.allowed.has(served.digest)) return 'a generation that was never to be activated is served'
  if (driver.disk.active?.activation !== served.activation) return 'what is served is not what is on disk'
  const isNew = served.activation > observer.activation
  if (isNew && served.revision < observer.revision && report.fallback === null)
    return 'backward without a word'
  if (isNew) observer.dead = new Map(observer.away)
  observer.activation = served.activation
  observer.revision = served.revision
  const { active } = driver.state.record
  if (active?.outcome !== 'applied') return undefined
  observer.applied.add(active.digest)
  if (wasPending !== active.activation) return undefined
  return missingAcknowledgement(observer, active.activation)
}

/** Returns the first violated invariant of those documented on `GroupState` and `GroupRecord`. */
function brokenInvariant(state: GroupState): string | undefined {
  const { record, writing, preparing, prepared, applying, guard, desire } = state
  const { activation, active, good, previous, pinned, refused } = record
  const promised = preparing?.round.activation ?? prepared?.activation ?? 0
  const invariants = {
    'activation numbers never fall': writing === null || writing.record.activation >= activation,
    'a candidate is preparing or prepared': preparing === null || prepared === null,
    'a promised number is on disk': promised <= activation,
    'applying is about what is active': applying === null || applying.activation === active?.activation,
    'the guard has something to guard': guard === null || active !== null,
    'peers pass on no candidate': !state.isFromPeer || desire?.candidate === null,
    'nothing is fresh without a link': state.staleSinceMs !== null || state.linked,
    'the active number was given out': active === null || active.activation <= activation,
    'what is applied is good': active?.outcome !== 'applied' || sameGeneration(active, good),
    'what is pending is pinned': active?.outcome !== 'pending' || pinned?.revision === active.revision,
    'previous is not good': previous === null || !sameGeneration(previous, good),
    'a revision is refused once':
      new Set(refused.map(one => `${one.timeline}/${one.revision}`)).size === refused.length,
  }
  return Object.entries(invariants).find(([, holds]) => !holds)?.[0]
}

/** Returns a violation if the node reports applied while a process has yet to acknowledge. */
function missingAcknowledgement(observer: Observer, activation: number): string | undefined {
  // A process that registers while the outcome is being written does not have to acknowledge.
  if (observer.driver.holding) return undefined
  for (const [key, connection] of observer.connected)
    if (connection.acked !== activation) return `applied, but ${key} owes`
  if (observer.restarted) return 'applied before anybody could be back after a restart'
  for (const [process, count] of observer.dead) if (count > 0) return `applied, but ${process} may be back`
  return undefined
}

test('the activation invariants hold under any interleaving', async t => {
  await t.notThrowsAsync(
    fc.assert(
      fc.property(fc.array(command, { maxLength: 80 }), fc.boolean(), (commands, carries) => {
        const observer = new Observer()
        observer.driver.inlinesBundles = carries
        for (const step of commands) {
          observer.take(step)
          const reason = findViolation(observer, undefined)
          if (reason !== undefined) throw new Error(reason)
        }
      }),
      { numRuns: 375 * RUNS_FACTOR, seed: 1 },
    ),
  )
})

test('with an instant disk, applied implies that every required acknowledgement was resolved', async t => {
  let seen = 0
  await fc.assert(
    fc.property(fc.array(conversation, { minLength: 40, maxLength: 120 }), commands => {
      const observer = new Observer()
      while (observer.driver.held.length > 0) observer.driver.release()
      observer.driver.holding = false
      for (const step of commands as Command[]) {
        const { active } = observer.driver.state.record
        const pending = active?.outcome === 'pending' ? active.activation : undefined
        observer.take(step)
        const now = observer.driver.state.record.active
        if (pending !== undefined && now?.activation === pending && now.outcome === 'applied') seen++
        const reason = findViolation(observer, pending)
        if (reason !== undefined) throw new Error(reason)
      }
    }),
    { numRuns: 150 * RUNS_FACTOR, seed: 1 },
  )
  t.true(seen > 25, 'too few cases exercised the property')
})

test('after a crash at any point the node serves what was applied, and never reuses an activation number', async t => {
  await t.notThrowsAsync(
    fc.assert(
      fc.property(fc.array(command, { minLength: 10, maxLength: 60 }), commands => {
        const observer = new Observer()
        for (const step of commands) {
          observer.take(step)
          findViolation(observer, undefined)
          const { driver } = observer
          const restarted = new GroupDriver()
          restarted.disk = driver.disk
          for (const digest of driver.stored) restarted.stored.add(digest)
          for (const digest of driver.damaged) restarted.damaged.add(digest)
          restarted.crash()
          const { served, report } = restarted
          if (served === undefined) continue
          if (!observer.applied.has(served.digest)) throw new Error('a restart serves what was never applied')
          const before = driver.disk.active
          if (before?.activation === served.activation) {
            if (before.digest !== served.digest) throw new Error('a number with two generations')
          } else if (observer.named.has(served.activation)) throw new Error('a number was used again')
          else if (report.fallback === null) throw new Error('a fallback without a word')
        }
      }),
      { numRuns: 100 * RUNS_FACTOR, seed: 1 },
    ),
  )
})

test('once faults stop and central is reachable, the node runs the committed revision or reports why not', async t => {
  await t.notThrowsAsync(
    fc.assert(
      fc.property(fc.array(command, { maxLength: 60 }), commands => {
        const observer = new Observer()
        for (const step of commands) observer.take(step)
        const { driver } = observer
        while (driver.held.length > 0) driver.release()
        driver.holding = false
        driver.damaged.clear()
        driver.send({ type: 'LINK_UP' })
        observer.take({ do: 'commit', revision: observer.committed } as Command)
        for (let rounds = 0; rounds < 20; rounds++) driver.pass(30_000)
        const { progress, active, digest } = driver.report
        const wanted = generation(observer.committed)
        if (progress?.phase === 'applied' && active === wanted.revision && digest === wanted.digest) return
        if (progress?.phase === 'rejected' && (progress.reason ?? '') !== '') return
        throw new Error(`neither there nor a reason: ${JSON.stringify(driver.report)}`)
      }),
      { numRuns: 200 * RUNS_FACTOR, seed: 1 },
    ),
  )
})
