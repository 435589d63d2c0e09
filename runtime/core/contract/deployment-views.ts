import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import type { Digest } from '../../../actors/vocabulary/canonical/digest.ts'
import type { ArgoSeen, Delivery } from '../../../actors/vocabulary/delivery.ts'
import type {
  ChangeCounts,
  Diagnostic,
  EngineName,
  PlanNote,
  ResourceChange,
} from '../../../actors/vocabulary/engine-plan.ts'
import type { StandingView } from './upgrade-views.ts'

/** An offer, as those see it who may order it. */
export interface OfferView {
  readonly name: string
  readonly about: string
  readonly owner?: string
  readonly for: readonly string[]
  /** JSON Schema 2020-12 of what people may choose. */
  readonly form: Readonly<Record<string, CborValue>>
  readonly engines: readonly EngineName[]
  readonly version: number
  /** The version that new deployments get, since the upgrade to the newest went back. */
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

/** `committed` is as far as a deployment comes whose manifests go to Git with nobody to follow them. */
export function isAsOrdered(state: DeploymentState): boolean {
  return state === 'ready' || state === 'committed'
}

/** In the audit: a deployment has a new commit. */
export const COMMIT_ACTION = 'deployment.commit'

/** The colour of each state, wherever it is shown. */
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
   * It is only shared with the reader. Then path, offer, engine, state and outputs are told, and all else is empty,
   * whatever it holds. Of sensitive outputs only the names are told, in `sealed`.
   */
  readonly shared?: { readonly sealed: readonly string[] }
  readonly labels: Readonly<Record<string, string>>
  readonly uses: string
  /** Of the offer: the one that is declared, and the newest. */
  readonly version: number
  readonly latest: number
  /** The version with which its engine last said that it is ready; left out before. */
  readonly running?: number
  /** Why it is not with the newest version, or cannot leave one that went back. */
  readonly behind?: StandingView
  readonly upgrade?: 'first' | 'never'
  /** Its document names `version`. */
  readonly pinned?: true
  readonly with: Readonly<Record<string, CborValue>>
  readonly for: readonly string[]
  readonly share: readonly string[]
  readonly prefix?: string
  readonly state: DeploymentState
  /** In a sentence: what has to happen next, and why. Left out when it is ready. */
  readonly waitsFor?: string
  /** What is declared was aborted, and what ran before still does: in a sentence. */
  readonly held?: string
  /** What its state allows now; whether the caller may is another matter. */
  readonly actions: readonly DeploymentAction[]
  readonly engine: EngineName
  /** The node that runs its engine. */
  readonly on: string | null
  /** Entries of the ConfigSet at its path; sensitive ones are sealed. */
  readonly outputs: Readonly<Record<string, CborValue>>
  /** Outputs that the programs of a group do not get, since its later ConfigSet `by` has these keys too. */
  readonly overridden?: readonly OverriddenOutputs[]
  /** Of the newest plan; all 0 before the first, and after one that found nothing to do. */
  readonly plan: ChangeCounts
  /** A promotion that names it is refused when the plan is another by then. */
  readonly planDigest?: Digest
  /** The first notes of the newest plan. */
  readonly notes?: readonly PlanNote[]
  /** Why it failed, in the engine's words. */
  readonly diagnostics?: readonly Diagnostic[]
  /** Changes of which nobody knows whether they happened. */
  readonly unknown?: readonly ResourceChange[]
  /** Of one whose offer has `deliver`, from its first plan on. */
  readonly delivery?: DeliveryView
  readonly needs: readonly string[]
  readonly usedBy: readonly string[]
  /** The newest job that was about it. */
  readonly job: string
  /** The job that rolls its newest outputs out. */
  readonly rollout?: string
  /** When its engine last said that all is as ordered. */
  readonly seenAt?: string
  /** When a look last said how it stands, as ordered or not. */
  readonly lookedAt?: string
  /** When the next look for drift is due. Left out where its offer says `never`, and while it is not at rest. */
  readonly nextLookAt?: string
  /** Looks for drift fail, in a sentence: since when, and why. Its state is that of the last one that did not. */
  readonly unlooked?: string
  readonly by: string
  readonly updatedAt: string
}

export interface DeliveryView extends Omit<Delivery, 'argocd'> {
  readonly argocd?: Omit<ArgoSeen, 'seenAtMs'> & { readonly seenAt: string }
  /** Without Argo CD: a sentence that says how little is known. */
  readonly unwatched?: string
}

/** Narrows a list of deployments; all that is given has to hold. */
export interface DeploymentFilter {
  /** Any of these. */
  readonly state?: readonly DeploymentState[]
  readonly uses?: string
  /** At this path, or below it. */
  readonly below?: string
  /** Words, each a part of its path, offer, state, groups or labels, or of its marks `held`, `behind`, `unlooked`. */
  readonly search?: string
  /** Whether its offer has a newer version than the one that runs, or is declared. */
  readonly behind?: boolean
  /** Only those whose manifests go to Git. */
  readonly delivered?: true
  /** Those that others share with the reader's teams, in place of the reader's own. */
  readonly shared?: boolean
  /** `trouble`: what stands still, then what is under way, then what is ready. Default: by path. */
  readonly sort?: 'path' | 'trouble'
}

/** A page of deployments. The numbers are of all pages and states: the filter `state` leaves them as they are. */
export interface DeploymentsView {
  readonly items: readonly DeploymentView[]
  readonly next: string | null
  readonly counts: Readonly<Record<DeploymentState, number>>
  /** Of those that are `ready` or `committed`. */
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

/** Whether an engine's error asks for an order with a flag. A retry has no flags, so it would fail in the same way. */
export function advisesFlag(reason: string): boolean {
  return /--(force-conflicts|replace|adopt|state)\b|force-replace address/.test(reason)
}

export function forgettingText(path: string): string {
  return `forgetting ${path} does not destroy its resources: they may still exist and incur costs until you remove them manually`
}

/** An engine's own plan. */
export interface EnginePlanView {
  readonly path: string
  readonly digest?: Digest
  readonly counts: ChangeCounts
  /** Losses first; at most a thousand. */
  readonly changes: readonly ResourceChange[]
  readonly text: string
  readonly notes?: readonly PlanNote[]
  /** In a diff: what rules have against this plan, a sentence for each. */
  readonly denied?: readonly string[]
}

/** In a diff: the plan that an engine would carry out, or why there is none to show. */
export type EnginePreview = EnginePlanView | { readonly path: string; readonly unplanned: string }

/** Imports and moves change the state, although they change no resource. */
export function mayChange(preview: EnginePreview): boolean {
  if ('unplanned' in preview || preview.changes.length > 0) return true
  return preview.notes?.some(({ kind }) => kind !== 'warning' && kind !== 'hook') === true
}

/** What a job does about one deployment. */
export interface DeploymentOutcome {
  readonly path: string
  readonly outcome: 'pending' | 'succeeded' | 'failed' | 'cancelled'
  readonly reason?: string
  /** The job that rolls its outputs out; an earlier one where they are as before. */
  readonly rollout?: string
}

/** What the engines of a job have said, without secrets. Each part only grows, and new parts come last. */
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
