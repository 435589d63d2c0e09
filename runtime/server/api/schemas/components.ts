import type { Kind } from '../../../core/kinds/kind.ts'
import {
  array,
  boolean,
  nullable,
  object,
  ref,
  type Schema,
  text,
} from '../../../core/manifest/json-schema.ts'
import { actorAtSchema, actorSchema } from '../../../core/contract/actor-views.ts'
import {
  alertSchema,
  nodeHealthSchema,
  platformShareSchema,
  versionShareSchema,
  vitalsSchema,
} from '../../../core/contract/analytics-views.ts'
import { apiKeySchema } from '../../../core/contract/access-views.ts'
import { appSchema, centralSchema, gossipSchema, healthSchema } from '../../../core/contract/fleet-views.ts'
import { auditSchema, eventSchema, resetSchema } from '../../../core/contract/event-views.ts'
import {
  diffSchema,
  effectiveSchema,
  entryDiffSchema,
  planSchema,
} from '../../../core/contract/diff-views.ts'
import { submissionSchema } from '../../../core/contract/submission-views.ts'
import { jobDiffSchema, jobSchema, publishedRequestSchema } from '../../../core/contract/job-views.ts'
import { nodeSchema } from '../../../core/contract/node-views.ts'
import { problemSchema } from '../../../core/contract/problem-views.ts'
import { rehearsalSchema } from '../../../core/contract/rehearsal-views.ts'
import { requestSchema } from '../../../core/contract/request-views.ts'
import { tokenSchema } from '../../../core/contract/token-views.ts'
import { causeSchema } from '../../../core/contract/cause.ts'
import { usageSchema } from '../../../core/contract/value-views.ts'

const common: Readonly<Record<string, Schema>> = {
  Actor: actorSchema,
  ActorDetail: actorAtSchema,
  ApiKey: apiKeySchema,
  Audit: auditSchema,
  App: appSchema,
  Cause: causeSchema,
  Central: centralSchema,
  Diff: diffSchema,
  Effective: effectiveSchema,
  EntryDiff: entryDiffSchema,
  Event: eventSchema,
  Gossip: gossipSchema,
  Health: healthSchema,
  Job: jobSchema,
  JobDiff: jobDiffSchema,
  Submission: submissionSchema,
  Node: nodeSchema,
  Plan: planSchema,
  PathUsage: usageSchema,
  Preview: object({ dryRun: boolean, diff: ref('Diff') }),
  Problem: problemSchema,
  PublishedRequest: publishedRequestSchema,
  Rehearsal: rehearsalSchema,
  Request: requestSchema,
  Reset: resetSchema,
  Token: tokenSchema,
}

/** The OpenAPI document lists these last. */
const analyticsComponents = {
  Alert: alertSchema,
  NodeHealth: nodeHealthSchema,
  PlatformShare: platformShareSchema,
  VersionShare: versionShareSchema,
  Vitals: vitalsSchema,
}

/** Returns every response schema, by its name in the OpenAPI document. */
export function componentsOf(kinds: readonly Kind[]): Readonly<Record<string, Schema>> {
  const all = Object.assign({}, common, ...kinds.map(kind => kind.components)) as typeof common
  const byName = Object.entries(all).sort(([a], [b]) => (a < b ? -1 : 1))
  return { ...Object.fromEntries(byName), ...analyticsComponents }
}

/** Returns the schema of a page, `{ items, next }`. */
export function pageOf(component: string): Schema {
  return object({ items: array(ref(component)), next: nullable(text('the cursor for the next page')) })
}
