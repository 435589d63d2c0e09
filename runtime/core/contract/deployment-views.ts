import { CHANGE_ACTIONS, ENGINES, isChangeNote, NOTE_KINDS } from '../../../actors/domain/engine-plan.ts'
import {
  anyOf,
  anyValue,
  array,
  boolean,
  countsBy,
  digest,
  flag,
  type Infer,
  integer,
  mapOf,
  nullable,
  object,
  oneOf,
  ref,
  text,
  time,
} from '../manifest/json-schema.ts'
import { DEPLOYMENT_ACTIONS, DEPLOYMENT_STATES, type DeploymentState } from './deployment-states.ts'
import { upgradeStatusSchema } from './upgrade-views.ts'
import { cause } from './cause.ts'

const texts = array(text())
const counts = countsBy(CHANGE_ACTIONS)
const changes = array(object({ address: text(), action: oneOf(...CHANGE_ACTIONS) }, { why: text() }))
const diagnostic = object(
  { summary: text() },
  {
    detail: text(),
    address: text(),
    file: text(),
    line: integer,
    isConflict: flag(),
    isOutage: flag('true if the Git host of a delivery was unavailable'),
  },
)
const notes = array(
  object({ kind: oneOf(...NOTE_KINDS), text: text() }, { address: text(), needsApproval: flag() }),
)

export const offerSchema = object(
  {
    name: text(),
    about: text(),
    for: texts,
    /** The JSON Schema 2020-12 of the inputs. */
    form: mapOf(anyValue),
    engines: array(oneOf(...ENGINES)),
    version: integer,
    updatedAt: time,
  },
  {
    owner: text(),
    fallback: {
      ...integer,
      description: 'the version that new deployments use because the latest version was rolled back',
    },
  },
)
/** An offer as shown to callers who may deploy it. */
export interface OfferView extends Infer<typeof offerSchema> {}

const delivery = object(
  { source: text(), url: text(), branch: text(), folder: text() },
  {
    commit: text('omitted until a commit is on `branch`'),
    unmergedBranch: text('the branch whose merge into `branch` the deployment waits for'),
    argocd: object(
      { application: text('NAMESPACE/NAME'), sync: text(), health: text(), seenAt: time },
      { revision: text('the commit that `sync` refers to'), message: text('why the sync is not complete') },
    ),
    unwatched: text('set when Argo CD is not used, to explain that the cluster state is not monitored'),
  },
)
export interface DeliveryView extends Infer<typeof delivery> {}

const overridden = object({
  group: text(),
  by: text('a later ConfigSet in the group that overrides these keys'),
  keys: texts,
})
/** Outputs that a group's processes do not receive. */
export interface OverriddenOutputs extends Infer<typeof overridden> {}

const settings = object(
  { with: mapOf(anyValue), for: texts, share: texts },
  { prefix: text(), upgrade: oneOf('first', 'never') },
)
/** The part of a deployment's manifest that an engine's plan does not show. */
export interface DeploymentSettings extends Infer<typeof settings> {}

