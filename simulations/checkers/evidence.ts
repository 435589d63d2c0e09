import type { BoundaryRun } from '../drills/boundaries/boundary.ts'
import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { decodeCbor } from '../../actors/domain/canonical/decode-cbor.ts'
import type { JobView } from '../../runtime/core/contract/views.ts'
import type { Checkpoint, JournalRecord } from '../../runtime/journal/journal.ts'
import type { CentralReply } from '../cluster/central-log.ts'
import type { Cluster, Fallback } from '../cluster/cluster.ts'
import type { GossipObservation, MemberLifetime } from '../cluster/gossip-log.ts'
import type { FailedStart } from '../cluster/simulated-central.ts'
import type { Reaction, Observation } from '../cluster/simulated-process.ts'
import type { Received } from '../cluster/simulated-receiver.ts'
import type { Topology } from '../cluster/topology.ts'
import type { DrillValue } from '../drills/drill.ts'
import type { FaultSpan } from '../faults/fault.ts'
import type { OperationResult } from '../workload/admins.ts'
import type { Repetition } from '../workload/edge-operations.ts'
import type { ViewSample } from '../workload/on-call.ts'
import type { KeyOperation } from '../workload/register-race.ts'
import type { ProgramLifetime } from '../world/program.ts'
import type { StateSample } from './deterministic-fold.ts'
import type { WireEntry } from './wire-history.ts'

type Fields = { readonly [key: string]: CborValue }

/** A journal record with its decoded inputs and outputs. */
export interface ReadRecord {
  readonly record: JournalRecord
  /** True time at which the record became durable. */
  readonly atMs: number
  /** The program that appended the record, if known. */
  readonly writer?: ProgramLifetime | undefined
  readonly inputs: readonly { readonly route: string; readonly by: string; readonly body: Fields }[]
  readonly outputs: readonly { readonly type: string; readonly address: string; readonly data: Fields }[]
}

/** A restore from an older backup, which discarded later records. */
export interface Restore {
  /** True times of the restore and of the backup. */
  readonly atMs: number
  readonly keptMs: number
  /** Sequence number of the last record in the backup. */
  readonly keptSeq: number
  readonly lost: readonly ReadRecord[]
}

/** The data that a run collects for the checkers. */
export interface Evidence {
  readonly topology: Topology
  readonly records: readonly ReadRecord[]
  /** One entry per restore of an older backup, with the durable records that it discarded. */
  readonly restores: readonly Restore[]
  /** Periodic samples of each central's in-memory state. */
  readonly states: readonly StateSample[]
  /** Checkpoint that a replay may start from. Undefined means the first record. */
  readonly foldsFrom: Checkpoint | undefined
  /** True if the run continued an existing journal, whose earlier history was not observed. */
  readonly isFork: boolean
  readonly answers: readonly OperationResult[]
  /** Central's replies, recorded when sent. */
  readonly replies: readonly CentralReply[]
  /** Deliveries that the alert receiver accepted, and deliveries that it reported as absent. */
  readonly received: readonly Received[]
  readonly absences: readonly string[]
  readonly operations: readonly KeyOperation[]
  readonly repetitions: readonly Repetition[]
  /** Messages on the links. */
  readonly wire: readonly WireEntry[]
  /** Machines that restarted with an empty disk. */
  readonly rebuilt: readonly { readonly node: string; readonly atMs: number }[]
  readonly observations: readonly Observation[]
  readonly reactions: readonly Reaction[]
  readonly drillValues: readonly DrillValue[]
  readonly boundaryRuns: readonly BoundaryRun[]
  /** The stored values, plans and bundles, by digest. */
  readonly blobs: ReadonlyMap<string, Uint8Array>
  /** What the API showed during the run. */
  readonly views: readonly ViewSample[]
  readonly fallbacks: readonly Fallback[]
  /** Gossip members' lifetimes and their observations of each other, in true time. */
  readonly gossip: {
    readonly lifetimes: readonly MemberLifetime[]
    readonly observations: readonly GossipObservation[]
  }
  readonly programs: readonly ProgramLifetime[]
  readonly spans: readonly FaultSpan[]
  /** Failed starts of central, with their causes. */
  readonly failures: readonly FailedStart[]
  readonly endMs: number
  /** The jobs as admins see them at the end of the run. */
  readonly jobs: readonly JobView[]
}

/** A violated guarantee. `promise` is its number in the list of guarantees. */
export interface Violation {
  readonly promise: number
  readonly what: string
}

/** Evidence that is recorded outside the cluster. */
export type ExternalEvidence = Pick<
  Evidence,
  | 'answers'
  | 'operations'
  | 'repetitions'
  | 'wire'
  | 'jobs'
  | 'spans'
  | 'states'
  | 'foldsFrom'
  | 'isFork'
  | 'views'
  | 'drillValues'
  | 'boundaryRuns'
>

