import { awaitsMerge, type DeploymentContext } from '../../../../actors/deployment/context.ts'
import { nodeAddress } from '../../../../actors/domain/addresses.ts'
import { mayRun, runnerAccess } from '../runner-access.ts'
import { contextOf, isDone } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { livenessOf } from '../../../server/central/reads/lookup.ts'

/** What a deployment with an open task waits for. The text completes "waits for". */
export function runnerWait(
  view: StateView,
  stack: DeploymentContext,
): { readonly text: string; readonly needsPerson: boolean } {
  const { path, order, runner } = stack
  const usual = { text: runnerText(view, stack), needsPerson: awaitsMerge(stack) }
  if (order === null || order.isForgetting) return usual
  const access = runnerAccess(view, path, order)
  if (access.to === 'none') return { text: `a runner group: ${access.why}`, needsPerson: true }
  if (access.to === 'any' || (runner !== null && mayRun(view, access, runner.node))) return usual
  const agent = `an agent with --engine ${order.engine} in the group ${access.group}`
  if (access.to === 'operator-nodes')
    return { text: `${agent} that joined with an operator's token. ${access.why}`, needsPerson: false }
  const isIgnored = (node: string): boolean => !mayRun(view, access, node)
  const members = view.listBelow(`sub/${access.group}/`).map(record => contextOf(record).node)
  if (!members.some(isIgnored)) return usual
  const hint = 'Nodes that joined the group while it was open to any API key need a new token'
  return { text: `${usual.text}. ${hint}`, needsPerson: false }
}

function runnerText(view: StateView, stack: DeploymentContext): string {
  const { order, task, runner, touched, outage } = stack
  const engine = order?.engine
  const node = runner === null ? undefined : view.get(nodeAddress(runner.node))
  const liveness = node === undefined || isDone(node) ? 'removed' : livenessOf(node)
  if (outage && liveness === 'alive' && task?.abortedBy === null)
    return `the Git host, to repeat the ${task.do} on ${runner?.node}: ${outage.why}`
  if (task?.isAssigned === true) {
    const doing = task.abortedBy === null ? task.do : 'stop'
    const status = liveness === 'alive' ? '' : ` (the node is ${liveness === 'left' ? 'stopped' : liveness})`
    if (!awaitsMerge(stack)) return `${engine} on ${runner?.node} to ${doing}${status}`
    const { proposal, branch, source } = stack.delivery ?? {}
    const problem = status || (proposal?.problem && `: ${proposal.problem}`)
    const blind = problem ? `. ${runner?.node} cannot check for the merge${problem}` : ''
    return `the merge of branch ${proposal?.branch} into ${branch} of source ${source}${blind}`
  }
  const binary = order?.options?.binary
  const needs = binary === undefined ? '' : `. The offer needs ${binary} on the agent's PATH`
  if (touched !== null && liveness !== 'removed')
    return `${engine} on ${runner?.node}, which has the engine state${liveness === 'alive' ? '' : ` and is ${liveness === 'left' ? 'stopped' : liveness}`}${needs}`
  const groups = order?.runners ?? (touched === null ? undefined : runner?.groups.join(' or '))
  return `an agent with --engine ${engine}${groups === undefined ? '' : ` in the group ${groups}`}${needs}`
}