export const deploymentSchema = object(
  {
    path: text(),
    labels: mapOf(text()),
    uses: text(),
    version: { ...integer, description: 'the desired version of the offer' },
    latest: { ...integer, description: 'the latest version of the offer' },
    with: mapOf(anyValue),
    for: texts,
    share: texts,
    state: oneOf(...DEPLOYMENT_STATES),
    /** The actions that its state allows, regardless of the caller's permissions. */
    actions: array(oneOf(...DEPLOYMENT_ACTIONS)),
    engine: oneOf(...ENGINES),
    on: nullable(text('the runner node that runs the engine')),
    /** The entries of the ConfigSet at its path. Sensitive ones are sealed. */
    outputs: mapOf(anyValue),
    /** The counts of the newest plan. All 0 before the first plan and after an empty one. */
    plan: counts,
    needs: texts,
    usedBy: texts,
    /** The newest job for this deployment. */
    job: text(),
    by: text(),
    updatedAt: time,
  },
  {
    running: { ...integer, description: 'the offer version with which the deployment was last ready' },
    /** Also set if the deployment cannot leave a rolled-back version. */
    behind: { ...upgradeStatusSchema, description: 'why the deployment is not on the latest version' },
    upgrade: oneOf('first', 'never'),
    pinned: flag('true if the manifest sets `version`'),
    shared: {
      ...object({ sealed: { ...texts, description: 'the names of the sensitive outputs' } }),
      description:
        'set if the deployment is only shared with the caller. All fields except path, offer, engine, state and outputs are then empty',
    },
    prefix: text(),
    runningSettings: {
      ...settings,
      description: 'the settings that are in effect. Omitted if the requested ones are, or none yet',
    },
    layeredBy: array(text('a group outside `for` that gets the outputs, because it layers the path')),
    inUse: flag('true if other deployments prevent its deletion'),
    /** Omitted if the deployment is ready. */
    waitsFor: text('what the deployment is waiting for, and why'),
    cause,
    held: text('set if the latest change was aborted, or if a group lacks the latest outputs'),
    heldIn: { ...texts, description: 'set if `held` is about outputs: the visible groups that lack them' },
    overridden: array(overridden),
    /** A promotion that names this digest is rejected if the plan has changed. */
    planDigest: digest,
    /** The first notes of the newest plan. */
    notes,
    /** The engine's own errors. */
    diagnostics: array(diagnostic),
    /** Changes whose outcome is unknown. */
    unknown: changes,
    /** Set from the first plan onward if its offer has `deliver`. */
    delivery,
    failedJob: text('the job whose log has the current failure. Omitted once that job has expired'),
    rollout: text('the job that rolls out the latest outputs'),
    seenAt: {
      ...time,
      description: 'when the engine last reported that the resources match the desired state',
    },
    driftCheckedAt: {
      ...time,
      description: 'when the last drift check finished',
    },
    /** None is scheduled if the offer sets `never`, or while the deployment is not idle. */
    nextDriftCheckAt: {
      ...time,
      description: 'when the next drift check is due. Omitted if none is scheduled',
    },
    /** `state` is then from the last successful check. */
    driftCheckError: text('since when drift checks have failed, and why'),
  },
)
export interface DeploymentView extends Infer<typeof deploymentSchema> {}

/** Filters a list of deployments. All given conditions must hold. */
export interface DeploymentFilter {
  /** Matches any of these states. */
  readonly state?: readonly DeploymentState[]
  readonly uses?: string
  /** At this path, or below it. */
  readonly below?: string
  /**
   * Words that must each occur in its path, offer, state, groups, labels, or the marks `held`, `behind` and
   * `drift-check-failing`.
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

export const deploymentsSchema = object({
  items: array(ref<DeploymentView>('Deployment')),
  next: nullable(text('the cursor for the next page')),
  counts: {
    ...countsBy(DEPLOYMENT_STATES),
    description: 'counts across all pages, with every filter except `state` applied',
  },
  held: { ...integer, description: 'how many of the ready or committed deployments are held' },
})
/** A page of deployments. */
export interface DeploymentsView extends Infer<typeof deploymentsSchema> {}

export function overriddenText({ group, by, keys }: OverriddenOutputs): string {
  return `${by} overrides this deployment's ${keys.join(', ')} in group ${group}: remove the keys from ${by}, or set a prefix on the deployment`
}

export function forgettingText(path: string): string {
  return `forgetting ${path} does not destroy its resources: they may still exist and incur costs until you remove them manually`
}

export const enginePlanSchema = object(
  {
    path: text(),
    counts,
    /** Destructive changes first, at most 1,000. */
    changes,
    text: text('the plan as the engine prints it'),
  },
  { digest, notes, denied: array(text('a rule violation in this plan (only in a diff)')) },
)
export interface EnginePlanView extends Infer<typeof enginePlanSchema> {}

export const enginePreviewSchema = anyOf(
  enginePlanSchema,
  object({ path: text(), unplanned: text('why no plan is available') }),
)
/** In a diff, the plan that an engine would apply, or why none is available. */
export type EnginePreview = Infer<typeof enginePreviewSchema>

/** Imports and moves change the state, although they change no resource. */
export function mayChange(preview: EnginePreview): boolean {
  if ('unplanned' in preview || preview.changes.length > 0) return true
  return preview.notes?.some(isChangeNote) === true
}

export const deploymentOutcomeSchema = object(
  { path: text(), outcome: oneOf('pending', 'succeeded', 'failed', 'cancelled') },
  {
    reason: text(),
    cause,
    /** An earlier job if the outputs are unchanged. */
    rollout: text("the job that rolls out the deployment's outputs"),
  },
)
/** A job's outcome for one deployment. */
export interface DeploymentOutcome extends Infer<typeof deploymentOutcomeSchema> {}

export const jobLogSchema = object({
  job: text(),
  isEnded: boolean,
  parts: array(object({ id: text(), path: text(), step: oneOf('plan', 'apply'), on: text(), lines: texts })),
})
/** The output of a job's engines, with secrets redacted. Parts and their lines are append-only. */
export interface JobLogView extends Infer<typeof jobLogSchema> {}
