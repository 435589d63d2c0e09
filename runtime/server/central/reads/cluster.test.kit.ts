import type { JobInput } from '../../../../actors/job/context.ts'
import { configSetAddress } from '../../../../actors/domain/address.ts'
import {
  CLUSTER,
  groupAddress,
  jobAddress,
  lockAddress,
  nodeAddress,
  policyAddress,
} from '../../../../actors/domain/addresses.ts'
import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import { digestOf } from '../../../../actors/domain/canonical/digest.ts'
import { encodeCanonical } from '../../../../actors/domain/canonical/encode-canonical.ts'
import type { GroupPlan } from '../../../../actors/domain/group-plan.ts'
import { type EventOf, type Instruction, spawn, send } from '../../../../actors/domain/instruction.ts'
import type { Pins } from '../../../../actors/domain/revision.ts'
import type { ConfigSetContext } from '../../../../actors/configset/statechart.ts'
import type { GroupReport, ProgressPhase } from '../../../../actors/domain/report.ts'
import { resolvePolicy } from '../../../../policies/resolve-policy.ts'
import type { Blob } from '../../../journal/journal.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import { resolveBundle } from '../../../core/planner/resolve-bundle.ts'
import { apiKeyDigest } from '../../../core/contract/access-views.ts'
import type { ControlReads } from '../../../core/contract/reads.ts'
import { createReads } from './create-reads.ts'
import { TestLeader } from './leader.test.kit.ts'
import { REGISTRY } from '../../../modules.ts'

export type TestEntries = Readonly<Record<string, CborValue>>

/** A cluster for read tests. Each operation writes one kernel record. */
export class TestCluster {
  readonly leader: TestLeader
  readonly reads: ControlReads
  readonly #entries = new Map<string, TestEntries>()
  readonly #versions = new Map<string, Readonly<Record<string, number>>>()
  #job = 0

  constructor(leader = new TestLeader()) {
    this.leader = leader
    const { journal, clock } = leader
    this.reads = createReads({
      registry: REGISTRY,
      leader,
      journal,
      clock,
      clusterId: 'c1',
      version: '1.0.0',
    })
  }

  bootstrap(apiKey = 'secret') {
    const keys = [{ id: 'admin', digest: apiKeyDigest(apiKey), scopes: ['admin'] }]
    return this.leader.do({ instructions: [spawn(CLUSTER, { id: 'c1', keys })] })
  }

