import { alertStatechart } from '../../../actors/alert/statechart.ts'
import { callerStatechart } from '../../../actors/caller/statechart.ts'
import { clusterStatechart } from '../../../actors/cluster/statechart.ts'
import { configSetStatechart } from '../../../actors/configset/statechart.ts'
import { documentStatechart } from '../../../actors/document/statechart.ts'
import { groupStatechart } from '../../../actors/group/statechart.ts'
import { identityStatechart } from '../../../actors/identity/statechart.ts'
import { jobStatechart } from '../../../actors/job/statechart.ts'
import { keyStatechart } from '../../../actors/key/statechart.ts'
import { keyringStatechart } from '../../../actors/keyring/statechart.ts'
import { lockStatechart } from '../../../actors/lock/statechart.ts'
import { nodeStatechart } from '../../../actors/node/statechart.ts'
import { requestNotificationStatechart } from '../../../actors/request-notification/statechart.ts'
import { userStatechart } from '../../../actors/user/statechart.ts'
import { policyStatechart } from '../../../actors/policy/statechart.ts'
import { requestStatechart } from '../../../actors/request/statechart.ts'
import { receiptStatechart, timedReceiptStatechart } from '../../../actors/receipt/statechart.ts'
import { receiverStatechart } from '../../../actors/receiver/statechart.ts'
import { rolloutStatechart } from '../../../actors/rollout/statechart.ts'
import { subscriptionStatechart } from '../../../actors/subscription/statechart.ts'
import { tokenStatechart } from '../../../actors/token/statechart.ts'
import { upgradeStepStatechart } from '../../../actors/upgrade-step/statechart.ts'
import type { AnyStatechart } from '../../../actors/domain/statechart.ts'
import { builtInPolicies } from '../../../policies/built-in.ts'
import { earlierPolicies } from '../../../policies/earlier-versions.ts'
import { customStatechartNamed, policyStatechartOf } from '../../../policies/kit/policy-statechart.ts'
import { type StatechartRegistry, createStatechartRegistry } from '../kernel/machine.ts'
import { waitStatechart } from '../../../actors/wait/statechart.ts'

const POLICY_STATECHARTS = [...builtInPolicies.values(), ...earlierPolicies]
  .filter(({ statechartOf }) => statechartOf === undefined)
  .map(policyStatechartOf)

/** Every version of every core statechart. An old journal may contain actors of any version. */
export const CORE_STATECHARTS: readonly AnyStatechart[] = [
  alertStatechart,
  callerStatechart,
  clusterStatechart,
  configSetStatechart,
  documentStatechart,
  groupStatechart,
  identityStatechart,
  jobStatechart,
  keyStatechart,
  keyringStatechart,
  lockStatechart,
  nodeStatechart,
  requestNotificationStatechart,
  userStatechart,
  policyStatechart,
  requestStatechart,
  timedReceiptStatechart,
  receiptStatechart,
  receiverStatechart,
  rolloutStatechart,
  subscriptionStatechart,
  tokenStatechart,
  upgradeStepStatechart,
  waitStatechart,
  ...POLICY_STATECHARTS,
]

let compiled: StatechartRegistry | undefined

/** The machines of the rollout and of all policies, for the model checker. They are compiled on first use. */
export function policyMachines(): StatechartRegistry {
  compiled ??= createStatechartRegistry([rolloutStatechart, ...POLICY_STATECHARTS], {
    statechartNamed: customStatechartNamed,
  })
  return compiled
}
