import type { alertStatechart } from '../../../actors/alert/statechart.ts'
import type { callerStatechart } from '../../../actors/caller/statechart.ts'
import type { clusterStatechart } from '../../../actors/cluster/statechart.ts'
import type { configSetStatechart } from '../../../actors/configset/statechart.ts'
import type { deploymentStatechart } from '../../../actors/deployment/statechart.ts'
import type { documentStatechart } from '../../../actors/document/statechart.ts'
import type { groupStatechart } from '../../../actors/group/statechart.ts'
import type { identityStatechart } from '../../../actors/identity/statechart.ts'
import type { jobStatechart } from '../../../actors/job/statechart.ts'
import type { keyStatechart } from '../../../actors/key/statechart.ts'
import type { keyringStatechart } from '../../../actors/keyring/statechart.ts'
import type { lockStatechart } from '../../../actors/lock/statechart.ts'
import type { nodeStatechart } from '../../../actors/node/statechart.ts'
import type { policyStatechart } from '../../../actors/policy/statechart.ts'
import type { receiptStatechart } from '../../../actors/receipt/statechart.ts'
import type { receiverStatechart } from '../../../actors/receiver/statechart.ts'
import type { requestStatechart } from '../../../actors/request/statechart.ts'
import type { rolloutStatechart } from '../../../actors/rollout/statechart.ts'
import type { subscriptionStatechart } from '../../../actors/subscription/statechart.ts'
import type { tokenStatechart } from '../../../actors/token/statechart.ts'
import type { upgradeStatechart } from '../../../actors/upgrade/statechart.ts'
import type { upgradeStepStatechart } from '../../../actors/upgrade-step/statechart.ts'
import type { userStatechart } from '../../../actors/user/statechart.ts'
import type { waitStatechart } from '../../../actors/wait/statechart.ts'
import type { ActorKind } from './contexts.ts'

/** The statechart of each kind in `Contexts`. Users write policies, so a policy run may have any state. */
interface Statecharts {
  readonly alert: typeof alertStatechart
  readonly caller: typeof callerStatechart
  readonly cluster: typeof clusterStatechart
  readonly configset: typeof configSetStatechart
  readonly deployment: typeof documentStatechart
  readonly document: typeof documentStatechart
  readonly group: typeof groupStatechart
  readonly identity: typeof identityStatechart
  readonly job: typeof jobStatechart
  readonly key: typeof keyStatechart
  readonly keyring: typeof keyringStatechart
  readonly lock: typeof lockStatechart
  readonly namespace: typeof documentStatechart
  readonly node: typeof nodeStatechart
  readonly offer: typeof documentStatechart
  readonly person: typeof userStatechart
  readonly policy: typeof policyStatechart
  readonly proposal: typeof requestStatechart
  readonly receiver: typeof receiverStatechart
  readonly request: typeof receiptStatechart
  readonly rollout: typeof rolloutStatechart
  readonly schema: typeof documentStatechart
  readonly stack: typeof deploymentStatechart
  readonly sub: typeof subscriptionStatechart
  readonly team: typeof documentStatechart
  readonly token: typeof tokenStatechart
  readonly turn: typeof upgradeStepStatechart
  readonly upgrade: typeof upgradeStatechart
  readonly wait: typeof waitStatechart
}

type FixedKind = Exclude<ActorKind, 'policy-run'>

/** An actor of unknown kind may be in a state of any statechart in the table. */
type StatePath<Kind extends string> = Kind extends 'policy-run'
  ? string
  : NonNullable<Statecharts[Kind extends FixedKind ? Kind : FixedKind]['statePath']>

type ChildIn<Path, Parent extends string> = string extends Path
  ? string
  : Path extends `${Parent}.${infer Child}`
    ? Child
    : never

/** The top-level states of an actor kind. */
export type StateName<Kind extends string> = Exclude<StatePath<Kind>, `${string}.${string}`>

export type ChildStateName<Kind extends string, Parent extends string> = ChildIn<StatePath<Kind>, Parent>