  /** Declares the next version of a path. */
  declareSet(path: string, entries: TestEntries, by = 'key/admin') {
    const held = contextAt(this.leader.view, configSetAddress(path))
    const version = (held?.head.version ?? 0) + 1
    const before = held === undefined ? {} : (this.#entries.get(held.head.digest) ?? {})
    const changedAt = this.#versions.get(path) ?? {}
    const versions = Object.fromEntries(
      Object.keys(entries).map(key => [
        key,
        before[key] === entries[key] ? (changedAt[key] ?? version) : version,
      ]),
    )
    this.#versions.set(path, versions)
    const digest = digestOf(entries)
    this.#entries.set(digest, entries)
    const declared = { digest, versions: digestOf(versions), keys: Object.keys(entries).length, sizeBytes: 1 }
    const body = { ...declared, labels: {}, by, job: '' }
    const address = configSetAddress(path)
    return this.leader.do({
      by,
      instructions: [
        held === undefined ? spawn(address, { path, ...body }) : send(address, { type: 'DECLARE', ...body }),
      ],
      audit: { action: 'configset.declare', resource: address, detail: { version } },
      blobs: [entries, versions].map(value => ({ digest: digestOf(value), bytes: encodeCanonical(value) })),
    })
  }

  deleteSet(path: string) {
    return this.leader.do({
      instructions: [send(configSetAddress(path), { type: 'DELETE', by: 'key/admin', job: '' })],
    })
  }

  declareGroup(name: string, sets: readonly string[], policy = 'strong') {
    const spec = { name, sets, policy, labels: {} }
    return this.leader.do({
      instructions: [
        spawn(groupAddress(name), { ...spec, lastRevision: 0 }),
        spawn(lockAddress(`group/${name}`), { resource: `group/${name}` }),
      ],
    })
  }

  declarePolicy(name: string, uses: string, options: TestEntries) {
    const body = { name, uses, with: options, digest: digestOf(options), by: 'key/admin' }
    return this.leader.do({ instructions: [spawn(policyAddress(name), body)] })
  }

  join(node: string, ...groups: readonly string[]) {
    const address = nodeAddress(node)
    return this.leader.do({
      instructions: [
        spawn(address, { name: node, key: digestOf(node) }),
        ...groups.map(group => send(address, { type: 'JOIN_GROUP', group })),
        send(address, {
          type: 'HELLO',
          labels: { zone: 'a' },
          platform: { os: 'linux' },
          version: '1',
          groups,
        }),
      ],
    })
  }

  sendToNode(node: string, event: EventOf<'node'>) {
    return this.leader.do({ instructions: [send(nodeAddress(node), event)] })
  }

  /** Submits an agent's report for one group. Until `activated`, the node still serves its previous revision. */
  report(node: string, group: string, revision: number, phase: ProgressPhase, active: number | null = null) {
    const seq = (contextAt(this.leader.view, nodeAddress(node))?.reportSeq ?? 0) + 1
    const serves = phase === 'activated' || phase === 'applied' ? revision : active
    const report: GroupReport = {
      group,
      active: serves,
      digest: null,
      activation: seq,
      progress: { revision, phase, ...(phase === 'rejected' ? { reason: 'bad value' } : {}) },
      fallback: null,
      processes: 1,
    }
    return this.sendToNode(node, {
      type: 'REPORT',
      report: { seq, groups: [report] },
    })
  }

  /** Starts a job that rolls out the head of every ConfigSet to the groups. Returns the job ID. */
  async apply(...groups: readonly string[]): Promise<string> {
    const plans = groups.map(group => this.planOf(group))
    const groupPlans = plans.map(({ plan }) => plan)
    const digest = digestOf(groupPlans as unknown as CborValue)
    const plan = { digest, blob: digest, groups: groupPlans }
    return this.startJob(
      { kind: 'apply', groups, plan },
      plans.map(({ blob }) => blob),
    )
  }

  rollback(group: string): Promise<string> {
    return this.startJob({ kind: 'rollback', groups: [group], plan: null })
  }

  async startJob(
    input: Pick<JobInput, 'kind' | 'groups' | 'plan'>,
    blobs: readonly Blob[] = [],
  ): Promise<string> {
    const id = `01J${String(++this.#job).padStart(5, '0')}`
    const job: JobInput = {
      ...input,
      id,
      by: 'key/admin',
      trace: null,
      touched: [],
      relayered: [],
      planDigest: null,
      onFailure: 'keep',
      locks: input.kind === 'rollback' ? [] : input.groups.map(group => `group/${group}`),
    }
    const instructions: Instruction[] = [spawn(jobAddress(id), job)]
    const audit = { action: 'apply', resource: jobAddress(id), detail: {} }
    await this.leader.do({ instructions, blobs, audit })
    return id
  }

  planOf(name: string) {
    const group = contextAt(this.leader.view, groupAddress(name))
    if (group === undefined) throw new TypeError(`no group ${name}`)
    const heads = group.sets.map(path => ({
      path,
      head: (contextAt(this.leader.view, configSetAddress(path)) as ConfigSetContext).head,
    }))
    const layers = heads.map(({ path, head }) => ({ path, entries: this.#entries.get(head.digest) ?? {} }))
    const { digest, sizeBytes, bytes } = resolveBundle(name, layers)
    const pins: Pins = Object.fromEntries(
      heads.map(({ path, head }) => [path, { version: head.version, digest: head.digest }]),
    )
    const policy = resolvePolicy({ name: group.policy, uses: group.policy, with: {} })
    if (policy === undefined) throw new TypeError(`no policy ${group.policy}`)
    const base = group.committed?.revision ?? null
    const plan: GroupPlan = { group: name, base, digest, sizeBytes, sets: group.sets, pins, policy }
    return { plan, blob: { digest, bytes } }
  }
}
