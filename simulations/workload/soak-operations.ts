import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import { groupDocument, type Topology } from '../cluster/topology.ts'
import type { AdminOperation, OperationOf } from './admin-operation.ts'
import type { AdminContext } from './edge-operations.ts'

/** Operations that interrupt, observe or end a soak. */
export type SoakDetail =
  /** All of a group's processes stop cleanly for `forMs`, or crash twice. */
  | {
      readonly kind: 'outage'
      readonly group: string
      readonly how: (typeof OUTAGES)[number]
      readonly forMs: number
      /** Delays the outage until this group waits for a soak. */
      readonly duringSoakOf?: string
    }
  /** Declares a group that the topology marks with `isDeclaredLater`. */
  | { readonly kind: 'declare-group'; readonly group: string }
  | { readonly kind: 'skip-wait'; readonly group: string }
  /** Reads the job of the operation with the ID `of`, and writes its state to the trace. */
  | { readonly kind: 'get-job'; readonly of: string }

/** An outage follows one in this many writes that soak. */
const OUTAGE_ONE_IN = 2
/** Longer than most soaks, and than the time after which a stalled soak pauses. */
const OUTAGE_MS_MAX = 40_000
/** Repeated entries have more weight. */
const OUTAGES = ['stop', 'stop', 'crash'] as const
/** An outage waits this long for a soak. */
const POLL_MS = 1_000
const POLLS_MAX = 30
/** Long enough for the supervisor to restart a process. */
const BETWEEN_CRASHES_MS = 1_500

/** Draws outages of upstream groups, each during the soak that follows a write. */
export function drawOutages(
  random: SeededRandom,
  { groups }: Topology,
  corrections: readonly AdminOperation[],
): readonly AdminOperation[] {
  return corrections.flatMap((write): AdminOperation[] => {
    if (write.kind !== 'set-keys' || write.urgent === true) return []
    const own = random.fork(write.id)
    const pairs = groups
      .filter(({ sets }) => sets.includes(write.path))
      .flatMap(({ name, after }) => after?.groups.map(group => ({ group, duringSoakOf: name })) ?? [])
    if (pairs.length === 0 || own.integer(OUTAGE_ONE_IN) !== 0) return []
    const outage = { ...own.pick(pairs), how: own.pick(OUTAGES), forMs: own.integer(OUTAGE_MS_MAX) }
    return [
      { id: `u${write.id.slice(1)}`, atMs: write.atMs, retryMode: 'retries', kind: 'outage', ...outage },
    ]
  })
}

export async function causeOutage(context: AdminContext, operation: OperationOf<'outage'>): Promise<void> {
  const { cluster, wait } = context
  const { id, by = 'admin', group, how, forMs, duringSoakOf } = operation
  if (duringSoakOf !== undefined && !(await awaitSoak(context, duringSoakOf))) return
  const processes = [...cluster.processes.values()].filter(({ options }) => options.group === group)
  if (how === 'crash') {
    for (let left = 2; left > 0; left--) {
      await wait(BETWEEN_CRASHES_MS)
      for (const { program } of processes) program?.kill('crash')
    }
    return
  }
  // A suspended process exits only after it resumes.
  for (const one of processes) void Promise.all([one.stop(), wait(forMs)]).then(() => one.start())
  await wait(forMs)
  cluster.world.record(by, `${id}: the outage of ${group} ends`)
}

/** Returns whether the group waited for a soak within a limited time. */
export async function awaitSoak({ cluster, wait }: AdminContext, group: string): Promise<boolean> {
  for (let polls = 0; polls < POLLS_MAX; polls++) {
    const groups = cluster.central.control?.groups({ limit: 100 }).items ?? []
    if (groups.some(({ name, waiting }) => name === group && waiting?.until !== undefined)) return true
    await wait(POLL_MS)
  }
  return false
}

export async function declareGroup(
  { cluster, sendWithRetry }: AdminContext,
  operation: OperationOf<'declare-group'>,
): Promise<unknown> {
  const plans = cluster.topology.groups.filter(({ name }) => name === operation.group)
  const files = plans.map(plan => ({ file: operation.id, text: groupDocument(plan) }))
  return sendWithRetry(operation, (control, caller) => control.apply(files, {}, caller))
}

export async function traceJob(
  { cluster, sendWithRetry }: AdminContext,
  operation: OperationOf<'get-job'>,
  id: string,
): Promise<void> {
  const { state, needsPerson, reason } = await sendWithRetry(operation, async control => control.job(id))
  const status = `job ${id} is ${state}${needsPerson === true ? ' and needs a user' : ''}`
  cluster.world.record(
    operation.by ?? 'admin',
    `sees that ${status}${reason === undefined ? '' : `: ${reason}`}`,
  )
}
