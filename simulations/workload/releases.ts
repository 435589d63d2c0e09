import type { Caller } from '../../runtime/core/contract/caller.ts'
import type { Control } from '../../runtime/core/contract/control.ts'
import type { JobView } from '../../runtime/core/contract/views.ts'
import { USERS } from '../cluster/teams.ts'
import { groupDocument, manifestDocument } from '../cluster/topology.ts'
import type { OperationOf } from './admin-operation.ts'
import type { AdminContext } from './edge-operations.ts'
import { awaitSoak } from './soak-operations.ts'

/** Writes that use the product's features, and what users and machines do around them. */
export type ReleaseDetail =
  /** Writes one key. The value starts with the operation's ID. With `field`, the key holds a map of that one field. */
  | {
      readonly kind: 'release'
      readonly path: string
      readonly key: string
      readonly field?: string
      readonly value: string
      readonly how:
        | 'set'
        | 'remove'
        | 'seal'
        | 'urgent'
        | 'apply'
        | 'all-or-nothing'
        | 'request'
        | 'self-approved'
    }
  /** Waits until the job of the operation `of` ends, and then recovers from it. */
  | {
      readonly kind: 'recover'
      readonly of: string
      readonly group: string
      readonly how: 'undo' | 'retry' | 'keep'
    }
  | {
      readonly kind: 'cancel-job'
      readonly of: string
      readonly mode: 'stop-after-current' | 'abort-and-observe'
    }
  /** Rolls back an upstream group once another group waits for its soak. */
  | { readonly kind: 'rollback-soak'; readonly group: string; readonly duringSoakOf: string }
  /** Adds a group's spare ConfigSet to its layers, or removes it. */
  | { readonly kind: 'relayer'; readonly group: string }
  | { readonly kind: 'relabel'; readonly node: string }
  /** Machines lose power, without notice to central. */
  | { readonly kind: 'silence'; readonly nodes: readonly string[]; readonly forMs: number }

type ReleaseOperation = OperationOf<ReleaseDetail['kind']>

const POLL_MS = 1_000
const POLLS_MAX = 40

/** `jobOf` returns the job that an earlier operation created. */
export async function performRelease(
  context: AdminContext,
  operation: ReleaseOperation,
  jobOf: (operation: string) => string,
): Promise<unknown> {
  const { sendWithRetry } = context
  switch (operation.kind) {
    case 'release':
      return operation.how === 'request' || operation.how === 'self-approved'
        ? request(context, operation)
        : write(context, operation)
    case 'recover':
      return recover(context, operation, jobOf(operation.of))
    case 'cancel-job':
      return sendWithRetry(operation, (control, caller) =>
        control.cancelJob(jobOf(operation.of), operation.mode, caller),
      )
    case 'rollback-soak':
      if (!(await awaitSoak(context, operation.duringSoakOf))) return undefined
      return sendWithRetry(operation, (control, caller) =>
        control.rollback(operation.group, undefined, caller),
      )
    case 'relayer':
      return changeLayers(context, operation)
    case 'relabel':
      return relabel(context, operation)
    case 'silence':
      return silence(context, operation)
  }
}

function changeOf({ path, key, field, value, how }: OperationOf<'release'>) {
  if (how === 'remove') return { path, set: {}, remove: [key] }
  const set = { [key]: field === undefined ? value : { [field]: value } }
  return { path, set, remove: [], ...(how === 'seal' && { seal: [key] }) }
}

async function write({ sendWithRetry }: AdminContext, operation: OperationOf<'release'>): Promise<JobView> {
  const { id, path, how } = operation
  const change = changeOf(operation)
  if (how === 'urgent')
    return sendWithRetry(operation, (control, caller) =>
      control.changeEntries({ ...change, urgent: true }, { ...caller, message: 'an incident' }),
    )
  if (how !== 'apply' && how !== 'all-or-nothing')
    return sendWithRetry(operation, (control, caller) => control.changeEntries(change, caller))
  const { entries } = await sendWithRetry(operation, control => control.path(path), 'read')
  const text = manifestDocument('ConfigSet', { path }, { entries: { ...entries, ...change.set } })
  const onFailure = how === 'apply' ? 'keep' : 'rollback-all'
  return sendWithRetry(operation, (control, caller) =>
    control.apply([{ file: id, text }], { onFailure }, caller),
  )
}

/** Opens a change request, and has it approved and published. */
async function request({ sendWithRetry }: AdminContext, operation: OperationOf<'release'>): Promise<JobView> {
  const content = { title: operation.id, changes: [changeOf(operation)], sources: [] }
  const publisher = { ...operation, by: USERS.publisher.name }
  const { id } = await sendWithRetry(
    operation,
    (control, caller) => control.createRequest(content, caller),
    'create',
  )
  await sendWithRetry(operation, (control, caller) => control.stepRequest(id, 'submit', {}, caller), 'submit')
  // A self-approval must fail, and so must the publication that follows it.
  await sendWithRetry(
    publisher,
    (control, caller) => control.stepRequest(id, 'approve', {}, caller),
    'approve',
  ).catch(() => {})
  const { job = '' } = await sendWithRetry(publisher, (control, caller) =>
    control.publishRequest(id, {}, caller),
  )
  return sendWithRetry(publisher, async control => control.job(job), 'read')
}

async function recover(
  { cluster, sendWithRetry, wait }: AdminContext,
  operation: OperationOf<'recover'>,
  job: string,
) {
  const { group, how } = operation
  const isOpen = (): boolean =>
    cluster.central.control?.jobs({ limit: 20 }).items.some(one => one.id === job && !one.finishedAt) !==
    false
  for (let polls = 0; polls < POLLS_MAX && isOpen(); polls++) await wait(POLL_MS)
  return sendWithRetry(operation, (control: Control, caller: Caller) => {
    if (how === 'undo') return control.undoJob(job, caller)
    return how === 'keep' ? control.keepRunning(group, caller) : control.rollout(group, 'retry', caller)
  })
}

async function changeLayers(
  { cluster, sendWithRetry }: AdminContext,
  operation: OperationOf<'relayer'>,
): Promise<unknown> {
  const plan = cluster.topology.groups.find(({ name }) => name === operation.group)
  if (plan?.spareSet === undefined) return undefined
  const now = await sendWithRetry(operation, async control => control.group(plan.name), 'read')
  const sets = now.sets.includes(plan.spareSet) ? plan.sets : [...plan.sets, plan.spareSet]
  const files = [{ file: operation.id, text: groupDocument({ ...plan, sets }) }]
  return sendWithRetry(operation, (control, caller) => control.apply(files, {}, caller))
}

async function relabel(
  { cluster, sendWithRetry }: AdminContext,
  operation: OperationOf<'relabel'>,
): Promise<void> {
  const { laterLabels: labels = {} } =
    cluster.topology.nodes.find(({ name }) => name === operation.node) ?? {}
  const { token } = await sendWithRetry(operation, (control, caller) =>
    control.createToken(undefined, { uses: 1, binds: { labels } }, caller),
  )
  await cluster.agents.get(operation.node)?.restartWithToken(token)
}

async function silence(
  { cluster, wait }: AdminContext,
  { nodes, forMs }: OperationOf<'silence'>,
): Promise<void> {
  for (const node of nodes) cluster.losePower(node)
  await wait(forMs)
  for (const node of nodes) cluster.regainPower(node)
}
