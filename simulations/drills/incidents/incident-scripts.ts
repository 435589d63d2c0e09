// What an engineer on call does and expects. The scripts know nothing of excuses, budgets or quorums.
import type { JobView } from '../../../runtime/core/contract/views.ts'
import { harmfulValue } from '../../cluster/behaviour.ts'
import type { Behaviour } from '../../cluster/simulated-process.ts'
import {
  AGENT_TIMEOUTS_S,
  CENTRAL_TIMEOUTS_S,
  type IncidentStage,
  nodesOf,
  PRODUCTION,
} from './incident-stage.ts'
import type { Outage } from './outages.ts'

/** Starts in a healthy fleet, in which the job `release` has just set the key `release`. */
export type Script = (stage: IncidentStage, release: JobView) => Promise<void>

/** Time from the start of an outage until a person reacts. A crashing service is then up, so its listener runs. */
const REACTION_S = 72

export const MITIGATIONS = {
  undo: async (stage, { id }) => {
    await stage.request('the undo', (control, caller) => control.undoJob(id, caller))
    await stage.expectValues({ release: undefined })
  },
  'rollout-undo': async stage => {
    await stage.request('the undo', (control, caller) => control.rollback(PRODUCTION, undefined, caller))
    await stage.expectValues({ release: undefined })
  },
  'kill-switch': stage => deliverUrgently(stage, 'the kill switch', { checkout: 'off' }),
  'two-step-fix': async stage => {
    await deliverUrgently(stage, 'the first step', { host: 'replica' })
    await stage.wait(10)
    await deliverUrgently(stage, 'the second step', { pool: 'small' })
  },
  'corrected-typo': async stage => {
    await offerHarm(stage, 'reject', { urgent: true })
    await deliverUrgently(stage, 'the correction', { checkout: 'off' })
  },
} satisfies Record<string, Script>

/** Runs the steps during an outage of the first `count` nodes. Their values must stay, also after the outage. */
export function duringOutage(outage: Outage, count: number, ...steps: readonly Script[]): Script {
  return async (stage, release) => {
    stage.startOutage(outage, stage.services.slice(0, count))
    await stage.wait(REACTION_S)
    for (const step of steps) await step(stage, release)
    await outlastOutage(stage)
  }
}

export function restartAgents(afterS: number, settleS = 10): Script {
  return async stage => {
    await stage.wait(afterS)
    stage.step('the restart of the agents')
    for (const agent of stage.cluster.agents.values()) {
      await agent.stop()
      agent.start()
    }
    await stage.wait(settleS)
  }
}

/** The agents crash as the first process loads the next change. Some have stored it by then. */
export async function armAgentCrashes({ cluster }: IncidentStage): Promise<void> {
  cluster.onRead = ({ phase }) => {
    if (phase !== 'change') return
    cluster.onRead = () => {}
    cluster.world.after(0, () => {
      for (const agent of cluster.agents.values()) {
        agent.program?.kill('crash')
        cluster.world.after(500, () => agent.start())
      }
    })
  }
}

/** New nodes join, and meet the outage. In a deploy, each replaces an old one. */
export function addNodes(outage: Outage, count: number, cause: 'deploy' | 'scale-up'): Script {
  return async stage => {
    for (const old of nodesOf(stage.services.slice(0, count))) {
      await stage.fleet.add()
      await stage.wait(3)
      stage.startOutage(outage, stage.services.slice(-1))
      if (cause === 'deploy') await stage.fleet.evict(old)
    }
  }
}

/** An excused node keeps an ordinary change from the moment that it has loaded it. */
export async function excusedChange(stage: IncidentStage): Promise<void> {
  const job = await stage.write('the ordinary change', { theme: 'dark' })
  await stage.expectValues({ theme: 'dark' }, { withinS: CENTRAL_TIMEOUTS_S })
  await stage.outlastTimeouts()
  if (stage.stateOf(job) !== 'succeeded') stage.fail('the job has not succeeded')
}

/** A new node has no earlier values to fall back to, so only the alert shows its rejection. */
export async function expectNoRejection(stage: IncidentStage): Promise<void> {
  await stage.outlastTimeouts()
  const { items } = await stage.request('the check', async control =>
    control.alerts({ limit: 100 }, { state: 'raised' }),
  )
  const alert = items.find(({ kind }) => kind === 'degraded-group')
  if (alert !== undefined) stage.fail(alert.summary)
}