export function gatherEvidence(cluster: Cluster, external: ExternalEvidence): Evidence {
  const { topology, observations, reactions, fallbacks, rebuilt, gossip, world, central, receiver } = cluster
  return {
    ...external,
    topology,
    observations,
    reactions,
    blobs: central.store.disk.blobs,
    fallbacks,
    rebuilt,
    gossip,
    records: readRecords(cluster),
    restores: readRestores(cluster),
    replies: central.log.replies,
    received: receiver?.received ?? [],
    absences: receiver?.absences ?? [],
    programs: world.lifetimes,
    failures: central.all.flatMap(({ failures }) => failures),
    endMs: world.nowMs,
  }
}

export function readRecords({ central: { store, log } }: Cluster): readonly ReadRecord[] {
  return readAll(store.disk.records, store.writtenAtMs, log.writers)
}

export function readRestores({ central: { store, log } }: Cluster): readonly Restore[] {
  return store.restores.map(({ atMs, keptMs, keptSeq, records, writtenAtMs }) => {
    return { atMs, keptMs, keptSeq, lost: readAll(records, writtenAtMs, log.writers) }
  })
}

/** Returns the nodes whose keys a restore discarded and that have not rejoined with a token. */
export function forgottenNodes(cluster: Cluster): ReadonlySet<string> {
  const restores = readRestores(cluster)
  if (restores.length === 0) return new Set()
  const records = readRecords(cluster)
  const forgotten = restores.flatMap(({ lost, keptSeq }) => {
    const known = new Set(keysOf(records).map(one => one.join()))
    const back = new Set(keysOf(records.slice(keptSeq)).map(([node]) => node))
    return keysOf(lost)
      .filter(one => !known.has(one.join()) && !back.has(one[0]))
      .map(([node]) => node)
  })
  return new Set(forgotten)
}

/** Returns each admitted node with its key. */
function keysOf(records: readonly ReadRecord[]): (readonly [node: string, key: string])[] {
  return records.flatMap(({ inputs, outputs }) => {
    const accepted = new Set(
      outputs
        .filter(({ data }) => data['action'] === 'token.redeem' && data['outcome'] === 'accepted')
        .map(({ data }) => String(((data['detail'] ?? {}) as Fields)['node'])),
    )
    return inputs
      .filter(({ route }) => route === 'redeem')
      .map(({ body }) => [String(body['name']), String(body['key'])] as const)
      .filter(([node]) => accepted.has(node))
  })
}

/** Caches decoded records, which are immutable and have several readers. */
const read = new WeakMap<JournalRecord, Pick<ReadRecord, 'inputs' | 'outputs'>>()

function readAll(
  records: readonly JournalRecord[],
  writtenAtMs: readonly number[],
  writers: ReadonlyMap<string, ProgramLifetime>,
): readonly ReadRecord[] {
  return records.map((record, index): ReadRecord => {
    const known = read.get(record) ?? {
      inputs: (decodeCbor(record.payload) as unknown as ReadRecord).inputs,
      outputs: decodeCbor(record.outputs) as unknown as ReadRecord['outputs'],
    }
    read.set(record, known)
    return { record, atMs: writtenAtMs[index] ?? 0, writer: writers.get(record.id), ...known }
  })
}

type WrittenRecords = Pick<Evidence, 'records' | 'restores'>

/** The period between two restores that lost records, with the whole journal as of the end of that period. */
export interface JournalPeriod {
  readonly fromMs: number
  readonly untilMs: number
  readonly records: readonly ReadRecord[]
}

/** Returns the journal's ages, oldest first. A journal that never lost records has one age. */
export function journalPeriods({ records, restores }: WrittenRecords): readonly JournalPeriod[] {
  const periods: JournalPeriod[] = []
  let [known, untilMs] = [records, Infinity]
  for (const { atMs, keptSeq, lost } of restores.toReversed()) {
    periods.unshift({ fromMs: atMs, untilMs, records: known })
    known = [...known.slice(0, keptSeq), ...lost]
    untilMs = atMs
  }
  return [{ fromMs: 0, untilMs, records: known }, ...periods]
}

/** Returns every record that was ever durable, in write order, including records that restores discarded. */
export function allRecordsEverWritten({ records, restores }: WrittenRecords): readonly ReadRecord[] {
  if (restores.length === 0) return records
  return [...records, ...restores.flatMap(({ lost }) => lost)].toSorted((a, b) => a.atMs - b.atMs)
}

type Outputs = Pick<ReadRecord, 'outputs'>

/** Returns `GROUP@REVISION` for each revision that a record commits or starts to roll out. */
export function revisionsIn({ outputs }: Outputs): readonly string[] {
  return outputs.flatMap(({ type, data }) =>
    type === 'rollout.started' || type === 'group.committed'
      ? [`${String(data['group'])}@${String(data['revision'])}`]
      : [],
  )
}

/** Returns the IDs of the jobs that a record accepts. */
export function jobsIn({ outputs }: Outputs): readonly string[] {
  return outputs.flatMap(({ type, data }) => (type === 'job.accepted' ? [String(data['job'])] : []))
}

/** Turns descriptions into violations of the guarantee with the number `promise`. */
export function asViolations(promise: number, descriptions: readonly string[]): Violation[] {
  return descriptions.map(what => ({ promise, what }))
}
