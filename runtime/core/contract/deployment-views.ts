import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import type { Digest } from '../../../actors/vocabulary/canonical/digest.ts'
import type { ArgoStatus, Delivery } from '../../../actors/vocabulary/delivery.ts'
import type {
  ChangeCounts,
  Diagnostic,
  EngineName,
  PlanNote,
  ResourceChange,
} from '../../../actors/vocabulary/engine-plan.ts'
import type { UpgradeStatusView } from './upgrade-views.ts'

/** An offer as shown to callers who may deploy it. */
export interface OfferView {
  readonly name: string
  readonly about: string
  readonly owner?: string
  readonly for: readonly string[]
  /** The JSON Schema 2020-12 of the inputs. */
  readonly form: Readonly<Record<string, CborValue>>
  readonly engines: readonly EngineName[]
  readonly version: number
  /** The version that new deployments get because the upgrade to the newest was rolled back. */
  readonly fallback?: number
  readonly updatedAt: string
}

export const DEPLOYMENT_STATES = [
  'ready',
  'changing',
  'paused',
  'failed',
  'unknown',
  'drifted',
  'deleting',
  'committed',
  'conflict',
] as const
export type DeploymentState = (typeof DEPLOYMENT_STATES)[number]

/** `committed` is the final state of a deployment whose manifests go to Git without Argo CD monitoring. */
export function isInDesiredState(state: DeploymentState): boolean {
  return state === 'ready' || state === 'committed'
}

/** The audit action for a new commit of a deployment. */
export const COMMIT_ACTION = 'deployment.commit'

/** The color of each state in every UI. */
export const DEPLOYMENT_TONES = {
  ready: 'good',
  changing: 'busy',
  paused: 'warn',
  failed: 'bad',
  unknown: 'bad',
  drifted: 'warn',
  deleting: 'busy',
  committed: 'good',
  conflict: 'bad',
} as const satisfies Record<DeploymentState, string>

export const DEPLOYMENT_ACTIONS = ['promote', 'abort', 'retry', 'undo'] as const
export type DeploymentAction = (typeof DEPLOYMENT_ACTIONS)[number]

export interface DeploymentView {
  readonly path: string
  /**
   * Set if the deployment is only shared with the reader. The view then has the path, offer, engine, state and
   * outputs, and all other fields are empty. `sealed` lists sensitive outputs by name only.
   */
  readonly shared?: { readonly sealed: readonly string[] }
  readonly labels: Readonly<Record<string, string>>
  readonly uses: string
  /** The declared and the newest version of the offer. */
  readonly version: number
  readonly latest: number
  /** The version at which the engine last reported ready. Omitted until then. */
  readonly running?: number
  /** Why it is not on the newest version, or cannot leave a rolled-back one. */
  readonly behind?: UpgradeStatusView
  readonly upgrade?: 'first' | 'never'
  /** Set if its document specifies `version`. */
  readonly pinned?: true
  readonly with: Readonly<Record<string, CborValue>>
  readonly for: readonly string[]
  readonly share: readonly string[]
  readonly prefix?: string
  readonly state: DeploymentState
  /** A sentence that describes what must happen next, and why. Omitted if it is ready. */
  readonly waitsFor?: string
  /** A sentence that explains that the declared change was aborted and the previous one still runs. */
  readonly held?: string
  /** The actions that its state allows, regardless of the caller's permissions. */
  readonly actions: readonly DeploymentAction[]
  readonly engine: EngineName
  /** The node that runs its engine. */
  readonly on: string | null
  /** The entries of the ConfigSet at its path. Sensitive ones are sealed. */
  readonly outputs: Readonly<Record<string, CborValue>>
  /** Outputs that a group's processes do not receive, because the later ConfigSet `by` overrides them. */
  readonly overridden?: readonly OverriddenOutputs[]
  /** The counts of the newest plan. All 0 before the first plan and after an empty one. */
  readonly plan: ChangeCounts
  /** A promotion that names this digest is rejected if the plan has changed. */
  readonly planDigest?: Digest
  /** The first notes of the newest plan. */
  readonly notes?: readonly PlanNote[]
  /** The engine's own errors. */
  readonly diagnostics?: readonly Diagnostic[]
  /** Changes whose outcome is unknown. */
  readonly unknown?: readonly ResourceChange[]
  /** Set from the first plan onward if its offer has `deliver`. */
  readonly delivery?: DeliveryView
  readonly needs: readonly string[]
  readonly usedBy: readonly string[]
  /** The newest job for this deployment. */
  readonly job: string
  /** The job that rolls out its newest outputs. */
  readonly rollout?: string
  /** When the engine last confirmed the desired state. */
  readonly seenAt?: string
  /** When a drift check last finished, with or without drift. */
  readonly lookedAt?: string
  /** When the next drift check is due. Omitted if the offer sets `never`, or while the deployment is not idle. */
  readonly nextLookAt?: string
  /** A sentence that describes since when and why drift checks fail. The state is from the last successful check. */
  readonly unlooked?: string
  readonly by: string
  readonly updatedAt: string
}