/** The probe of the last node notices the outage only when its service loads the next change. */
export async function armSlowProbe(stage: IncidentStage): Promise<void> {
  const slow = stage.services.slice(-1)
  stage.cluster.onRead = ({ node, phase }) => {
    if (phase !== 'change' || !nodesOf(slow).includes(node)) return
    stage.cluster.onRead = () => {}
    stage.startOutage('unhealthy', slow)
  }
}

export function killSwitchesWithoutStaging(how: 'stopped' | 'offline'): Script {
  return async stage => {
    const { cluster, stagingServices: services } = stage
    if (how === 'stopped') stage.startOutage(how, services)
    else for (const node of nodesOf(services)) cluster.losePower(node)
    await stage.wait(REACTION_S)
    await deliverUrgently(stage, 'the first kill switch', { checkout: 'off' })
    await stage.wait(10)
    await deliverUrgently(stage, 'the second kill switch', { search: 'off' })
    await stage.outlastTimeouts()
    stage.endOutage()
    if (how === 'offline') for (const node of nodesOf(services)) cluster.regainPower(node)
    await stage.expectValues({ checkout: 'off', search: 'off' }, { services })
    await confirmRecovery(stage)
  }
}

/** One broken node may miss an ordinary change, but must get it after its recovery. */
export function missedChange(outage: Outage): Script {
  return async stage => {
    const values = { theme: 'dark' }
    stage.startOutage(outage, stage.services.slice(0, 1))
    await stage.wait(REACTION_S)
    await stage.write('the ordinary change', values)
    await stage.expectValues(values, { withinS: CENTRAL_TIMEOUTS_S, services: stage.services.slice(1) })
    await stage.outlastTimeouts()
    stage.endOutage()
    // The service may still have the values of an attempt that its agent has given up.
    await stage.wait(5)
    await stage.expectValues(values, { withinS: CENTRAL_TIMEOUTS_S })
    await confirmRecovery(stage)
  }
}

/** An outage starts while the last wave of an ordinary change bakes, and a person aborts that change. */
export function abortedChange(outage: Outage): Script {
  return async stage => {
    const values = { theme: 'dark' }
    await stage.write('the ordinary change', values)
    await stage.wait(CENTRAL_TIMEOUTS_S, () => stage.services.every(service => stage.runs(service, values)))
    stage.startOutage(outage)
    await stage.wait(2)
    await stage.request('the abort', (control, caller) => control.rollout(PRODUCTION, 'abort', caller))
    await stage.expectValues({ theme: undefined, release: 'new' })
    await outlastOutage(stage)
  }
}

/** The processes reject an ordinary change, which must roll back without a person. */
export async function rejectedChange(stage: IncidentStage): Promise<void> {
  await offerHarm(stage, 'reject')
  await stage.expectValues({ checkout: undefined })
}

/** An urgent value harms the first `count` nodes. Either no process keeps it, or its job fails. */
export function harmfulUrgentValue(harm: Behaviour, count: number): Script {
  return async stage => {
    const { job, values } = await offerHarm(stage, harm, { count, urgent: true })
    await stage.outlastTimeouts()
    const nodes = nodesOf(stage.services.filter(service => stage.runs(service, values)))
    const state = stage.stateOf(job)
    if (nodes.length > 0 && state !== 'failed')
      stage.fail(`the value is still on ${nodes.join(' ')}, and the job's state is ${state}`)
  }
}

/** Writes a harmful value, and waits until a process has loaded it. */
async function offerHarm(
  stage: IncidentStage,
  harm: Behaviour,
  { count, ...options }: { readonly count?: number; readonly urgent?: true } = {},
) {
  const values = { checkout: harmfulValue('typo', harm, nodesOf(stage.services.slice(0, count))) }
  const job = await stage.write('the harmful write', values, options)
  const wasLoaded = () =>
    stage.cluster.observations.some(({ snapshot }) => snapshot.values['checkout'] === values.checkout)
  await stage.wait(AGENT_TIMEOUTS_S, wasLoaded)
  if (!wasLoaded()) stage.fail('no process has loaded the value')
  return { job, values }
}

async function deliverUrgently(
  stage: IncidentStage,
  name: string,
  values: Record<string, string>,
): Promise<void> {
  await stage.write(name, values, { urgent: true })
  await stage.expectValues(values)
}

async function outlastOutage(stage: IncidentStage): Promise<void> {
  await stage.outlastTimeouts()
  stage.endOutage()
  await confirmRecovery(stage)
}

async function confirmRecovery(stage: IncidentStage): Promise<void> {
  await stage.outlastTimeouts()
  stage.expectRecovery()
}
