import type { DeploymentEvent } from '../../../actors/deployment/context.ts'
import { deploymentStateAddress } from '../../../actors/domain/addresses.ts'
import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'
import { type ChangeAction, countChanges } from '../../../actors/domain/engine-plan.ts'
import { isKonorError } from '../../../actors/domain/errors/konor-error.ts'
import { factsInput, recordProgress } from '../../platform/deployments/controllers/record-progress.ts'
import { prepareDestroy, prepareRepair } from '../../platform/deployments/writes/deployment-writes.ts'
import { contextAt } from '../kernel/actor-record.ts'
import type { TaskResult } from '../../network/links/runner-protocol.ts'
import { SeededRandom } from '../../lib/ports/seeded-random.ts'
import { ADMIN, declare, type TestCore } from './core.test.kit.ts'

export const STACK_PATH = '/stacks/db'

/** The actions of users and runners on one deployment. Runner steps are repeated, so that scenarios make progress. */
export const STACK_ACTIONS = [
  ...([
    'order 1',
    'order 2',
    'delete',
    'retry',
    'promote',
    'promote',
    'abort',
    'cancel',
    'freeze',
    'thaw',
  ] as const),
  ...([
    'assign',
    'assign',
    'assign',
    'move',
    'lose',
    'add',
    'add',
    'replace',
    'done',
    'done',
    'fail',
    'cut',
    'doubt',
  ] as const),
] as const
export type StackAction = (typeof STACK_ACTIONS)[number]

const OFFER = { form: { properties: { size: {} } }, engines: [{ script: '/db', runners: 'users' }] }

/** Declares an offer and a group, and returns a function that performs an action. A rejected action changes nothing. */
export async function stackScenario(core: TestCore): Promise<(action: StackAction) => Promise<void>> {
  const { leader, clock } = core
  const path = STACK_PATH
  const random = new SeededRandom('stacks')
  const stack = () => contextAt(leader.view, deploymentStateAddress(path))
  const manifest = (kind: string, metadata: object, spec: object) =>
    JSON.stringify({ apiVersion: 'konorkestra/v1', kind, metadata, spec })
  await core.apply(
    `${manifest('Offer', { name: 'db' }, OFFER)}\n---${declare('v', 'eventual', '/stacks/base', 'users')}`,
  )
  const fact = (event: DeploymentEvent) =>
    leader.submit(() => ({ input: factsInput({ path, task: stack()?.task?.id ?? '', events: [event] }) }))
  const report = async (result: TaskResult) => {
    const { task, runner } = stack() ?? {}
    if (task?.isAssigned !== true || !runner) return
    const progress = {
      t: 'progress',
      path,
      task: task.id,
      log: [result.is],
      state: '1.key.state',
      result,
    } as const
    await recordProgress({ leader, clock, random }, runner.node, progress)
  }
  const planned = async (action: ChangeAction) => {
    const changes = [
      { address: 'db', action: stack()?.order?.to === 'destroy' ? 'destroy' : action } as const,
    ]
    if (stack()?.task?.do === 'plan')
      await report({ is: 'planned', counts: countChanges(changes), changes, text: '' })
  }
  const cut = async (unknown: readonly string[]) => {
    if (stack()?.task?.do === 'apply')
      await report({ is: 'cut-off', unknown: unknown.map(address => ({ address, action: 'add' })) })
  }
  const isBound = (): boolean => stack()?.task?.do === 'apply' && stack()?.task?.isAssigned === true
  const order = (size: number) =>
    core.apply(manifest('Deployment', { path }, { uses: 'db', with: { size }, for: ['users'] }))
  const job = (prepare: typeof prepareRepair) => {
    const request = core.request('deployment')
    return leader.submit(preparation => prepare(preparation, request, path))
  }
  const actions: Readonly<Record<StackAction, () => unknown>> = {
    'order 1': () => order(1),
    'order 2': () => order(2),
    delete: () => job(prepareDestroy),
    retry: () => job(prepareRepair),
    promote: () => core.submit(ADMIN, 'steer-stack', { path, action: 'promote' }),
    abort: () => core.submit(ADMIN, 'steer-stack', { path, action: 'abort' }),
    cancel: () => core.submit(ADMIN, 'cancel', { job: stack()?.job ?? '', mode: 'stop-after-current' }),
    freeze: () => core.submit(ADMIN, 'freeze', {}),
    thaw: () => core.submit(ADMIN, 'thaw', {}),
    assign: () => isBound() || fact({ type: 'ASSIGN', node: stack()?.runner?.node ?? 'r1', groups: [] }),
    move: () => isBound() || fact({ type: 'ASSIGN', node: `r${(stack()?.lease ?? 0) + 1}`, groups: [] }),
    lose: () => isBound() && fact({ type: 'LOST' }),
    add: () => planned('add'),
    replace: () => planned('replace'),
    done: () =>
      isBound() &&
      report({
        is: 'done',
        outputs: encodeCanonical(stack()?.order?.to === 'destroy' ? {} : { ...stack()?.order?.values }),
      }),
    fail: () => report({ is: 'failed', diagnostics: [{ summary: 'no room' }] }),
    cut: () => cut([]),
    doubt: () => cut(['db']),
  }
  return async action => {
    try {
      await actions[action]()
    } catch (thrown) {
      if (!isKonorError(thrown) || thrown.code === 'KONOR_KERNEL_INPUT_FAULTED') throw thrown
    }
    await core.quiet()
  }
}

/** Records every path through the `stack` statechart, for the golden journal. */
export async function recordStacks(core: TestCore): Promise<void> {
  const script = [
    'thaw, order 1, order 1, assign, add, freeze, assign, thaw, assign, order 2, done',
    'assign, replace, abort, retry, assign, replace, promote, move, move, replace, promote, assign, cut',
    'assign, add, assign, doubt, order 1, abort, promote, retry, assign, add, assign, abort, fail',
    'retry, assign, add, assign, lose, promote, move, add, assign, done, order 1, assign, add, order 2, cancel',
    'order 2, assign, fail, delete, assign, add, promote, assign, done, order 1, delete',
  ]
  const act = await stackScenario(core)
  for (const action of script.join(', ').split(', ')) await act(action as StackAction)
}
