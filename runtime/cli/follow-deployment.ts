import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import { type DeploymentView, isAsOrdered } from '../core/contract/deployment-views.ts'
import { tellOnInterrupt } from './cli-io.ts'
import { type Client, patientClient } from './client/client.ts'
import { unlessMissing } from '../client/remote-error.ts'
import { followOutputs } from './follow-job.ts'
import { isAtGate, shortDigest, troubleText } from './output/deployment-text.ts'
import { renderTable } from './output/print.ts'
import { createPatience } from './patience.ts'
import { ExitWith } from './run-program.ts'
import type { Session } from './session.ts'
import { sleep } from './sleep.ts'
import { deploymentRowColumns, deployments, enginePlanOf } from './resources/deployments.ts'

const POLL_MS = 200

/**
 * Follows a deployment until its engine is through or it needs a person, and prints it. Ends with 1 at the gate, so
 * that no script takes that for ready, and throws `KONOR_CLI_ROLLOUT_FAILED` when what is declared does not run.
 */
export async function followDeployment(
  session: Session,
  client: Client,
  path: string,
  follow: boolean,
): Promise<void> {
  const { io } = session
  const first = await client.get<DeploymentView>(deployments.route(path))
  const stopTelling = tellOnInterrupt(
    io,
    `the operation continues; follow it with: konor rollout status ${path}`,
  )
  const view = await (follow ? untilStill(session, client, first) : Promise.resolve(first)).finally(
    stopTelling,
  )
  io.progress(undefined)
  const names = [`deployment${first.path}`]
  if (view === undefined)
    return session.print({ data: { path, deleted: true }, names, text: () => `${names[0]} deleted\n` })
  const isShown = isAtGate(view) || view.state === 'drifted'
  const enginePlan = isShown ? await enginePlanOf(client, view) : undefined
  const text = (isWide: boolean): string =>
    [renderTable([view], deploymentRowColumns, isWide), troubleText(view, enginePlan)]
      .filter(Boolean)
      .join('\n')
  await session.print({ data: { ...view, enginePlan }, names, text })
  if (isMoving(view)) return
  if (isAtGate(view)) {
    const seen = enginePlan === undefined ? '' : ` --plan ${shortDigest(enginePlan)}`
    io.note(
      `approve this plan with: konor rollout promote ${path}${seen}\nor reject it with: konor rollout abort ${path}`,
    )
    if (follow) throw new ExitWith(1)
    return
  }
  if (!isAsOrdered(view.state) || view.held !== undefined) {
    const what = view.held === undefined ? `is ${view.state}` : 'does not match its desired state'
    const help = `Run \`konor job log ${view.job}\` to see the engine output.`
    throw new KonorError('KONOR_CLI_ROLLOUT_FAILED', `${path} ${what}`, { help })
  }
  if (follow && view.rollout !== undefined)
    await followOutputs(session, client, { path, rollout: view.rollout }, ({ id }) => id !== first.rollout)
}

/** The deployment when no engine works on it any more; undefined when it is gone. */
async function untilStill(
  { io, timeoutMs }: Session,
  client: Client,
  first: DeploymentView,
): Promise<DeploymentView | undefined> {
  const reads = patientClient(client, io, timeoutMs, true)
  const isOver = createPatience(timeoutMs)
  let view: DeploymentView | undefined = first
  let told = ''
  while (view !== undefined && isMoving(view)) {
    const line = `${view.path} is ${view.state}, waiting for ${view.waitsFor}`
    if (isOver({ state: view.state, waitsFor: view.waitsFor })) {
      io.progress(undefined)
      throw new KonorError('KONOR_CLI_TIMED_OUT', line)
    }
    if (line !== told) io.note(line)
    told = line
    await sleep(POLL_MS)
    view = await unlessMissing(reads.get<DeploymentView>(deployments.route(first.path)))
  }
  return view
}

function isMoving({ state }: DeploymentView): boolean {
  return state === 'changing' || state === 'deleting'
}
