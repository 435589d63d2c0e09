import type { AlertContext } from '../../../actors/alert/statechart.ts'
import type { CallerContext } from '../../../actors/caller/statechart.ts'
import type { ClusterContext } from '../../../actors/cluster/statechart.ts'
import type { ConfigSetContext } from '../../../actors/configset/statechart.ts'
import type { DocumentContext } from '../../../actors/document/statechart.ts'
import type { GroupContext } from '../../../actors/group/context.ts'
import type { IdentityContext } from '../../../actors/identity/statechart.ts'
import type { JobContext } from '../../../actors/job/context.ts'
import type { KeyContext } from '../../../actors/key/statechart.ts'
import type { KeyringContext } from '../../../actors/keyring/statechart.ts'
import type { LockContext } from '../../../actors/lock/statechart.ts'
import type { NodeContext } from '../../../actors/node/statechart.ts'
import type { UserContext } from '../../../actors/user/statechart.ts'
import type { DeclaredPolicyContext } from '../../../actors/policy/statechart.ts'
import type { RequestContext } from '../../../actors/request/statechart.ts'
import type { ReceiptContext } from '../../../actors/receipt/statechart.ts'
import type { ReceiverContext } from '../../../actors/receiver/statechart.ts'
import type { RolloutContext } from '../../../actors/rollout/context.ts'
import type { DeploymentContext } from '../../../actors/deployment/context.ts'
import type { SubscriptionContext } from '../../../actors/subscription/statechart.ts'
import type { TokenContext } from '../../../actors/token/statechart.ts'
import type { UpgradeStepContext } from '../../../actors/upgrade-step/statechart.ts'
import type { UpgradeContext } from '../../../actors/upgrade/context.ts'
import type { PolicyContext as PolicyRunContext } from '../../../policies/vocabulary/context.ts'
import type { WaitContext } from '../../../actors/wait/statechart.ts'

/**
 * Maps each actor kind to its context type. `contextOf` and `contextAt` use this table, so `contextAt(view,
 * groupAddress('web'))` is a `GroupContext`. Add a line for each new actor.
 */
export interface Contexts {
  readonly alert: AlertContext
  readonly caller: CallerContext
  readonly cluster: ClusterContext
  readonly configset: ConfigSetContext
  readonly group: GroupContext
  readonly identity: IdentityContext
  readonly job: JobContext
  readonly key: KeyContext
  readonly keyring: KeyringContext
  readonly lock: LockContext
  readonly node: NodeContext
  readonly person: UserContext
  readonly policy: DeclaredPolicyContext
  readonly 'policy-run': PolicyRunContext
  readonly receiver: ReceiverContext
  // These two stored kinds differ from their glossary terms.
  readonly proposal: RequestContext
  readonly request: ReceiptContext
  readonly rollout: RolloutContext
  readonly stack: DeploymentContext
  readonly sub: SubscriptionContext
  readonly token: TokenContext
  readonly turn: UpgradeStepContext
  readonly upgrade: UpgradeContext
  readonly wait: WaitContext
  // Plain documents of every kind share one statechart.
  readonly document: DocumentContext
  readonly deployment: DocumentContext
  readonly namespace: DocumentContext
  readonly offer: DocumentContext
  readonly schema: DocumentContext
  readonly team: DocumentContext
}

export type ActorKind = keyof Contexts
