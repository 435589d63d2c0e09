import assert from 'node:assert/strict'
import { groupAddress, jobAddress, rolloutAddress } from '../../../../actors/domain/addresses.ts'
import { digestOfBytes } from '../../../../actors/domain/canonical/digest.ts'
import { gatherEvidence, policyCounts } from '../../../../actors/rollout/wave-evidence.ts'
import { GroupDriver } from '../../../../agent/groups/group-driver.test.kit.ts'
import type { Registration } from '../../../../agent/groups/group-service.ts'
import { desiredStateOf } from '../../../server/central/link-host/desired-state.ts'
import { excuseNotes } from '../../../server/central/reads/excuse-notes.ts'
import { groupView } from '../../../server/central/reads/group-view.ts'
import { contextOf, isInState } from '../../kernel/actor-record.ts'
import { NODE, ROOT, TestCore } from '../core.test.kit.ts'
import { inputOf } from '../input-of.ts'

const GROUP = 'living'
const STEP_MS = 10_000

/** The real core of an agent, with processes that acknowledge every revision at once. */
export class Host {
  readonly name: string
  readonly agent = new GroupDriver()
  readonly running = new Map<string, Registration>()
  /** The processes that reject every further revision. */
  readonly rejecting = new Set<string>()
  isOnline = true
  /** The agent falls back for a crash loop even if its node is excused. */
  ignoresExcuse = false
  /** The writes that the agent is `holding` never fail, and it does not report them. */
  hasHungDisk = false
  /** The processes that do not answer. */
  readonly silent = new Set<string>()
  readonly #acknowledged = new Map<Registration, number>()
  #instances = 0

  constructor(name: string) {
    this.name = name
  }

