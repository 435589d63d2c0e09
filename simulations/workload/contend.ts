import type { Caller } from '../../runtime/core/contract/caller.ts'
import { prepareEntries } from '../../runtime/core/leader/prepare/prepare-apply.ts'
import { webhooksOf } from '../cluster/simulated-receiver.ts'
import type { AdminContext } from './edge-operations.ts'
import type { ContendedChange } from './contention.ts'
import type { Prepared } from '../../runtime/core/leader/preparation.ts'
import type { OperationOf } from './admin-operation.ts'
import { manifestDocument } from '../cluster/topology.ts'

/** The path for writes from outdated state. No group includes it. */
const OLD_PATH = '/old'
/** Delay from the freeze to the group's retry. */
const RETRY_AFTER_MS = 100
/** How long a group includes another group's ConfigSets. */
const RELAYERED_MS = 2_500
/** A caller without scopes. Central denies all of its changes. */
export const UNAUTHORIZED_CALLER = 'key/stranger'

/** Runs concurrent changes with a cancellation, a freeze and a retry. Rejections are expected. */
export async function contend(context: AdminContext, operation: OperationOf<'contend'>): Promise<void> {
  const { sendWithRetry, wait } = context
  const freeze = async (): Promise<void> => {
    const { freezeAfterMs, freezeForMs, retry } = operation
    await wait(freezeAfterMs)
    if (freezeForMs === 0) return
    await sendWithRetry(operation, (control, caller) => control.freeze(caller), 'freeze')
    await wait(RETRY_AFTER_MS)
    await sendWithRetry(
      operation,
      (control, caller) => control.rollout(retry, 'retry', caller),
      'retry',
    ).catch(() => {})
    await wait(freezeForMs)
    await sendWithRetry(operation, (control, caller) => control.thaw(caller), 'thaw')
  }
  const changes = operation.changes.map((contended, index) => change(context, operation, contended, index))
  await Promise.allSettled([
    ...changes,
    freeze(),
    changeLayers(context, operation),
    writeUnauthorized(context),
  ])
}

/** Adds another group's ConfigSets to a group while earlier jobs are queued, and later restores its own list. */
async function changeLayers(
  { cluster, sendWithRetry, wait }: AdminContext,
  operation: OperationOf<'contend'>,
): Promise<void> {
  const { relayers, relayersAfterMs } = operation
  const [one, other] = (relayers ?? []).map(group =>
    cluster.topology.groups.find(({ name }) => name === group),
  )
  if (one === undefined || other === undefined) return
  const declares = (sets: readonly string[], part: string): Promise<unknown> => {
    const text = manifestDocument(
      'Group',
      { name: one.name },
      { sets, policy: `p-${one.name}`, after: one.after },
    )
    return sendWithRetry(
      operation,
      (control, caller) => control.apply([{ file: operation.id, text }], {}, caller),
      part,
    )
  }
  await wait(relayersAfterMs)
  await declares([...new Set([...one.sets, ...other.sets])], 'relayer').catch(() => undefined)
  await wait(RELAYERED_MS)
  await declares(one.sets, 'own')
}

/** Attempts a write without permissions. */
async function writeUnauthorized({ cluster }: AdminContext): Promise<void> {
  // With several centrals, an extra request would shift which central receives later ones.
  if (cluster.central.all.length > 1) return
  const stranger: Caller = { principal: UNAUTHORIZED_CALLER, scopes: [] }
  const change = { path: OLD_PATH, set: { by: UNAUTHORIZED_CALLER }, remove: [] }
  await cluster.central.request(cluster.admin, control => control.changeEntries(change, stranger))
}

async function change(
  { sendWithRetry, wait }: AdminContext,
  operation: OperationOf<'contend'>,
  contended: ContendedChange,
  index: number,
): Promise<void> {
  await wait(contended.waitMs)
  const sources = [{ file: operation.id, text: manifestOf(contended) }]
  const { id } = await sendWithRetry(
    operation,
    async (control, caller) => {
      const planned = contended.isPlanned ? (await control.preview(sources, caller)).plan : undefined
      const options = planned === undefined ? {} : { planDigest: planned.digest }
      return control.apply(sources, options, caller)
    },
    `w${index}`,
  )
  if (index !== operation.cancels) return
  await wait(operation.cancelMs)
  await sendWithRetry(
    operation,
    (control, caller) => control.cancelJob(id, 'abort-and-observe', caller),
    'cancel',
  )
}

function manifestOf({ paths, value, behave }: ContendedChange): string {
  const entries = { left: value, right: value, ...(behave === 'accept' ? {} : { behave }) }
  return paths.map(path => manifestDocument('ConfigSet', { path }, { entries })).join('')
}

/**
 * Prepares inputs from the current state and submits them later, as code outside the fold could. The fold must detect
 * the outdated ones.
 */
export async function writeFromOldState(
  context: AdminContext,
  operation: OperationOf<'old-write'>,
): Promise<void> {
  const { cluster, wait } = context
  const made: Prepared[] = []
  const currentLeader = () => cluster.central.composed?.leader
  const asAdmin = (work: () => Promise<unknown>): Promise<unknown> =>
    cluster.central.request(cluster.admin, work).catch(() => undefined)
  for (let index = 0; index < operation.writers; index++) {
    const id = `${operation.id}-${index}`
    const caller: Caller = { principal: 'key/admin', scopes: ['admin'] }
    const request = { id, caller, action: 'config.change', options: {} }
    const change = { path: OLD_PATH, set: { by: id }, remove: [] }
    await asAdmin(async () =>
      currentLeader()?.submit(preparation => {
        made.push(prepareEntries(preparation, request, change))
        throw new InputCaptured()
      }),
    )
  }
  const submitLater = async (prepared: Prepared, index: number): Promise<void> => {
    await wait((operation.gapMs * index) / operation.writers)
    await asAdmin(async () => currentLeader()?.submit(() => prepared))
  }
  await Promise.all(made.map(submitLater))
}

/** Raises an alert as central's node health monitor would. Central clears it soon afterwards. */
export async function raiseAlert({ cluster }: AdminContext, { node }: OperationOf<'alarm'>): Promise<void> {
  const { central, admin, topology } = cluster
  const body = {
    change: 'raise',
    kind: 'flapping',
    subject: `node/${node}`,
    severity: 'warning',
    summary: 'simulated flapping',
    evidence: {},
    targets: webhooksOf(topology.receivers ?? 0).map(({ id }) => id),
  }
  const input = { route: 'alert', by: 'system', scopes: ['system'], body }
  await central.request(admin, async () => central.composed?.leader.submitFact(input)).catch(() => undefined)
}

/** Aborts a submission after its input has been captured. */
class InputCaptured extends Error {}
