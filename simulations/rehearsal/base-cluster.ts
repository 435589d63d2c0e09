import { derivedRing } from '../../runtime/lib/sealing/key-ring.ts'
import { Seals } from '../../runtime/lib/sealing/seals.ts'
import { groupAddress } from '../../actors/vocabulary/addresses.ts'
import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import { digestOfBytes } from '../../actors/vocabulary/canonical/digest.ts'
import type { ProgramReport } from '../../actors/vocabulary/report.ts'
import type { Generation } from '../../actors/vocabulary/revision.ts'
import { createLeader } from '../../runtime/core/leader/create-leader.ts'
import type { RunningLeader } from '../../runtime/core/leader/leader.ts'
import { openKernel } from '../../runtime/core/leader/open-kernel.ts'
import { prepareApply } from '../../runtime/core/leader/prepare-apply.ts'
import { livenessInput, reportInput } from '../../runtime/server/central/link-host/inputs.ts'
import { MemoryJournal } from '../../runtime/journal/memory-journal.ts'
import { contextOf } from '../../runtime/core/kernel/actor-record.ts'
import type { KernelState } from '../../runtime/core/kernel/kernel-state.ts'
import type { Input } from '../../runtime/core/kernel/input.ts'
import type { ManifestDocument } from '../../runtime/core/manifest/manifest-document.ts'
import { noFaults } from '../../runtime/lib/ports/fault-points.ts'
import { silentLogger } from '../../runtime/lib/ports/logger.ts'
import { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import { VirtualClock } from '../../runtime/lib/ports/virtual-clock.ts'
import {
  type NodeShape,
  REHEARSAL_PROCESSES_MAX,
  type RehearsalChange,
  type RehearsalTopology,
} from '../../runtime/core/rehearsals/rehearsal-spec.ts'
import { REGISTRY } from '../../runtime/modules.ts'

export const CLUSTER_ID = 'rehearsal'
/** The sequence of the report with which every node begins. */
export const FIRST_REPORT_SEQ = 1
/** Uses of one token: it remembers its redeemers, and that is copied with each. */
const TOKEN_USES = 100
/** Facts that wait at once, well below the leader's bound. */
const FACTS_AT_ONCE = 2_000
const ADMIN = { principal: 'key/admin', scopes: ['admin'] }

/** A cluster at rest, made once: every run begins as it is. */
export interface BaseCluster {
  readonly topology: RehearsalTopology
  readonly journal: MemoryJournal
  /** The state that the journal folds to. Nobody changes it. */
  readonly state: KernelState
  /** What each group has committed, and every node of it runs. */
  readonly committed: ReadonlyMap<string, Generation>
}

/**
 * Brings a topology about through the real engine: declares what it holds with placeholders for values, joins
 * its nodes as they join by tokens, and journals which are away.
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
 * Group by group: a group without nodes commits what it is declared with in the same record, unless its policy asks for
 * something first. So each gets its own policy afterwards.
 */
async function declareAll(leader: RunningLeader, { policies, groups }: RehearsalTopology): Promise<void> {
  await declare(leader, 'policies', placeholderDocuments({ policies, groups: [], paths: [] }, 0))
  for (const group of groups) {
    const born = { policies: [], groups: [{ ...group, policy: 'eventual' }], paths: group.sets }
    await declare(leader, group.name, placeholderDocuments(born, 0))
    const grown = { policies: [], groups: [group], paths: [] }
    await declare(leader, `${group.name}-policy`, placeholderDocuments(grown, 0))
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

function committedOf(leader: RunningLeader, { groups }: RehearsalTopology): Map<string, Generation> {
  return new Map(
    groups.flatMap(({ name }) => {
      const record = leader.view.get(groupAddress(name))
      const committed = record === undefined ? null : contextOf(record).committed
      if (committed === null) return []
      const { revision, digest, sizeBytes } = committed
      return [[name, { revision, digest, sizeBytes }] as const]
    }),
  )
}

async function joinAll(
  leader: RunningLeader,
  { nodes, groups }: RehearsalTopology,
  committed: ReadonlyMap<string, Generation>,
): Promise<void> {
  for (const { name } of groups) {
    const members = nodes.filter(node => node.groups[name] !== undefined)
    for (let from = 0; from < members.length; from += TOKEN_USES)
      await joinSome(leader, name, members.slice(from, from + TOKEN_USES), from)
  }
  await submitAll(leader, nodes.map(helloOf))
  await submitAll(
    leader,
    nodes.map(node => firstReport(node, committed)),
  )
  const away = nodes.filter(({ liveness }) => liveness !== 'alive')
  await submitAll(
    leader,
    away.map(({ name, liveness }) => livenessInput([{ node: name, to: liveness }])),
  )
}

async function joinSome(
  leader: RunningLeader,
  group: string,
  members: readonly NodeShape[],
  from: number,
): Promise<void> {
  const id = `t-${group}-${from}`
  const secretDigest = digestOfBytes(Buffer.from(id))
  const token = { id, group, uses: members.length, expiresAtMs: Number.MAX_SAFE_INTEGER, secretDigest }
  const scopes = { by: ADMIN.principal, scopes: ADMIN.scopes }
  await submit(leader, { route: 'create-token', ...scopes, body: { ...token, idempotency: null } })
  const redeemed = members.map(({ name }) => {
    const body = { token: id, secretDigest, key: keyOf(name), name }
    return { route: 'redeem', by: `node/${name}`, scopes: ['node'], body }
  })
  await submitAll(leader, redeemed)
}

/** What an agent says first on a link, as an input. */
export function helloOf({ name, labels = {} }: Pick<NodeShape, 'name' | 'labels'>): Input {
  const body: CborValue = { key: keyOf(name), labels, platform: {}, version: 'rehearsed' }
  return { route: 'hello', by: `node/${name}`, scopes: ['node'], body }
}

function keyOf(node: string): string {
  return digestOfBytes(Buffer.from(node))
}

/** The programs of a node in a group when a rehearsal begins: those that run, and one that is gone where any is. */
export function programsAtRest(
  { groups, missingIn = [] }: NodeShape,
  group: string,
  revision: number | null,
  sinceMs: number,
): readonly ProgramReport[] {
  const program = (process: string, state: ProgramReport['state']): ProgramReport => {
    return { process, instance: `${process}-1`, revision, state, sinceMs }
  }
  const length = Math.min(groups[group] ?? 0, REHEARSAL_PROCESSES_MAX)
  const running = Array.from({ length }, (_, index) => program(`process-${index + 1}`, 'running'))
  return missingIn.includes(group) ? [program('gone', 'gone'), ...running] : running
}

/** Every node runs what its groups committed: that is how a rehearsal begins. */
function firstReport(node: NodeShape, committed: ReadonlyMap<string, Generation>): Input {
  const { name, groups } = node
  const reports = Object.entries(groups).flatMap(([group, processes]) => {
    const generation = committed.get(group)
    if (generation === undefined) return []
    const { revision, digest } = generation
    const progress = { revision, phase: 'applied' as const }
    const programs = programsAtRest(node, group, revision, 0)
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
 * The documents of a change whose values nobody needs to know: each path holds one key with a number, and
 * another number is another content. Keys are the paths' own, so that no set hides the change of another.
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
    ...groups.map(({ name, sets, policy }): ManifestDocument => ({
      kind: 'Group',
      name,
      sets,
      policy,
      labels: {},
      origin: ORIGIN,
    })),
  ]
}