  start(process = 'web'): void {
    const registration = {
      group: GROUP,
      process,
      instance: String(++this.#instances),
      pid: 1,
      prepare: false,
    }
    this.running.set(process, registration)
    this.agent.register(registration)
  }

  stop(process = 'web', type: 'BYE' | 'DISCONNECTED' = 'BYE'): void {
    const registration = this.running.get(process)
    this.running.delete(process)
    if (registration) this.agent.send({ type, registration })
  }

  restart(process = 'web', type: 'BYE' | 'DISCONNECTED' = 'BYE'): void {
    this.stop(process, type)
    this.start(process)
  }

  setHealth(isHealthy: boolean): void {
    const status = {
      state: 'running',
      said: undefined,
      ...(!isHealthy && { unhealthy: 'probe failed' }),
    } as const
    for (const registration of this.running.values())
      this.agent.send({ type: 'STATUS', registration, status })
  }

  acknowledge(): void {
    const activation = this.agent.served?.activation ?? 0
    for (const one of this.running.values()) {
      if ((this.#acknowledged.get(one) ?? 0) === activation || this.silent.has(one.process)) continue
      this.#acknowledged.set(one, activation)
      this.agent.acknowledge(
        one,
        this.rejecting.has(one.process) ? { outcome: 'rejected', reason: 'bad' } : {},
      )
    }
  }
}

/** Connects hosts to a real leader. A host whose agent is `holding` its writes has a full disk. */
export class LivingFleet {
  readonly core: TestCore
  readonly hosts: Host[] = []
  revision = 0
  readonly #reports = new Map<Host, string>()
  #seq = 0

  private constructor(core: TestCore) {
    this.core = core
  }

  static async start(policy: object, size: number, spec: object = {}, core?: TestCore): Promise<LivingFleet> {
    const fleet = new LivingFleet(core ?? (await TestCore.start()))
    const documents = [
      ...['/living', '/living-eu'].map(path => ({
        kind: 'ConfigSet',
        metadata: { path },
        spec: { entries: { value: 0 } },
      })),
      { kind: 'Policy', metadata: { name: GROUP }, spec: policy },
      { kind: 'Group', metadata: { name: GROUP }, spec: { sets: ['/living'], policy: GROUP, ...spec } },
    ]
    await fleet.core.apply(
      documents.map(one => JSON.stringify({ apiVersion: 'konorkestra/v1', ...one })).join('\n---\n'),
    )
    await fleet.run(STEP_MS)
    while (fleet.hosts.length < size) await fleet.join()
    return fleet
  }

  get rollout() {
    return contextOf(this.core.record(rolloutAddress(GROUP, this.revision)))
  }

  get outcome(): string | undefined {
    return this.core.group(GROUP).revisions.find(({ revision }) => revision === this.revision)?.outcome
  }

  get view() {
    const { leader, clock } = this.core
    const now = { timeMs: leader.position.timeMs, wallMs: clock.wallMs() }
    return groupView(leader.view, this.core.record(groupAddress(GROUP)), now)
  }

  get note(): string {
    return excuseNotes(
      this.core.leader.view,
      contextOf(this.core.record(jobAddress(this.rollout.job))),
    ).join()
  }

  get updated(): Host[] {
    return this.hosts.filter(({ agent }) => agent.served?.revision === this.revision)
  }

  async join(labels?: Record<string, string>): Promise<Host> {
    const host = new Host(`host-${this.hosts.length + 1}`)
    const { name } = host
    const key = digestOfBytes(Buffer.from(name))
    const expiresAtMs = this.core.clock.wallMs() + STEP_MS
    const grant = { group: GROUP, ...(labels && { binds: { labels } }) }
    await this.core.submit(ROOT, 'create-token', {
      id: name,
      ...grant,
      uses: 1,
      expiresAtMs,
      secretDigest: key,
      idempotency: null,
    })
    await this.core.submit(NODE, 'redeem', { token: name, secretDigest: key, key, name })
    await this.core.submit(NODE, 'hello', { key, labels: labels ?? {}, platform: {}, version: '1' })
    this.hosts.push(host)
    await this.sync()
    host.start()
    await this.sync()
    return host
  }

  async setOnline(host: Host, isOnline: boolean): Promise<void> {
    host.isOnline = isOnline
    await this.core.liveness(isOnline ? 'alive' : 'offline', host.name)
    await this.sync()
  }

  async write(path = '/living', options = {}): Promise<void> {
    await this.run(STEP_MS)
    await this.core.set({ value: this.revision + 1 }, path, options)
    await this.core.quiet()
    this.revision = this.core.group(GROUP).lastRevision
    await this.sync()
  }

  async run(ms: number): Promise<void> {
    for (let leftMs = ms; leftMs > 0; leftMs -= STEP_MS) {
      await this.sync()
      for (const { agent } of this.hosts) agent.pass(STEP_MS)
      await this.sync()
      this.core.clock.advanceBy(STEP_MS)
      await this.sync()
    }
  }

  /** Calls `each` every ten seconds, and returns the outcome at the end of the rollout or of the time. */
  async finish(ms: number, each?: (step: number) => unknown): Promise<string | undefined> {
    for (let step = 0; step * STEP_MS < ms && this.outcome === 'pending'; step++) {
      await each?.(step)
      await this.run(STEP_MS)
    }
    return this.outcome
  }

  /** Exchanges desired states and reports until neither changes. */
  async sync(): Promise<void> {
    await this.core.quiet()
    const before = this.#seq
    for (const host of this.hosts.filter(({ isOnline }) => isOnline)) {
      const { view, position } = this.core.leader
      const desire = desiredStateOf(view, position, GROUP, host.name)
      const { excused: _, ...unexcused } = desire
      host.agent.send({ type: 'DESIRED', desire: host.ignoresExcuse ? unexcused : desire })
      await this.#report(host)
      host.acknowledge()
      await this.#report(host)
    }
    if (this.#seq > before) await this.sync()
  }

  async #report(host: Host): Promise<void> {
    const { report, held } = host.agent
    const text = JSON.stringify({
      ...report,
      group: GROUP,
      ...(held.length > 0 && !host.hasHungDisk && { unwritable: true }),
    })
    if (this.#reports.get(host) === text) return
    this.#reports.set(host, text)
    const input = inputOf(NODE, 'report', { node: host.name, seq: ++this.#seq, groups: [JSON.parse(text)] })
    await this.core.leader.submit(() => ({ input }))
    await this.core.quiet()
    this.#checkEvidence()
  }

  /** The counts that reports have updated must equal those of a new scan. */
  #checkEvidence(): void {
    const cohort = this.outcome === 'pending' ? this.rollout.cohort : undefined
    if (cohort?.evidence === undefined) return
    const nodes = this.core.leader.view.listBelow(`sub/${GROUP}/`).filter(one => isInState(one, 'following'))
    const { judged: _, ...kept } = cohort.evidence
    const { judged, bakes, owing, trouble } = gatherEvidence(
      this.rollout,
      nodes.map(one => contextOf(one)),
      kept.trouble?.affected,
    )
    const scanned = {
      ...this.rollout,
      cohort: { ...cohort, evidence: { ...kept, ...(judged && { judged }) } },
    }
    const [found, expected] = [this.rollout, scanned].map(one =>
      JSON.parse(JSON.stringify(policyCounts(one), (__, value) => value || undefined)),
    )
    assert.deepEqual(found, expected)
    const present = (tally: typeof trouble) => new Set(tally?.processes.filter(one => one.nodes !== 0))
    assert.deepEqual(present(kept.trouble), present(trouble))
    assert.equal(kept.trouble?.silent, trouble?.silent)
    assert.deepEqual(kept.bakes, bakes.slice(0, kept.bakes.length))
    if (bakes.length === kept.bakes.length)
      assert.deepEqual([kept.owing, kept.trouble?.overdue], [owing, trouble?.overdue])
  }
}

/** Adds an excused node, a vacated place, a young process and a mitigation to a golden journal. */
export async function recordLivingFleet(core: TestCore): Promise<void> {
  const fleet = await LivingFleet.start(
    { uses: 'gradual', with: { waves: [1, '100%'], bake: '1m', watchRequests: false } },
    6,
    {},
    core,
  )
  fleet.hosts[0]?.setHealth(false)
  await fleet.write()
  fleet.updated[0]?.stop()
  assert.equal(await fleet.finish(300_000, step => step === 10 && fleet.join()), 'committed')
  await fleet.write('/living', { urgent: true })
  assert.equal(fleet.outcome, 'committed')
}
