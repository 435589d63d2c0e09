import { derivedRing } from '../../lib/sealing/key-ring.ts'
import { Seals } from '../../lib/sealing/seals.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import type { GroupContext } from '../../../actors/group/context.ts'
import type { JobContext } from '../../../actors/job/context.ts'
import type { Address } from '../../../actors/domain/address.ts'
import {
  CLUSTER,
  groupAddress,
  jobAddress,
  nodeAddress,
  rolloutAddress,
} from '../../../actors/domain/addresses.ts'
import { digestOfBytes } from '../../../actors/domain/canonical/digest.ts'
import type { GroupReport, ProcessReport, Progress } from '../../../actors/domain/report.ts'
import { MemoryJournal } from '../../journal/memory-journal.ts'
import type { Journal } from '../../journal/journal.ts'
import { contextOf, stateValueOf } from '../kernel/actor-record.ts'
import type { Input } from '../kernel/input.ts'
import type { Kernel } from '../kernel/kernel.ts'
import { parseManifests } from '../manifest/parse-manifests.ts'
import { noFaults } from '../../lib/ports/fault-points.ts'
import { silentLogger } from '../../lib/ports/logger.ts'
import { SeededRandom } from '../../lib/ports/seeded-random.ts'
import { VirtualClock } from '../../lib/ports/virtual-clock.ts'
import { createLeader } from './create-leader.ts'
import type { RunningLeader } from './leader.ts'
import type { Caller } from '../contract/caller.ts'
import type { ApplyOptions } from '../contract/writes.ts'
import { openKernel } from './open-kernel.ts'
import { pureSteps } from './pure-steps.ts'
import { inputOf, uncheckedInput } from './input-of.ts'
import { plainJob } from './prepare/plan/job-input.ts'
import { prepareApply, prepareEntries } from './prepare/prepare-apply.ts'
import { prepareUndo } from './prepare/undo/prepare-undo.ts'
import { prepareRetry } from './prepare/prepare-held.ts'
import { startStepRunner, type StepRunner } from './step-runner.ts'
import type { CommandName } from './commands/commands.ts'
import { KINDS } from '../../kinds.ts'
import { REGISTRY } from '../../modules.ts'
import type { JobRequest } from './preparation.ts'

export const ADMIN: Caller = { principal: 'key/admin', scopes: ['admin'] }
/** The root key, which Namespaces do not restrict. */
export const ROOT: Caller = { principal: 'key/first', scopes: ['admin'] }
export const NODE: Caller = { principal: 'node/any', scopes: ['node'] }
export const SYSTEM: Caller = { principal: 'system', scopes: ['system'] }

/** A real leader, kernel and step runner, on an in-memory journal and a virtual clock. */
export class TestCore {
  /** Reports then have the digest of their revision, so central knows which ones changed a node's values. */
  reportsDigests = false
  readonly clock: VirtualClock
  readonly journal: Journal
  readonly kernel: Kernel
  readonly leader: RunningLeader
  /** The verdict that checks return. */
  verdict = 'passed'
  /** Further fields of their `CHECKED` event. */
  checkFields = {}
  /** Called whenever the leader pauses a large fold. */
  betweenSlices = (): void => {}
  readonly #runner: StepRunner
  readonly #seqs = new Map<string, number>()
  /** The process reports that each node's agent sends from now on. */
  readonly programs = new Map<string, readonly ProcessReport[]>()
  readonly #random: SeededRandom
  #jobs = 0