export interface DeliveryView extends Omit<Delivery, 'argocd'> {
  readonly argocd?: Omit<ArgoStatus, 'seenAtMs'> & { readonly seenAt: string }
  /** Without Argo CD, a sentence that explains that the cluster state is not monitored. */
  readonly unwatched?: string
}

/** Filters a list of deployments. All given conditions must hold. */
export interface DeploymentFilter {
  /** Matches any of these states. */
  readonly state?: readonly DeploymentState[]
  readonly uses?: string
  /** At this path, or below it. */
  readonly below?: string
  /**
   * Words that must each occur in its path, offer, state, groups, labels, or the marks `held`, `behind` and
   * `unlooked`.
   */
  readonly search?: string
  /** Whether its offer has a version newer than the running or declared one. */
  readonly behind?: boolean
  /** Only deployments with GitOps delivery. */
  readonly delivered?: true
  /** Lists deployments shared with the reader's teams instead of the reader's own. */
  readonly shared?: boolean
  /** `trouble` sorts blocked deployments first, then changing ones, then ready ones. Defaults to `path`. */
  readonly sort?: 'path' | 'trouble'
}

/** A page of deployments. The counts cover all pages and ignore the `state` filter. */
export interface DeploymentsView {
  readonly items: readonly DeploymentView[]
  readonly next: string | null
  readonly counts: Readonly<Record<DeploymentState, number>>
  /** The number of held deployments among the `ready` or `committed` ones. */
  readonly held: number
}

export interface OverriddenOutputs {
  readonly group: string
  readonly by: string
  readonly keys: readonly string[]
}

export function overriddenText({ group, by, keys }: OverriddenOutputs): string {
  return `${by} overrides this deployment's ${keys.join(', ')} in group ${group}: remove the keys from ${by}, or set a prefix on the deployment`
}

/** Returns true if an engine's error suggests a flag. A retry has no flags, so it would fail in the same way. */
export function advisesFlag(reason: string): boolean {
  return /--(force-conflicts|replace|adopt|state)\b|force-replace address/.test(reason)
}

export function forgettingText(path: string): string {
  return `forgetting ${path} does not destroy its resources: they may still exist and incur costs until you remove them manually`
}

export interface EnginePlanView {
  readonly path: string
  readonly digest?: Digest
  readonly counts: ChangeCounts
  /** Destructive changes first, at most 1,000. */
  readonly changes: readonly ResourceChange[]
  readonly text: string
  readonly notes?: readonly PlanNote[]
  /** In a diff, one sentence per rule violation. */
  readonly denied?: readonly string[]
}

/** In a diff, the plan that an engine would apply, or why none is available. */
export type EnginePreview = EnginePlanView | { readonly path: string; readonly unplanned: string }

/** Imports and moves change the state, although they change no resource. */
export function mayChange(preview: EnginePreview): boolean {
  if ('unplanned' in preview || preview.changes.length > 0) return true
  return preview.notes?.some(({ kind }) => kind !== 'warning' && kind !== 'hook') === true
}

/** A job's outcome for one deployment. */
export interface DeploymentOutcome {
  readonly path: string
  readonly outcome: 'pending' | 'succeeded' | 'failed' | 'cancelled'
  readonly reason?: string
  /** The job that rolls out its outputs. An earlier job if the outputs are unchanged. */
  readonly rollout?: string
}

/** The output of a job's engines, with secrets redacted. Parts and their lines are append-only. */
export interface JobLogView {
  readonly job: string
  readonly isEnded: boolean
  readonly parts: readonly {
    readonly id: string
    readonly path: string
    readonly step: 'plan' | 'apply'
    readonly on: string
    readonly lines: readonly string[]
  }[]
}
