import { isDeepStrictEqual } from 'node:util'
import type { JobPlan } from '../../actors/job/context.ts'
import { decodeCbor } from '../../actors/domain/canonical/decode-cbor.ts'
import { durationMs } from '../../actors/domain/duration.ts'
import type { Plan, PlannedGroup, PlannedStep } from '../../runtime/core/planner/plan.ts'
import { groupsBefore } from '../cluster/topology.ts'
import { ChangeHistory, timeOf } from './change-history.ts'
import { asViolations, type Evidence, type ReadRecord, type Violation } from './evidence.ts'
import { violatedRules, hasSameItems, isAscending, type Rules } from './rules.ts'

/** A job's plan, as the API returns it, with the record that stored it. */
interface StoredPlan {
  readonly job: string
  readonly seq: number
  readonly plan: Plan
}

/** Guarantee 21: a job's plan describes the versions, revisions, key changes and order of what then happens. */
export function followedPlans(evidence: Evidence): Violation[] {
  const history = new ChangeHistory(evidence)
  const problems = evidence.records.flatMap(read =>
    plansIn(history, read).flatMap(stored => {
      const { job, plan } = stored
      const subject = `the plan of job ${job} ${timeOf(read.atMs)}`
      return [
        ...violatedRules(subject, planRules(history, stored)),
        ...plan.steps.flatMap(step =>
          violatedRules(`for ${step.target}, ${subject}`, stepRules(history, stored, step)),
        ),
        ...plan.groups.flatMap(one =>
          violatedRules(`for ${one.group}, ${subject}`, {
            ...revisionRules(history, stored, one),
            ...keyRules(evidence, one),
          }),
        ),
      ]
    }),
  )
  return asViolations(21, problems)
}

/** Skips a record with several inputs, because another input may have changed what the plan starts from. */
function plansIn({ evidence, jobs }: ChangeHistory, { inputs, record: { seq } }: ReadRecord): StoredPlan[] {
  const { id: job = '', plan }: { id?: string; plan?: JobPlan | null } = Object(inputs[0]?.body['job'])
  const bytes = plan && evidence.blobs.get(plan.blob)
  const isAccepted = jobs.some(one => one.id === job && one.seq === seq)
  return bytes && isAccepted && inputs.length === 1
    ? [{ job, seq, plan: decodeCbor(bytes) as unknown as Plan }]
    : []
}

function headOf(history: ChangeHistory, path: string, seq: number): unknown {
  return history
    .ofType('configset.declared', 'configset.deleted')
    .findLast(one => one.data['path'] === path && one.seq <= seq)?.data['version']
}

function planRules(history: ChangeHistory, { seq, plan }: StoredPlan): Rules {
  const groups = plan.groups.map(({ group }) => group)
  const paths = plan.heads.map(({ path }) => path)
  const declared = history.ofType('configset.declared').filter(one => one.seq === seq)
  return {
    'has sorted lists': [groups, paths, plan.unchanged, ...plan.groups.map(one => one.touched)].every(
      isAscending,
    ),
    'has one step for each group': hasSameItems(
      plan.steps.map(({ target }) => target),
      groups.map(group => `group/${group}`),
    ),
    'lists each declared path': declared.every(({ data }) => paths.includes(String(data['path']))),
    'has the newest version of each path': plan.heads.every(
      ({ path, version }) => version === headOf(history, path, seq),
    ),
    'omits an empty list of documents': plan.documents?.length !== 0,
  }
}

