import type { Control } from '../../runtime/core/contract/control.ts'
import type { Cluster } from '../cluster/cluster.ts'
import type { RetryingRequest } from './admins.ts'
import { groupDocument, tokenRequestOf } from '../cluster/topology.ts'
import type { OperationOf } from './admin-operation.ts'

export interface AdminContext {
  readonly cluster: Cluster
  readonly sendWithRetry: RetryingRequest
  wait(ms: number): Promise<void>
}

/** Minimum lifetime of a token. */
const TOKEN_MS = 1_000

/** Adds a node with an expired token, which central must reject. */
export async function joinWithExpiredToken(
  { cluster, sendWithRetry, wait }: AdminContext,
  operation: OperationOf<'late-token'>,
): Promise<void> {
  const { node, group, forMs } = operation
  const { token } = await sendWithRetry(operation, (control, caller) =>
    control.createToken(group, { uses: 1, expiresInMs: TOKEN_MS }, caller),
  )
  await wait(TOKEN_MS + forMs)
  cluster.addNode({ name: node, groups: [group], processes: [] }, [token])
}

/** Adds a machine that claims another node's name. */
export async function joinWithTakenName(
  { cluster, sendWithRetry }: AdminContext,
  operation: OperationOf<'join-again'>,
): Promise<void> {
  const { node, group } = operation
  const { token } = await sendWithRetry(operation, (control, caller) =>
    control.createToken(group, { uses: 1 }, caller),
  )
  cluster.addNode({ name: node, groups: [group], processes: [] }, [token], `twin-${operation.id}`)
}

/** Removes a node and reinstalls its machine with an empty disk and new tokens. */
export async function rejoin(
  { cluster, sendWithRetry, wait }: AdminContext,
  operation: OperationOf<'rejoin'>,
): Promise<void> {
  const plan = cluster.topology.nodes.find(({ name }) => name === operation.node)
  if (plan === undefined) return
  await sendWithRetry(operation, (control, caller) => control.removeNode(operation.node, caller), 'remove')
  cluster.losePower(operation.node)
  await wait(operation.forMs)
  const tokens: string[] = []
  for (const group of plan.groups) {
    const made = await sendWithRetry(
      operation,
      (control, caller) => control.createToken(group, tokenRequestOf(plan), caller),
      group,
    )
    tokens.push(made.token)
  }
  cluster.addNode(plan, tokens)
}

/** Deletes a group, declares it again with its initial spec, and rejoins one of its nodes. */
export async function redeclare(
  { cluster, sendWithRetry, wait }: AdminContext,
  operation: OperationOf<'delete-group'>,
): Promise<void> {
  const plan = cluster.topology.groups.find(({ name }) => name === operation.group)
  if (plan === undefined) return
  const force = { force: true }
  await sendWithRetry(
    operation,
    (control, caller) => control.remove('group', operation.group, undefined, caller, force),
    'delete',
  )
  await wait(operation.forMs)
  const { name } = plan
  await sendWithRetry(
    operation,
    (control, caller) => control.apply([{ file: operation.id, text: groupDocument(plan) }], {}, caller),
    'again',
  )
  const member = cluster.topology.nodes.find(({ groups }) => groups.includes(name))
  const agent = cluster.agents.get(member?.name ?? '')
  if (agent === undefined) return
  const { token } = await sendWithRetry(
    operation,
    (control, caller) => control.createToken(name, { uses: 1 }, caller),
    'token',
  )
  await agent.restartWithToken(token)
}

/** The responses to a request sent twice, and to a different request with the same idempotency key. */
export interface Repetition {
  readonly operationId: string
  readonly jobs: readonly (string | undefined)[]
  /** Error codes of the rejected attempts. */
  readonly refusals: readonly (string | undefined)[]
  /** Error code of the different request. Undefined if it was accepted or got no response. */
  readonly other: string | undefined
}

export async function requestTwice(
  { sendWithRetry, wait }: AdminContext,
  operation: OperationOf<'twice'>,
): Promise<Repetition> {
  const change = (value: number) => ({ path: operation.path, set: { left: value, right: value }, remove: [] })
  const refusals: (string | undefined)[] = []
  const once = async (delayMs: number): Promise<string | undefined> => {
    await wait(delayMs)
    const answer = await sendWithRetry(operation, (control, caller) =>
      control.changeEntries(change(operation.value), caller),
    ).catch((error: unknown) => void refusals.push((error as { readonly code?: string }).code))
    return answer?.id
  }
  const jobs = await Promise.all([once(0), once(operation.gapMs)])
  const other = await sendWithRetry(operation, (control, caller) =>
    control.changeEntries(change(-1), { ...caller, requestDigest: OTHER_DIGEST }),
  ).then(
    () => undefined,
    (error: unknown) => (error as { readonly code?: string }).code,
  )
  return { operationId: operation.id, jobs, refusals, other }
}

const OTHER_DIGEST = 'f'.repeat(64) as NonNullable<Parameters<Control['freeze']>[0]['requestDigest']>
