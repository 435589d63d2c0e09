import type { AlertContext } from '../../../actors/alert/chart.ts'
import type { CallerContext } from '../../../actors/caller/chart.ts'
import type { ClusterContext } from '../../../actors/cluster/chart.ts'
import type { ConfigSetContext } from '../../../actors/configset/chart.ts'
import type { DocumentContext } from '../../../actors/document/chart.ts'
import type { GroupContext } from '../../../actors/group/context.ts'
import type { IdentityContext } from '../../../actors/identity/chart.ts'
import type { JobContext } from '../../../actors/job/context.ts'
import type { KeyContext } from '../../../actors/key/chart.ts'
import type { KeyringContext } from '../../../actors/keyring/chart.ts'
import type { LockContext } from '../../../actors/lock/chart.ts'
import type { NodeContext } from '../../../actors/node/chart.ts'
import type { PersonContext } from '../../../actors/person/chart.ts'
import type { DeclaredPolicyContext } from '../../../actors/policy/chart.ts'
import type { RequestContext } from '../../../actors/request/chart.ts'
import type { ReceiptContext } from '../../../actors/receipt/chart.ts'
import type { ReceiverContext } from '../../../actors/receiver/chart.ts'
import type { RolloutContext } from '../../../actors/rollout/context.ts'
import type { StackContext } from '../../../actors/stack/context.ts'
import type { SubscriptionContext } from '../../../actors/subscription/chart.ts'
import type { TokenContext } from '../../../actors/token/chart.ts'
import type { TurnContext } from '../../../actors/turn/chart.ts'
import type { UpgradeContext } from '../../../actors/upgrade/context.ts'
import type { PolicyContext as PolicyRunContext } from '../../../policies/vocabulary/context.ts'

/**
 * The kind in an address → the context of the actor there. `contextOf` and `contextAt` take their types from this
 * table, so `contextAt(view, groupAddress('web'))` is a `GroupContext`. A new actor adds its line.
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
  readonly person: PersonContext
  readonly policy: DeclaredPolicyContext
  readonly 'policy-run': PolicyRunContext
  readonly receiver: ReceiverContext
  // Two kinds are stored under other words than the glossary has for them.
  readonly proposal: RequestContext
  readonly request: ReceiptContext
  readonly rollout: RolloutContext
  readonly stack: StackContext
  readonly sub: SubscriptionContext
  readonly token: TokenContext
  readonly turn: TurnContext
  readonly upgrade: UpgradeContext
  // Plain documents of every kind share one chart.
  readonly document: DocumentContext
  readonly deployment: DocumentContext
  readonly namespace: DocumentContext
  readonly offer: DocumentContext
  readonly schema: DocumentContext
  readonly team: DocumentContext
}

export type ActorKind = keyof Contexts