function stepRules(
  history: ChangeHistory,
  { job, seq, plan }: StoredPlan,
  { target, needs, after }: PlannedStep,
): Rules {
  const { topology } = history.evidence
  const group = target.slice('group/'.length)
  const upstream = after?.groups ?? []
  const first = history
    .eventsOf({ id: job }, 'rollout.waiting', 'rollout.started')
    .find(one => one.group === group && one.seq === seq)
  const needsNoSoak = plan.groups.some(
    one => one.group === group && (one.base === null || one.base.digest === one.generation.digest),
  )
  const { soak = '0s' } = topology.groups.find(({ name }) => name === group)?.after ?? {}
  return {
    'names the groups that the job waits for':
      first === undefined || hasSameItems(upstream, (first.data['after'] ?? []) as readonly string[]),
    'waits only for upstream groups':
      after?.groups.length !== 0 && upstream.every(one => groupsBefore(topology, group).includes(one)),
    'needs the steps of those groups': hasSameItems(
      needs,
      plan.steps.flatMap(step => (upstream.some(one => step.target === `group/${one}`) ? step.id : [])),
    ),
    'has the declared soak time':
      after === undefined || after.soakMs === durationMs(soak) || (needsNoSoak && after.soakMs === 0),
  }
}

function revisionRules(history: ChangeHistory, { job, seq }: StoredPlan, planned: PlannedGroup): Rules {
  const { group, base, generation, pins, sets, held, touched } = planned
  const events = history
    .ofType('rollout.started', 'group.committed', 'group.deleted')
    .filter(one => one.group === group)
  const before = events.findLast(one => one.seq < seq && one.type !== 'rollout.started')
  const first = events.find(one => one.seq === seq)
  const start = first?.job === job && first.type === 'rollout.started' ? first : undefined
  const commit = events.find(one => one.type === 'group.committed' && one.revision === start?.revision)
  const shown = history.evidence.views
    .findLast(one => one.seq < seq)
    ?.groups.find(({ name }) => name === group)?.committed
  const running = shown?.revision === base?.revision ? shown?.pins : undefined
  const behind = sets.filter(path => pins[path]?.version !== headOf(history, path, seq))
  return {
    'starts from the committed revision':
      (base?.revision ?? 0) === (before?.revision ?? 0) && base?.digest === before?.data['digest'],
    'names the revision that starts':
      start === undefined || before?.type === 'group.deleted' || generation.revision === start.revision,
    'has the digest that commits': commit === undefined || commit.data['digest'] === generation.digest,
    'changes a version or a layer':
      history.immediate.has(job) ||
      history.jobs.some(one => one.seq < seq && one.endSeq >= seq) ||
      base?.digest !== generation.digest ||
      !isDeepStrictEqual(running, pins),
    'pins each layer once': hasSameItems(sets, Object.keys(pins)),
    'moves only the paths that it lists as touched':
      running === undefined ||
      sets.every(path => touched.includes(path) || running[path]?.digest === pins[path]?.digest),
    'lists the paths that stay behind as held': hasSameItems(
      behind,
      held.flatMap(one => (one.pinned === null ? [] : one.path)),
    ),
  }
}

/** A bundle may also store the order of its keys, which is not an entry. */
function entriesIn(bundle: Uint8Array | null): Record<string, unknown> {
  const { $order: _order, ...entries } = Object(bundle && decodeCbor(bundle))
  return entries
}

/** Compares the stored bundles. A revision with overrides has several, and no bundle with its own digest. */
function keyRules({ blobs }: Evidence, { base, generation, changes }: PlannedGroup): Rules {
  const [old, bytes] = [base && blobs.get(base.digest), blobs.get(generation.digest)]
  if (old === undefined || bytes === undefined) return {}
  const before: Record<string, unknown> = entriesIn(old)
  const after: Record<string, unknown> = entriesIn(bytes)
  const keys = Object.keys(after)
  const kept = keys.filter(key => key in before)
  const { length: changed } = kept.filter(key => JSON.stringify(before[key]) !== JSON.stringify(after[key]))
  // A map also changes if only the order of its members does.
  const [oldOrder, newOrder] = [old, bytes].map(one => Object(one && decodeCbor(one)).$order)
  const isReordered = !isDeepStrictEqual(oldOrder, newOrder)
  return {
    "has the bundle's size": generation.keys === keys.length && generation.sizeBytes === bytes.length,
    'counts the added, changed and removed keys':
      changes.added === keys.length - kept.length &&
      changes.removed === Object.keys(before).length - kept.length &&
      (isReordered ? changes.changed >= changed : changes.changed === changed),
  }
}
