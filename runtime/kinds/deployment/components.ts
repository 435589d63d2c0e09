import { CHANGE_ACTIONS, ENGINES, NOTE_KINDS } from '../../../actors/vocabulary/engine-plan.ts'
import { DEPLOYMENT_ACTIONS, DEPLOYMENT_STATES } from '../../control/deployment-views.ts'
import { ORDER_CHECKS } from '../../control/platform-views.ts'
import { UPGRADE_ACTIONS, UPGRADE_STANDINGS, UPGRADE_STATES } from '../../control/upgrade-views.ts'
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
} from '../../manifest/json-schema.ts'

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
  { path: text(), counts, changes, text: text('as the engine shows it') },
  { digest, notes, denied: array(text('in a diff: what a rule has against this plan')) },
)

const delivery = object(
  { source: text(), url: text(), branch: text(), folder: text() },
  {
    commit: text('left out before the first push'),
    argocd: object(
      { application: text('NAMESPACE/NAME'), sync: text(), health: text(), seenAt: time },
      { revision: text('the commit that `sync` speaks of'), message: text('why it is not through') },
    ),
    unwatched: text('without Argo CD: a sentence that says how little is known'),
  },
)

export const enginePreview: Schema = {
  anyOf: [enginePlan, object({ path: text(), unplanned: text('why there is no plan to show') })],
}

export const deploymentOutcome = object(
  { path: text(), outcome: oneOf('pending', 'succeeded', 'failed', 'cancelled') },
  { reason: text(), rollout: text('the job that rolls its outputs out') },
)

const standing = { is: oneOf(...UPGRADE_STANDINGS), reason: text() }
const upgrade = object(
  {
    offer: text(),
    state: oneOf(...UPGRADE_STATES),
    version: { ...integer, description: 'the one that it brings' },
    latest: { ...integer, description: 'the newest version of the offer' },
    number: { ...integer, description: 'counts the upgrades of this offer' },
    wave: { ...integer, description: 'the one that has begun last, from 1' },
    waves: array(
      object(
        { reach: text(), ordered: integer, upgraded: integer, failed: integer },
        { planned: { ...integer, description: "how many it was to add; told to the offer's owner" } },
      ),
    ),
    reason: text('what it waits for, or how it ended'),
    needsPerson: boolean,
    counts: {
      ...object(Object.fromEntries(UPGRADE_STANDINGS.map(one => [one, integer]))),
      description: "of all deployments for the offer's owner; for others, of those that they may see",
    },
    deployments: {
      ...array(object({ path: text(), ...standing }, { wave: integer })),
      description: 'the first few of those behind that the caller may see',
    },
    actions: array(oneOf(...UPGRADE_ACTIONS)),
  },
  { policy: text(), until: { ...time, description: 'when its bake ends' }, by: text(), startedAt: time },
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
      fallback: { ...integer, description: 'what new deployments get, since the newest went back' },
    },
  ),
  Upgrade: upgrade,
  Deployment: object(
    {
      path: text(),
      labels: mapOf(text()),
      uses: text(),
      version: { ...integer, description: 'of the offer: the one that is declared' },
      latest: { ...integer, description: 'the newest version of the offer' },
      with: mapOf(anyValue),
      for: texts,
      share: texts,
      state: oneOf(...DEPLOYMENT_STATES),
      actions: array(oneOf(...DEPLOYMENT_ACTIONS)),
      engine: oneOf(...ENGINES),
      on: nullable(text('the node that runs its engine')),
      outputs: mapOf(anyValue),
      plan: counts,
      needs: texts,
      usedBy: texts,
      job: text(),
      by: text(),
      updatedAt: time,
    },
    {
      running: { ...integer, description: 'the version with which it was last seen ready' },
      behind: { ...object(standing), description: 'why it is not with the newest version' },
      upgrade: oneOf('first', 'never'),
      pinned: { ...boolean, description: 'its document names `version`' },
      shared: {
        ...object({ sealed: { ...texts, description: 'the names of its sensitive outputs' } }),
        description:
          'it is only shared with the caller: all but path, offer, engine, state and outputs is left empty',
      },
      prefix: text(),
      waitsFor: text('what has to happen next, and why'),
      held: text('what is declared was aborted, and what ran before still does'),
      overridden: array(
        object({ group: text(), by: text('a later ConfigSet with these keys'), keys: texts }),
      ),
      planDigest: digest,
      notes,
      diagnostics: array(diagnostic),
      unknown: changes,
      delivery,
      rollout: text('the job that rolls its newest outputs out'),
      seenAt: { ...time, description: 'when its engine last said that all is as ordered' },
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
    next: nullable(text('cursor of the next page')),
    counts: {
      ...object(Object.fromEntries(DEPLOYMENT_STATES.map(state => [state, integer]))),
      description: 'of all pages, by every filter but `state`',
    },
    held: { ...integer, description: 'of those that are counted as ready or committed' },
  }),
  Dependencies: object(
    {
      nodes: array(
        object(
          {
            path: text(),
            uses: text(),
            state: oneOf(...DEPLOYMENT_STATES),
            step: { ...integer, description: 'one more than the last that it needs' },
            for: texts,
          },
          {
            held: text('why it is ready, and yet not as declared'),
            needsOthers: { ...boolean, description: 'it refers to one that the reader may not see' },
          },
        ),
      ),
      edges: array(object({ from: text('the one that needs'), to: text(), outputs: texts })),
      unconnected: { ...integer, description: 'deployments without an edge, which are left out' },
    },
    { touches: object({ deployments: texts, groups: texts, hasOthers: boolean }) },
  ),
  Quota: object({
    path: text(),
    limits: array(object({ of: text('`deployments`, or an offer'), max: integer, used: integer })),
  }),
  Validation: object({
    valid: boolean,
    violations: array(
      object(
        { check: oneOf(...ORDER_CHECKS), message: text() },
        {
          path: text('of the deployment; of a quota, its namespace'),
          pointer: text('where it stands in the document of the deployment'),
        },
      ),
    ),
    order: { ...texts, description: 'the paths in the order of making; empty where they are not valid' },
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
