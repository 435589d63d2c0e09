import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { DeploymentView } from '../core/contract/deployment-views.ts'
import { isInDesiredState } from '../core/contract/deployment-states.ts'
import { withInterruptHint } from './cli-io.ts'
import { type Client, retryingClient } from './client/client.ts'
import { unlessMissing } from '../client/remote-error.ts'
import { followOutputs, outputsHelp } from './follow-job.ts'
import { awaitsApproval, shortDigest, problemText } from './output/deployment-text.ts'
import { renderTable } from './output/print.ts'
import { createTimeoutCheck } from './follow-timeout.ts'
import { ExitWith } from './run-program.ts'
import type { Session } from './session.ts'
import { sleep } from './sleep.ts'
import { deploymentRowColumns, deployments, enginePlanOf } from './resources/deployments.ts'

const POLL_MS = 200

/**
 * Follows a deployment until its engine finishes or it needs a user, then prints it. Exits with 1 at the approval
 * gate, so that scripts do not treat it as ready. Throws `KONOR_CLI_ROLLOUT_FAILED` if the deployment does not match
 * its desired state.
 */
export async function followDeployment(
  session: Session,
  client: Client,
  path: string,
  follow: boolean,
): Promise<void> {
  const { io } = session
  const first = await client.get<DeploymentView>(deployments.route(path))
  const view = follow
    ? await withInterruptHint(
        io,
        `the operation continues; follow it with: konor rollout status ${path}`,
        () => untilSettled(session, client, first),
      )
    : first
  const names = [`deployment${first.path}`]
  if (view === undefined)
    return session.print({ data: { path, deleted: true }, names, text: () => `${names[0]} deleted\n` })
  const isShown = awaitsApproval(view) || view.state === 'drifted'
  const enginePlan = isShown ? await enginePlanOf(client, view) : undefined
  const text = (isWide: boolean): string =>
    [renderTable([view], deploymentRowColumns, isWide), problemText(view, enginePlan)]
      .filter(Boolean)
      .join('\n')
  await session.print({ data: { ...view, enginePlan }, names, text })
  if (isInProgress(view)) return
  if (awaitsApproval(view)) {
    const seen = enginePlan === undefined ? '' : ` --plan ${shortDigest(enginePlan)}`
    io.note(
      `approve this plan with: konor rollout promote ${path}${seen}\nor reject it with: konor rollout abort ${path}`,
    )
    if (follow) throw new ExitWith(1)
    return
  }
  if (!isInDesiredState(view.state) || view.held !== undefined) {
    const what = view.held === undefined ? `is ${view.state}` : 'does not match its desired state'
    const help = view.heldIn
      ? outputsHelp(view.heldIn)
      : `Run \`konor job log ${view.failedJob ?? view.job}\` to see the engine output.`
    throw new KonorError('KONOR_CLI_ROLLOUT_FAILED', `${path} ${what}`, { help })
  }
  if (follow && view.rollout !== undefined)
    await followOutputs(session, client, { path, rollout: view.rollout }, ({ id }) => id !== first.rollout)
}

/** Polls until the deployment's operation stops running. Returns undefined if the deployment was deleted. */
async function untilSettled(
  { io, timeoutMs }: Session,
  client: Client,
  first: DeploymentView,
): Promise<DeploymentView | undefined> {
  const reads = retryingClient(client, io, timeoutMs, true)
  const isTimedOut = createTimeoutCheck(timeoutMs)
  let view: DeploymentView | undefined = first
  let printed = ''
  while (view !== undefined && isInProgress(view)) {
    const line = `${view.path} is ${view.state}, waiting for ${view.waitsFor}`
    if (isTimedOut({ state: view.state, cause: view.cause }))
      throw new KonorError('KONOR_CLI_TIMED_OUT', line)
    if (line !== printed) io.note(line)
    printed = line
    await sleep(POLL_MS)
    view = await unlessMissing(reads.get<DeploymentView>(deployments.route(first.path)))
  }
  return view
}

function isInProgress({ state }: DeploymentView): boolean {
  return state === 'changing' || state === 'deleting'
}
