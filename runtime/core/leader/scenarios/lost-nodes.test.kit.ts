import { policyRunAddress, rolloutAddress } from '../../../../actors/domain/addresses.ts'
import { digestOfBytes } from '../../../../actors/domain/canonical/digest.ts'
import { watchRollouts } from '../../../monitoring/health/watch-rollouts.ts'
import { runAtOnce } from '../../kernel/slices.ts'
import { desiredStateOf } from '../../../server/central/link-host/desired-state.ts'
import { contextOf } from '../../kernel/actor-record.ts'
import { NODE, ROOT, SYSTEM, TestCore } from '../core.test.kit.ts'

export const MINUTE_MS = 60_000

/** The test fleets have no request counters to poll. */
export function gradualWith(options: object = {}): object {
  return {
    uses: 'gradual',
    with: { waves: [1, '50%', '100%'], bake: '1m', watchRequests: false, ...options },
  }
}

/** A custom policy that leaves its first wave on a timer, without a guard. */
export function timedWith(options: object = {}): object {
  const offer = (to: number | string) => [{ type: 'offer', params: { to } }, 'activate']
  const rollBack = (reason: string) => ({
    target: 'undone',
    actions: { type: 'rollback', params: { reason } },
  })
  const commit = (guard: string) => ({ guard, target: 'settled', actions: 'commit' })
  const on = { ABORT: rollBack('aborted') }
  const states = {
    one: {
      entry: offer(1),
      always: [commit('no-nodes'), { guard: 'any-rejected', ...rollBack('rejected') }],
      on,
      after: { '1m': 'all' },
    },
    all: {
      entry: offer('100%'),
      always: commit('offered-applied'),
      on,
      after: { '15m': rollBack('too slow') },
    },
    settled: { type: 'final', entry: 'finish' },
    undone: { type: 'final' },
  }
  return { machine: { initial: 'one', states }, with: options }
}

/** A group `fleet` whose nodes each run one process, and can die, leave and join. */
export class TestFleet {
  readonly core: TestCore
  readonly online = new Set<string>()
  #writes = 0
  #joins = 0

  private constructor(core: TestCore) {
    this.core = core
  }

  static async start(policy: object, size = 4, core?: TestCore): Promise<TestFleet> {
    const fleet = new TestFleet(core ?? (await TestCore.start()))
    const documents = [
      { kind: 'ConfigSet', metadata: { path: '/fleet' }, spec: { entries: { value: 0 } } },
      { kind: 'Policy', metadata: { name: 'fleet' }, spec: policy },
      { kind: 'Group', metadata: { name: 'fleet' }, spec: { sets: ['/fleet'], policy: 'fleet' } },
    ]
    await fleet.core.apply(
      documents.map(one => JSON.stringify({ apiVersion: 'konorkestra/v1', ...one })).join('\n---\n'),
    )
    await fleet.wait(1_000)
    for (let index = 1; index <= size; index++) await fleet.join(`old-${index}`)
    return fleet
  }

  get revision(): number {
    return this.core.group('fleet').lastRevision
  }

  get rollout() {
    return contextOf(this.core.record(rolloutAddress('fleet', this.revision)))
  }

  get outcome(): string | undefined {
    return this.core.group('fleet').revisions.find(({ kind }) => kind === 'apply')?.outcome
  }

  get alerts(): string {
    return runAtOnce(watchRollouts(this.core.leader.view, [], new Map(), 0))
      .flatMap(({ kind, summary }) =>
        kind === 'waiting-rollout' || kind === 'refused-requests' ? summary : [],
      )
      .join('\n')
  }

  /** The online nodes that central asks to run the candidate. */
  get offered(): string[] {
    const { view, position } = this.core.leader
    return [...this.online].filter(
      node => desiredStateOf(view, position, 'fleet', node).candidate?.activate === true,
    )
  }

