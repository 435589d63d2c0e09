import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import { decodeCbor } from '../../actors/vocabulary/canonical/decode-cbor.ts'
import type { JobView } from '../../runtime/core/contract/views.ts'
import type { Checkpoint, JournalRecord } from '../../runtime/journal/journal.ts'
import type { CentralReply } from '../cluster/central-log.ts'
import type { Cluster, Fallback } from '../cluster/cluster.ts'
import type { GossipSighting, MemberLife } from '../cluster/gossip-log.ts'
import type { FailedStart } from '../cluster/simulated-central.ts'
import type { Sighting } from '../cluster/simulated-process.ts'
import type { Received } from '../cluster/simulated-receiver.ts'
import type { Topology } from '../cluster/topology.ts'
import type { FaultSpan } from '../faults/fault.ts'
import type { Answer } from '../workload/admins.ts'
import type { Repetition } from '../workload/odd-deeds.ts'
import type { KeyOperation } from '../workload/register-race.ts'
import type { ProgramLife } from '../world/program.ts'
import type { StateSeen } from './same-fold.ts'
import type { WireEntry } from './wire-history.ts'

type Fields = { readonly [key: string]: CborValue }

/** A record of the journal, with what came in and what was told. */
export interface ReadRecord {
  readonly record: JournalRecord
  /** True time at which it became durable. */
  readonly atMs: number
  /** The program that appended it; left out where that was not noted. */
  readonly writer?: ProgramLife | undefined
  readonly inputs: readonly { readonly route: string; readonly by: string; readonly body: Fields }[]
  readonly outputs: readonly { readonly type: string; readonly address: string; readonly data: Fields }[]
}

/** A restore of a backup that lacked what came after it. */
export interface Restore {
  /** True time of the restore, and of the backup. */
  readonly atMs: number
  readonly keptMs: number
  /** The last record that the backup held. */
  readonly keptSeq: number
  readonly lost: readonly ReadRecord[]
}

/** What a run leaves for the checkers. */
export interface Evidence {
  readonly topology: Topology
  readonly records: readonly ReadRecord[]
  /** What was durable once, and an operator chose to lose: one entry of each restore of an older backup. */
  readonly restores: readonly Restore[]
  /** What centrals held in memory now and then. */
  readonly states: readonly StateSeen[]
  /** Where folding the journal again may begin; undefined: with its first record. */
  readonly foldsFrom: Checkpoint | undefined
  readonly answers: readonly Answer[]
  /** What central answered, as it left. */
  readonly replies: readonly CentralReply[]
  /** What the receiver of alerts got, and which deliveries it said that it has not. */
  readonly received: readonly Received[]
  readonly absences: readonly string[]
  readonly operations: readonly KeyOperation[]
  readonly repetitions: readonly Repetition[]
  /** What went over the links. */
  readonly wire: readonly WireEntry[]
  /** Machines that began anew, with nothing on their disks. */
  readonly rebuilt: readonly { readonly node: string; readonly atMs: number }[]
  readonly sightings: readonly Sighting[]
  readonly fallbacks: readonly Fallback[]
  /** What members of gossip told of one another, and when every program ran, in true time. */
  readonly gossip: { readonly lives: readonly MemberLife[]; readonly sightings: readonly GossipSighting[] }
  readonly programs: readonly ProgramLife[]
  readonly spans: readonly FaultSpan[]
  /** Lives of central that never led, and why. */
  readonly failures: readonly FailedStart[]
  readonly endMs: number
  /** As admins see them at the end. */
  readonly jobs: readonly JobView[]
}

/** A promise that was broken, by its number in the list of promises, and how. */
export interface Violation {
  readonly promise: number
  readonly what: string
}

/** What others than the cluster itself wrote down. */
export type Notes = Pick<
  Evidence,
  'answers' | 'operations' | 'repetitions' | 'wire' | 'jobs' | 'spans' | 'states' | 'foldsFrom'
>

export function gatherEvidence(cluster: Cluster, notes: Notes): Evidence {
  const { topology, sightings, fallbacks, rebuilt, gossip, world, central, receiver } = cluster
  return {
    ...notes,
    topology,
    sightings,
    fallbacks,
    rebuilt,
    gossip,
    records: readRecords(cluster),
    restores: readRestores(cluster),
    replies: central.log.replies,
    received: receiver?.received ?? [],
    absences: receiver?.absences ?? [],
    programs: world.lives,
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

/** Nodes whose keys central knows no more, since a restore took them away; until a token lets them in again. */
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

/** Which node was let in under which key. */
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

/** Records never change, and several ask for them. */
const read = new WeakMap<JournalRecord, Pick<ReadRecord, 'inputs' | 'outputs'>>()

function readAll(
  records: readonly JournalRecord[],
  writtenAtMs: readonly number[],
  writers: ReadonlyMap<string, ProgramLife>,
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

type Written = Pick<Evidence, 'records' | 'restores'>

/** From one restore that lost records to the next: the whole journal as it stood at the end of that time. */
export interface JournalAge {
  readonly fromMs: number
  readonly untilMs: number
  readonly records: readonly ReadRecord[]
}

/** The ages of a journal, the earliest first; one, where nothing was ever lost. */
export function journalAges({ records, restores }: Written): readonly JournalAge[] {
  const ages: JournalAge[] = []
  let [known, untilMs] = [records, Infinity]
  for (const { atMs, keptSeq, lost } of restores.toReversed()) {
    ages.unshift({ fromMs: atMs, untilMs, records: known })
    known = [...known.slice(0, keptSeq), ...lost]
    untilMs = atMs
  }
  return [{ fromMs: 0, untilMs, records: known }, ...ages]
}

/** All that was ever durable, in the order in which it became so: also what restores took away. */
export function everWritten({ records, restores }: Written): readonly ReadRecord[] {
  if (restores.length === 0) return records
  return [...records, ...restores.flatMap(({ lost }) => lost)].toSorted((a, b) => a.atMs - b.atMs)
}

type Outputs = Pick<ReadRecord, 'outputs'>

/** `GROUP@REVISION` of each revision that a record begins to roll out or commits. */
export function revisionsIn({ outputs }: Outputs): readonly string[] {
  return outputs.flatMap(({ type, data }) =>
    type === 'rollout.started' || type === 'group.committed'
      ? [`${String(data['group'])}@${String(data['revision'])}`]
      : [],
  )
}

/** Ids of the jobs that a record accepts. */
export function jobsIn({ outputs }: Outputs): readonly string[] {
  return outputs.flatMap(({ type, data }) => (type === 'job.accepted' ? [String(data['job'])] : []))
}