  private constructor(clock: VirtualClock, journal: Journal, kernel: Kernel, seed: string) {
    this.clock = clock
    this.journal = journal
    this.kernel = kernel
    this.#random = new SeededRandom(seed)
    const { timeline, epoch } = kernel.position
    this.leader = createLeader({
      registry: REGISTRY,
      seals: new Seals(derivedRing(new Uint8Array(32))),
      kernel,
      journal,
      clock,
      random: this.#random.fork('leader'),
      logger: silentLogger,
      faults: noFaults,
      timeline,
      epoch: epoch + 1,
      holdDeadlinesMs: 1_000,
      yieldControl: async () => this.betweenSlices(),
      onDeposed(cause) {
        throw cause
      },
    })
    this.#runner = startStepRunner({
      leader: this.leader,
      executors: {
        ...pureSteps,
        notice: {
          class: 'pure',
          perform: () => Promise.resolve(() => ({ event: { type: 'DELIVERED' } })),
          failed: () => ({ type: 'UNDELIVERED', reason: '' }),
        },
        check: {
          class: 'pure',
          perform: () =>
            Promise.resolve(() => ({
              event: { type: 'CHECKED', verdict: this.verdict, findings: ['as told'], ...this.checkFields },
            })),
          failed: () => ({ type: 'CHECKED', verdict: 'unknown', findings: [] }),
        },
      },
      clock,
      random: this.#random.fork('steps'),
      logger: silentLogger,
      faults: noFaults,
    })
  }

  static async start(journal: Journal = new MemoryJournal(), seed = 'engine'): Promise<TestCore> {
    const { kernel } = await openKernel(REGISTRY, journal)
    const core = new TestCore(new VirtualClock(), journal, kernel, `${seed}/${kernel.position.epoch}`)
    await core.submit(SYSTEM, 'claim', {})
    // A journal that a central created already has its cluster actor.
    if (kernel.state.get(CLUSTER) === undefined)
      await core.submit(SYSTEM, 'bootstrap', {
        id: 'c1',
        keys: [{ id: 'first', digest: 'ff', scopes: ['admin'] }],
      })
    return core
  }

  async stop(): Promise<void> {
    this.#runner.stop()
    await this.leader.stop()
  }

  /** Creates the request for the next job. Job IDs are j1, j2 and so on. */
  request(action: string, options: ApplyOptions = {}, caller: Caller = ADMIN): JobRequest {
    return { id: `j${++this.#jobs}`, caller, action, options }
  }

  /** Resolves when the input queue and the outbox are empty. */
  async quiet(): Promise<void> {
    do await new Promise(resolve => setImmediate(resolve))
    while (this.leader.waiting > 0 || this.leader.view.effects().size > 0)
  }

  submit(caller: Caller, route: CommandName, body: object) {
    return this.leader.submit(() => ({ input: uncheckedInput(caller, route, body) }))
  }

  /** Applies manifests, and returns the job's ID once it is accepted. */
  async apply(text: string, options: ApplyOptions = {}, caller: Caller = ADMIN): Promise<string> {
    const documents = parseManifests([{ file: 'test.yaml', text }], KINDS)
    const request = this.request('apply', options, caller)
    const { body } = await this.leader.submit(preparation => prepareApply(preparation, request, documents))
    return (body as { job: string }).job
  }

  /** Sets keys of a path, and returns the job's ID. A job queues behind jobs that change other keys. */
  async set(
    set: Readonly<Record<string, CborValue>>,
    path = '/a',
    options: ApplyOptions = {},
  ): Promise<string> {
    const request = this.request(
      'config.change',
      options,
      options.urgent ? { ...ADMIN, message: 'outage' } : undefined,
    )
    await this.leader.submit(preparation => prepareEntries(preparation, request, { path, set, remove: [] }))
    return request.id
  }

  async rollback(group: string, to: number | null = null): Promise<string> {
    const request = this.request('rollback')
    const job = plainJob(request, 'rollback', [group], [])
    const { body } = await this.submit(ADMIN, 'rollback', { job, group, to, idempotency: null })
    return (body as { job: string }).job
  }

  async undo(undoes: string): Promise<string> {
    const request = { ...this.request('job.undo'), undoes }
    await this.leader.submit(preparation => prepareUndo(preparation, request))
    return request.id
  }

  async retry(group: string): Promise<string> {
    const request = this.request('retry')
    const { body } = await this.leader.submit(preparation => prepareRetry(preparation, request, group))
    return (body as { job: string }).job
  }

  async deleteGroup(group: string): Promise<void> {
    const job = plainJob(this.request('group.delete', {}, ROOT), 'delete-group', [group], [`group/${group}`])
    await this.submit(ROOT, 'delete-group', { job, group })
    await this.quiet()
  }

  /** Joins nodes to a group with one multi-use token. */
  async join(group: string, ...nodes: readonly string[]): Promise<void> {
    await this.joinAs(ADMIN, group, ...nodes)
  }

  /** Like `join`, with a token that this caller creates. */
  async joinAs(by: Caller, group: string, ...nodes: readonly string[]): Promise<void> {
    const id = `t-${group}-${nodes.join('-')}`
    const secretDigest = digestOfBytes(Buffer.from(id))
    const expiresAtMs = this.clock.wallMs() + 3_600_000
    await this.submit(by, 'create-token', {
      id,
      group,
      uses: nodes.length,
      expiresAtMs,
      secretDigest,
      idempotency: null,
    })
    for (const name of nodes) {
      const key = digestOfBytes(Buffer.from(name))
      await this.submit(NODE, 'redeem', { token: id, secretDigest, key, name })
      await this.submit(NODE, 'hello', { key, labels: {}, platform: {}, version: '1' })
    }
  }

  /** Sends one report in which a node has applied these revisions, in this order. */
  async appliedTogether(
    node: string,
    ...revisions: readonly (readonly [group: string, revision: number])[]
  ): Promise<void> {
    const inputs = revisions.map(([group, revision]) =>
      this.#report(node, group, { revision, phase: 'applied' }, revision),
    )
    const groups = inputs.flatMap(({ body }) => (body as unknown as { groups: CborValue[] }).groups)
    const last = inputs.at(-1)
    if (last !== undefined)
      await this.leader.submit(() => ({ input: { ...last, body: { ...(last.body as object), groups } } }))
  }

  /** Sends one node's report for one group. */
  async report(node: string, group: string, progress: Progress | null, active: number | null): Promise<void> {
    await this.leader.submit(() => ({ input: this.#report(node, group, progress, active) }))
  }

  /** Like `report`, but as a fact that may share its record with others. */
  async reportFact(
    node: string,
    group: string,
    progress: Progress | null,
    active: number | null,
  ): Promise<void> {
    await this.leader.submitFact(this.#report(node, group, progress, active))
  }

  #report(node: string, group: string, progress: Progress | null, active: number | null): Input {
    // An agent's sequence number continues across restarts of central.
    const known = this.leader.view.get(nodeAddress(node))
    const recordedSeq = known === undefined ? 0 : contextOf(known).reportSeq
    const seq = Math.max(this.#seqs.get(node) ?? 0, recordedSeq) + 1
    this.#seqs.set(node, seq)
    const one: GroupReport = {
      group,
      active,
      digest:
        (this.reportsDigests && this.group(group).revisions.find(one => one.revision === active)?.digest) ||
        null,
      activation: active ?? 0,
      progress,
      fallback: null,
      ...processFieldsOf(this.programs.get(node)),
    }
    return inputOf(NODE, 'report', { node, seq, groups: [one] })
  }

  /** Reports that the nodes have staged the revision. */
  async staged(group: string, revision: number, ...nodes: readonly string[]): Promise<void> {
    for (const node of nodes)
      await this.report(
        node,
        group,
        { revision, phase: 'staged' },
        this.group(group).committed?.revision ?? null,
      )
  }

  async applied(group: string, revision: number, ...nodes: readonly string[]): Promise<void> {
    for (const node of nodes) await this.report(node, group, { revision, phase: 'applied' }, revision)
  }

  async rejected(group: string, revision: number, ...nodes: readonly string[]): Promise<void> {
    for (const node of nodes)
      await this.report(node, group, { revision, phase: 'rejected', reason: 'bad' }, revision)
  }

  async liveness(to: string, ...nodes: readonly string[]): Promise<void> {
    await this.submit(SYSTEM, 'liveness', { changes: nodes.map(node => ({ node, to })) })
  }

  group(name: string): GroupContext {
    return contextOf(this.record(groupAddress(name)))
  }

  /** Returns the nodes that a rollout has reached. Null means all. */
  cohort(group: string, revision: number): ReadonlySet<string> | null {
    const { cohort } = contextOf(this.record(rolloutAddress(group, revision)))
    return cohort === undefined || cohort.members === null ? null : new Set(cohort.members)
  }

  job(id: string): JobContext & { readonly state: string } {
    const record = this.record(jobAddress(id))
    const value = stateValueOf(record)
    const state =
      typeof value === 'string'
        ? value
        : Object.entries(value as object)
            .flat()
            .join('.')
    return { ...contextOf(record), state }
  }

  stateOf(address: Address): unknown {
    return stateValueOf(this.record(address))
  }

  record<Kind extends string>(address: Address<Kind>) {
    const record = this.leader.view.get(address)
    if (record === undefined) throw new Error(`there is no ${address}`)
    return record
  }
}

/** Defaults to one process, reported only as a count. */
function processFieldsOf(
  programs: readonly ProcessReport[] | undefined,
): Pick<GroupReport, 'processes' | 'programs'> {
  if (programs === undefined) return { processes: 1 }
  return { processes: programs.filter(({ state }) => state !== 'gone').length, programs }
}

/** Returns manifests for one ConfigSet and a group that uses it. */
export function declare(value: string, policy = 'eventual', set = '/a', group = 'web'): string {
  return `
apiVersion: konorkestra/v1
kind: ConfigSet
metadata: { path: ${set} }
spec: { entries: { greeting: "${value}" } }
---
apiVersion: konorkestra/v1
kind: Group
metadata: { name: ${group} }
spec: { sets: [${set}], policy: ${policy} }
`
}