  /** Starts a rollout, and returns its first node. */
  async write(options = {}): Promise<string> {
    await this.core.set({ value: ++this.#writes }, '/fleet', options)
    await this.core.quiet()
    return this.offered[0] ?? ''
  }

  async join(node: string, process: object | null = {}, labels = {}): Promise<void> {
    const token = `fleet-${++this.#joins}`
    const key = digestOfBytes(Buffer.from(token))
    const expiresAtMs = this.core.clock.wallMs() + MINUTE_MS
    await this.core.submit(ROOT, 'create-token', {
      id: token,
      group: 'fleet',
      uses: 1,
      expiresAtMs,
      secretDigest: key,
      idempotency: null,
    })
    await this.core.submit(NODE, 'redeem', { token, secretDigest: key, key, name: node })
    await this.core.submit(NODE, 'hello', { key, labels, platform: {}, version: '1' })
    this.online.add(node)
    await this.report(node, this.core.group('fleet').committed?.revision ?? 0, process)
  }

  /** Reports that a node has applied a revision. With null, it has no process. */
  async report(node: string, revision: number, process: object | null): Promise<void> {
    const running = { process: 'app', instance: '1', revision, state: 'running', sinceMs: 0 } as const
    this.core.programs.set(node, process === null ? [] : [{ ...running, ...process }])
    await this.core.applied('fleet', revision, node)
    await this.core.quiet()
  }

  async load(...nodes: string[]): Promise<void> {
    for (const node of nodes) await this.report(node, this.revision, { baking: true })
  }

  /** The offered nodes run the candidate for one bake. */
  async bake(): Promise<void> {
    const { offered, revision } = this
    await this.load(...offered)
    await this.wait(MINUTE_MS)
    for (const node of offered) await this.report(node, revision, {})
  }

  /** Returns the outcome after enough bakes for every wave. */
  async finish(): Promise<string | undefined> {
    for (let wave = 0; wave < 5 && this.outcome === 'pending'; wave++) await this.bake()
    return this.outcome
  }

  async kill(node: string, evidence = {}): Promise<void> {
    this.online.delete(node)
    await this.core.submit(SYSTEM, 'liveness', { changes: [{ node, to: 'offline', ...evidence }] })
    await this.core.quiet()
  }

  async leave(...nodes: string[]): Promise<void> {
    for (const node of nodes) this.online.delete(node)
    await this.core.liveness('left', ...nodes)
    await this.markAbsent(...nodes)
  }

  async markAbsent(...nodes: string[]): Promise<void> {
    await this.core.submit(SYSTEM, 'absence', { absent: nodes.map(node => ({ group: 'fleet', node })) })
    await this.core.quiet()
  }

  async revive(node: string): Promise<void> {
    this.online.add(node)
    await this.core.liveness('alive', node)
    await this.core.quiet()
  }

  async control(action: string): Promise<void> {
    await this.core.submit(ROOT, 'control', { group: 'fleet', action })
    await this.core.quiet()
  }

  /** Advances time in steps, so that a timer can start the next one. */
  async wait(ms: number): Promise<void> {
    for (let leftMs = ms; leftMs > 0; leftMs -= MINUTE_MS) {
      this.core.clock.advanceBy(Math.min(leftMs, MINUTE_MS))
      await this.core.quiet()
    }
  }
}

/** Adds lost nodes to a golden journal: a deferred timer, refills, two lost first waves, and then a busy key. */
export async function recordLostNodes(core: TestCore): Promise<void> {
  const fleet = await TestFleet.start(timedWith(), 5, core)
  await fleet.leave(await fleet.write())
  await fleet.leave(...fleet.offered)
  await fleet.wait(MINUTE_MS)
  await fleet.join('new')
  await fleet.kill('new')
  await fleet.kill(await fleet.write())
  await fleet.write()
  await fleet.control('resume')
  await fleet.finish()
  for (let write = 0; write < 6; write++) await fleet.write()
  await fleet.finish()
  await recordGuarded(fleet)
  await recordRepeatingWaves(fleet)
}

/** Adds a wave for each zone, steps with a node that joins, and the wave of the rest. */
async function recordRepeatingWaves(fleet: TestFleet): Promise<void> {
  // The previous rollback must end first.
  await fleet.wait(2 * MINUTE_MS)
  const replica = { role: 'replica' }
  const spec = gradualWith({ waves: [{ each: 'zone' }, { where: replica, step: 1 }] })
  await fleet.core.apply(
    JSON.stringify({ apiVersion: 'konorkestra/v1', kind: 'Policy', metadata: { name: 'fleet' }, spec }),
  )
  for (const zone of ['a', 'b']) await fleet.join(`zone-${zone}`, {}, { zone })
  await fleet.join('replica-1', {}, replica)
  await fleet.write({ supersede: true })
  await fleet.join('replica-2', {}, replica)
  if ((await fleet.finish()) !== 'committed' || fleet.rollout.cohort?.wave !== 5)
    throw new Error('the rollout did not commit after five waves')
}

/** Adds a skipped wave, a pause for unclear requests, and a rollback for failed ones. */
async function recordGuarded(fleet: TestFleet): Promise<void> {
  const { core } = fleet
  const spec = { uses: 'guarded', with: { waves: [1, 1, '100%'], bake: '1m', progressTimeout: '1m' } }
  await core.apply(
    JSON.stringify({ apiVersion: 'konorkestra/v1', kind: 'Policy', metadata: { name: 'fleet' }, spec }),
  )
  const count = { total: 50, failed: 1 }
  core.checkFields = {
    requests: { latest: { changed: count, unchanged: count }, finding: 'as told', isUnjudged: false },
  }
  await fleet.write({ supersede: true })
  for (const verdict of ['passed', 'unknown']) {
    core.verdict = verdict
    await fleet.bake()
  }
  await fleet.wait(MINUTE_MS)
  const { group, revision } = fleet.rollout
  const { requestsSeq } = contextOf(core.record(policyRunAddress(group, revision)))
  const result = { isSuspect: true, finding: 'as told' }
  await core.submit(SYSTEM, 'request-verdict', { group, revision, requestsSeq, hasFailed: false, result })
  core.verdict = 'failed'
  await fleet.control('resume')
  Object.assign(core, { verdict: 'passed', checkFields: {} })
}
