import { CHANGE_ACTIONS, ENGINES, NOTE_KINDS } from '../../../actors/vocabulary/engine-plan.ts'
import { DEPLOYMENT_ACTIONS, DEPLOYMENT_STATES } from './deployment-views.ts'
import { ORDER_CHECKS } from './platform-views.ts'
import { UPGRADE_ACTIONS, UPGRADE_STATUSES, UPGRADE_STATES } from './upgrade-views.ts'
import {
  anyValue,
  array,
  boolean,
  digest,
  integer,
  mapOf,
  nullable,
  object,
  oneOf,
  ref,
  type Schema,
  text,
  time,
  renamed,
} from '../manifest/json-schema.ts'

const texts = array(text())
const counts = object(Object.fromEntries(CHANGE_ACTIONS.map(action => [action, integer])))
const changes = array(object({ address: text(), action: oneOf(...CHANGE_ACTIONS) }, { why: text() }))
const diagnostic = object(
  { summary: text() },
  { detail: text(), address: text(), file: text(), line: integer, isConflict: boolean },
)
const notes = array(
  object({ kind: oneOf(...NOTE_KINDS), text: text() }, { address: text(), needsApproval: boolean }),
)
const enginePlan = object(
  { path: text(), counts, changes, text: text('the plan as the engine prints it') },
  { digest, notes, denied: array(text('a rule violation in this plan (only in a diff)')) },
)

const delivery = object(
  { source: text(), url: text(), branch: text(), folder: text() },
  {
    commit: text('omitted before the first push'),
    argocd: object(
      { application: text('NAMESPACE/NAME'), sync: text(), health: text(), seenAt: time },
      { revision: text('the commit that `sync` refers to'), message: text('why the sync is not complete') },
    ),
    unwatched: text('set when Argo CD is not used, to explain that the cluster state is not monitored'),
  },
)

export const enginePreview: Schema = {
  anyOf: [enginePlan, object({ path: text(), unplanned: text('why no plan is available') })],
}

export const deploymentOutcome = object(
  { path: text(), outcome: oneOf('pending', 'succeeded', 'failed', 'cancelled') },
  { reason: text(), rollout: text("the job that rolls out the deployment's outputs") },
)

const upgradeStatus = { is: oneOf(...UPGRADE_STATUSES), reason: text() }
const upgrade = object(
  {
    offer: text(),
    state: oneOf(...UPGRADE_STATES),
    version: { ...integer, description: 'the target version of the upgrade' },
    latest: { ...integer, description: 'the latest version of the offer' },
    number: { ...integer, description: 'the sequence number of this upgrade within the offer' },
    wave: { ...integer, description: 'the most recently started wave, counted from 1' },
    waves: array(
      object(
        { reach: text(), ordered: integer, upgraded: integer, failed: integer },
        {
          planned: {
            ...integer,
            description: "the planned number of deployments in this wave, visible only to the offer's owner",
          },
        },
      ),
    ),
    reason: text('what the upgrade is waiting for, or why it ended'),
    needsPerson: boolean,
    counts: {
      ...object(Object.fromEntries(UPGRADE_STATUSES.map(one => [one, integer]))),
      description:
        "deployment counts: the offer's owner sees all deployments, and other callers see those that they can view",
    },
    deployments: {
      ...array(object({ path: text(), ...upgradeStatus }, { wave: integer })),
      description: 'a sample of the outdated deployments that the caller can view',
    },
    actions: array(oneOf(...UPGRADE_ACTIONS)),
  },
  {
    policy: text(),
    until: { ...time, description: 'when the current bake ends' },
    by: text(),
    startedAt: time,
  },
)

