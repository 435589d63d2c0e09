import { alertChart } from '../../../actors/alert/chart.ts'
import { callerChart } from '../../../actors/caller/chart.ts'
import { clusterChart } from '../../../actors/cluster/chart.ts'
import { configSetChart } from '../../../actors/configset/chart.ts'
import { documentChart } from '../../../actors/document/chart.ts'
import { groupChart } from '../../../actors/group/chart.ts'
import { identityChart } from '../../../actors/identity/chart.ts'
import { jobChart } from '../../../actors/job/chart.ts'
import { keyChart } from '../../../actors/key/chart.ts'
import { keyringChart } from '../../../actors/keyring/chart.ts'
import { lockChart } from '../../../actors/lock/chart.ts'
import { nodeChart } from '../../../actors/node/chart.ts'
import { noticeChart } from '../../../actors/notice/chart.ts'
import { personChart } from '../../../actors/person/chart.ts'
import { policyChart } from '../../../actors/policy/chart.ts'
import { requestChart } from '../../../actors/request/chart.ts'
import { receiptChart, timedReceiptChart } from '../../../actors/receipt/chart.ts'
import { receiverChart } from '../../../actors/receiver/chart.ts'
import { rolloutChart } from '../../../actors/rollout/chart.ts'
import { subscriptionChart } from '../../../actors/subscription/chart.ts'
import { tokenChart } from '../../../actors/token/chart.ts'
import { turnChart } from '../../../actors/turn/chart.ts'
import type { AnyChart } from '../../../actors/vocabulary/chart.ts'
import { builtInPolicies } from '../../../policies/built-in.ts'
import { earlierPolicies } from '../../../policies/earlier-versions.ts'
import { ownChartNamed, policyChartOf } from '../../../policies/kit/policy-chart.ts'
import { type ChartRegistry, createChartRegistry } from '../kernel/machine.ts'

const POLICY_STATECHARTS = [...builtInPolicies.values(), ...earlierPolicies].map(policyChartOf)

/** Every version of every core statechart. An old journal may contain actors of any version. */
export const CORE_STATECHARTS: readonly AnyChart[] = [
  alertChart,
  callerChart,
  clusterChart,
  configSetChart,
  documentChart,
  groupChart,
  identityChart,
  jobChart,
  keyChart,
  keyringChart,
  lockChart,
  nodeChart,
  noticeChart,
  personChart,
  policyChart,
  requestChart,
  timedReceiptChart,
  receiptChart,
  receiverChart,
  rolloutChart,
  subscriptionChart,
  tokenChart,
  turnChart,
  ...POLICY_STATECHARTS,
]

let compiled: ChartRegistry | undefined

/** The machines of the built-in and custom policies, for the model checker. They are compiled on first use. */
export function policyMachines(): ChartRegistry {
  compiled ??= createChartRegistry(POLICY_STATECHARTS, { chartNamed: ownChartNamed })
  return compiled
}
