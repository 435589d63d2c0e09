import { derivedRing } from '../../runtime/lib/sealing/key-ring.ts'
import { Seals } from '../../runtime/lib/sealing/seals.ts'
import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { digestOfBytes } from '../../actors/domain/canonical/digest.ts'
import { bundleFor } from '../../actors/domain/layering.ts'
import type { GroupRevision } from '../../actors/group/context.ts'
import type { ProcessReport } from '../../actors/domain/report.ts'
import type { Generation } from '../../actors/domain/revision.ts'
import { createLeader } from '../../runtime/core/leader/create-leader.ts'
import type { RunningLeader } from '../../runtime/core/leader/leader.ts'
import { openKernel } from '../../runtime/core/leader/open-kernel.ts'
import { prepareApply } from '../../runtime/core/leader/prepare/prepare-apply.ts'
import { livenessInput, reportInput } from '../../runtime/server/central/link-host/inputs.ts'
import { MemoryJournal } from '../../runtime/journal/memory-journal.ts'
import type { KernelState } from '../../runtime/core/kernel/kernel-state.ts'
import type { Input } from '../../runtime/core/kernel/input.ts'
import type { ManifestDocument } from '../../runtime/core/manifest/manifest-document.ts'
import { noFaults } from '../../runtime/lib/ports/fault-points.ts'
import { silentLogger } from '../../runtime/lib/ports/logger.ts'
import { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import { VirtualClock } from '../../runtime/lib/ports/virtual-clock.ts'
import {
  type GroupShape,
  type NodeShape,
  type ProcessShape,
  REHEARSAL_PROCESSES_MAX,
  type RehearsalChange,
  type RehearsalTopology,
} from '../../runtime/core/rehearsals/rehearsal-spec.ts'
import { REGISTRY } from '../../runtime/modules.ts'
import { groupNamed } from '../../runtime/core/leader/state-queries.ts'

export const CLUSTER_ID = 'rehearsal'
/** Sequence number of every node's first report. */
export const FIRST_REPORT_SEQ = 1
/** Uses per token. A token stores its redeemers, and each redemption copies that list. */
const TOKEN_USES = 100
/** Maximum number of pending facts, well below the leader's limit. */
const FACTS_AT_ONCE = 2_000
const ADMIN = { principal: 'key/admin', scopes: ['admin'] }

/** An idle cluster that is built once and serves as the start of every run. */
export interface BaseCluster {
  readonly topology: RehearsalTopology
  readonly journal: MemoryJournal
  /** The journal's folded state. It must not be modified. */
  readonly state: KernelState
  /** Each group's committed revision, which all of its nodes run. */
  readonly committed: ReadonlyMap<string, GroupRevision>
}

/**
 * Builds a topology through the real leader: declares its resources with placeholder values, joins its nodes with
 * tokens, and records which nodes are not alive.
 */
export async function buildBaseCluster(topology: RehearsalTopology): Promise<BaseCluster> {
  const journal = new MemoryJournal()
  const { kernel } = await openKernel(REGISTRY, journal)
  const random = new SeededRandom('rehearsal base')
  let deposed: unknown
  const leader = createLeader({
    registry: REGISTRY,
    seals: new Seals(derivedRing(new Uint8Array(32))),
    kernel,
    journal,
    clock: new VirtualClock(),
    random,
    logger: silentLogger,
    faults: noFaults,
    timeline: 1,
    epoch: 1,
    holdDeadlinesMs: 0,
    onDeposed: cause => (deposed = cause),
  })
  await submit(leader, { route: 'claim', by: 'system', scopes: ['system'], body: {} })
  const body = { id: CLUSTER_ID, keys: [] }
  await submit(leader, { route: 'bootstrap', by: 'system', scopes: ['system'], body })
  await declareAll(leader, topology)
  const committed = committedOf(leader, topology)
  await joinAll(leader, topology, committed)
  await leader.stop()
  if (deposed !== undefined) throw deposed
  return { topology, journal, state: kernel.state, committed }
}

/**
 * Declares one group at a time. A group without nodes commits its initial content in the same record, unless its
 * policy has a precondition. So each group starts as `eventual` and then gets its real policy.
 */
async function declareAll(leader: RunningLeader, { policies, groups }: RehearsalTopology): Promise<void> {
  await declare(leader, 'policies', placeholderDocuments({ policies, groups: [], paths: [] }, 0))
  for (const group of groups) {
    const initial = { policies: [], groups: [{ ...group, policy: 'eventual' }], paths: group.sets }
    await declare(leader, group.name, placeholderDocuments(initial, 0))
    const extended = { policies: [], groups: [group], paths: [] }
    await declare(leader, `${group.name}-policy`, placeholderDocuments(extended, 0))
  }
}

async function declare(
  leader: RunningLeader,
  id: string,
  documents: readonly ManifestDocument[],
): Promise<void> {
  if (documents.length === 0) return
  const request = { id: `base-${id}`, caller: ADMIN, action: 'apply', options: {} }
  await leader.submit(preparation => prepareApply(preparation, request, documents))
}

function committedOf(leader: RunningLeader, { groups }: RehearsalTopology): Map<string, GroupRevision> {
  return new Map(
    groups.flatMap(({ name }) => {
      const committed = groupNamed(leader.view, name)?.committed ?? null
      if (committed === null) return []
      return [[name, committed] as const]
    }),
  )
}

/** Returns the node's variant of a revision. */
export function generationOf(
  { tokenLabels = {} }: NodeShape,
  committed: GroupRevision | undefined,
): Generation | undefined {
  return committed && { revision: committed.revision, ...bundleFor(committed, { labels: tokenLabels }) }
}

async function joinAll(
  leader: RunningLeader,
  { nodes: counted, absent = [], groups }: RehearsalTopology,
  committed: ReadonlyMap<string, GroupRevision>,
): Promise<void> {
  const nodes = [...counted, ...absent]
  for (const { name } of groups) {
    const byLabels = new Map<string, NodeShape[]>()
    for (const node of nodes.filter(one => one.groups[name] !== undefined)) {
      const key = JSON.stringify(node.tokenLabels ?? {})
      if (!byLabels.has(key)) byLabels.set(key, [])
      byLabels.get(key)?.push(node)
    }
    let tokens = 0
    for (const members of byLabels.values())
      for (let from = 0; from < members.length; from += TOKEN_USES)
        await joinSome(leader, name, members.slice(from, from + TOKEN_USES), tokens++)
  }
  await submitAll(leader, nodes.map(helloOf))
  await submitAll(
    leader,
    nodes.map(node => firstReport(node, groups, committed)),
  )
  const notAlive = nodes.filter(({ liveness }) => liveness !== 'alive')
  await submitAll(
    leader,
    notAlive.map(({ name, liveness }) => livenessInput([{ node: name, to: liveness }])),
  )
  for (const { name: node, groups: own } of absent) {
    const body = { absent: Object.keys(own).map(group => ({ group, node })) }
    await submit(leader, { route: 'absence', by: 'system', scopes: ['system'], body })
  }
}

async function joinSome(
  leader: RunningLeader,
  group: string,
  members: readonly NodeShape[],
  index: number,
): Promise<void> {
  const id = `t-${group}-${index}`
  const labels = members[0]?.tokenLabels
  const secretDigest = digestOfBytes(Buffer.from(id))
  const token = { id, group, uses: members.length, expiresAtMs: Number.MAX_SAFE_INTEGER, secretDigest }
  const scopes = { by: ADMIN.principal, scopes: ADMIN.scopes }
  await submit(leader, {
    route: 'create-token',
    ...scopes,
    body: { ...token, ...(labels && { binds: { labels } }), idempotency: null },
  })
  const redeemed = members.map(({ name }) => {
    const body = { token: id, secretDigest, key: keyOf(name), name }
    return { route: 'redeem', by: `node/${name}`, scopes: ['node'], body }
  })
  await submitAll(leader, redeemed)
}

/** Returns the input for an agent's `hello`. */
export function helloOf({ name, labels = {} }: Pick<NodeShape, 'name' | 'labels'>): Input {
  const body: CborValue = { key: keyOf(name), labels, platform: {}, version: 'rehearsed' }
  return { route: 'hello', by: `node/${name}`, scopes: ['node'], body }
}

function keyOf(node: string): string {
  return digestOfBytes(Buffer.from(node))
}

/** Returns a node's process instances in a group at the start of a rehearsal. The cap omits no process name. */
export function initialProcesses(
  { groups, processes }: NodeShape,
  group: string,
  revision: number | null,
  sinceMs: number,
): readonly ProcessReport[] {
  const length = Math.min(groups[group] ?? 0, REHEARSAL_PROCESSES_MAX)
  const all =
    processes?.[group] ??
    Array.from({ length }, (_, index): ProcessShape => ({ process: `process-${index + 1}` }))
  return all
    .filter(
      ({ process }, at) =>
        at < REHEARSAL_PROCESSES_MAX || all.findIndex(one => one.process === process) === at,
    )
    .map(({ process, fault }, at) => ({
      process,
      instance: `${process}-${at + 1}`,
      revision: fault === 'failing' ? null : revision,
      state: fault === 'missing' ? 'gone' : fault === 'failing' ? 'refused' : 'running',
      sinceMs,
      ...(fault === 'unhealthy' && { unhealthy: true }),
    }))
}

/** Returns the initial report, in which the node runs each group's committed revision. */
function firstReport(
  node: NodeShape,
  shapes: readonly GroupShape[],
  committed: ReadonlyMap<string, GroupRevision>,
): Input {
  const { name, groups } = node
  const reports = Object.entries(groups).flatMap(([group, processes]) => {
    const generation = generationOf(node, committed.get(group))
    if (generation === undefined) return []
    const { revision, digest } = generation
    const progress = { revision, phase: 'applied' as const }
    const listed = shapes.find(one => one.name === group)?.processes ?? []
    const programs = initialProcesses(node, group, revision, 0).map(one =>
      listed.length === 0 || listed.includes(one.process) ? one : { ...one, unlisted: true as const },
    )
    return [{ group, active: revision, digest, activation: 1, progress, fallback: null, processes, programs }]
  })
  return reportInput({ t: 'report', seq: FIRST_REPORT_SEQ, groups: reports }, name)
}

async function submit(leader: RunningLeader, input: Input): Promise<void> {
  await leader.submit(() => ({ input }))
}

async function submitAll(leader: RunningLeader, inputs: readonly Input[]): Promise<void> {
  for (let from = 0; from < inputs.length; from += FACTS_AT_ONCE)
    await Promise.all(inputs.slice(from, from + FACTS_AT_ONCE).map(input => leader.submitFact(input)))
}

const ORIGIN = { file: 'rehearsal', line: 1 }

/**
 * Returns the documents of a change, with placeholder values. Each path has one key with a number, so a different
 * `value` gives different content. Keys are unique per path, so no ConfigSet shadows another's change.
 */
export function placeholderDocuments(
  { policies, groups, paths }: RehearsalChange,
  value: number,
): readonly ManifestDocument[] {
  return [
    ...policies.map((policy): ManifestDocument => ({
      kind: 'Policy',
      ...policy,
      labels: {},
      origin: ORIGIN,
    })),
    ...paths.map((path): ManifestDocument => ({
      kind: 'ConfigSet',
      path,
      labels: {},
      entries: { [`at${path.replaceAll('/', '-')}`]: value },
      origin: ORIGIN,
    })),
    ...groups.map((group): ManifestDocument => ({
      kind: 'Group',
      ...group,
      labels: {},
      origin: ORIGIN,
    })),
  ]
}