export const deploymentComponents: Readonly<Record<string, Schema>> = {
  CatalogEntry: object(
    {
      name: text(),
      about: text(),
      for: texts,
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
  ),
  Upgrade: upgrade,
  Deployment: object(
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
      actions: array(oneOf(...DEPLOYMENT_ACTIONS)),
      engine: oneOf(...ENGINES),
      on: nullable(text('the runner node that runs the engine')),
      outputs: mapOf(anyValue),
      plan: counts,
      needs: texts,
      usedBy: texts,
      job: text(),
      by: text(),
      updatedAt: time,
    },
    {
      running: { ...integer, description: 'the offer version with which the deployment was last ready' },
      behind: { ...object(upgradeStatus), description: 'why the deployment is not on the latest version' },
      upgrade: oneOf('first', 'never'),
      pinned: { ...boolean, description: 'true if the manifest sets `version`' },
      shared: {
        ...object({ sealed: { ...texts, description: 'the names of the sensitive outputs' } }),
        description:
          'set if the deployment is only shared with the caller. All fields except path, offer, engine, state and outputs are then empty',
      },
      prefix: text(),
      waitsFor: text('what the deployment is waiting for, and why'),
      held: text('set if the latest change was aborted and the previous configuration is still running'),
      overridden: array(
        object({
          group: text(),
          by: text('a later ConfigSet in the group that overrides these keys'),
          keys: texts,
        }),
      ),
      planDigest: digest,
      notes,
      diagnostics: array(diagnostic),
      unknown: changes,
      delivery,
      rollout: text('the job that rolls out the latest outputs'),
      seenAt: {
        ...time,
        description: 'when the engine last reported that the resources match the desired state',
      },
      ...renamed('lookedAt', 'driftCheckedAt', {
        ...time,
        description: 'when the last drift check finished',
      }),
      ...renamed('nextLookAt', 'nextDriftCheckAt', {
        ...time,
        description: 'when the next drift check is due. Omitted if none is scheduled',
      }),
      ...renamed('unlooked', 'driftCheckError', text('since when drift checks have failed, and why')),
    },
  ),
  Deployments: object({
    items: array(ref('Deployment')),
    next: nullable(text('the cursor for the next page')),
    counts: {
      ...object(Object.fromEntries(DEPLOYMENT_STATES.map(state => [state, integer]))),
      description: 'counts across all pages, with every filter except `state` applied',
    },
    held: { ...integer, description: 'how many of the ready or committed deployments are held' },
  }),
  Dependencies: object(
    {
      nodes: array(
        object(
          {
            path: text(),
            uses: text(),
            state: oneOf(...DEPLOYMENT_STATES),
            step: {
              ...integer,
              description: 'the position in dependency order: one more than its highest dependency',
            },
            for: texts,
          },
          {
            held: text('why a ready deployment differs from its manifest'),
            needsOthers: {
              ...boolean,
              description: 'true if it depends on a deployment that the caller cannot view',
            },
          },
        ),
      ),
      edges: array(object({ from: text('the dependent deployment'), to: text(), outputs: texts })),
      unconnected: {
        ...integer,
        description: 'the number of deployments that are omitted because they have no edges',
      },
    },
    { touches: object({ deployments: texts, groups: texts, hasOthers: boolean }) },
  ),
  Quota: object({
    path: text(),
    limits: array(
      object({
        of: text('`deployments` for the total, or the name of an offer'),
        max: integer,
        used: integer,
      }),
    ),
  }),
  Validation: object({
    valid: boolean,
    violations: array(
      object(
        { check: oneOf(...ORDER_CHECKS), message: text() },
        {
          path: text('the path of the deployment, or of the Namespace for a quota problem'),
          pointer: text("the JSON pointer into the deployment's manifest"),
        },
      ),
    ),
    order: { ...texts, description: 'the paths in creation order, empty if the deployments are invalid' },
  }),
  EnginePlan: enginePlan,
  JobLog: object({
    job: text(),
    isEnded: boolean,
    parts: array(
      object({ id: text(), path: text(), step: oneOf('plan', 'apply'), on: text(), lines: texts }),
    ),
  }),
}
