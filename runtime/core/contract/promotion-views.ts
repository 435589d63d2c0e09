import {
  anyValue,
  array,
  boolean,
  digest,
  type Infer,
  integer,
  nullable,
  object,
  text,
  time,
} from '../manifest/json-schema.ts'
import { entriesDiff } from './diff-views.ts'
import { writeWarnings } from './write-warnings.ts'
import { previewFindings } from './protection-views.ts'

const cell = object({
  value: anyValue,
  from: text('the ConfigSet that provides the value'),
  match: { ...integer, description: 'the index of the first side that has the same value' },
})
export interface ComparedValue extends Infer<typeof cell> {}

const row = object({
  key: text(),
  differs: boolean,
  values: { ...array(nullable(cell)), description: 'one item per side, or null if the side lacks the key' },
})
export interface ComparedKey extends Infer<typeof row> {}

export const comparisonSchema = object(
  { sides: array(text('a path, or `group/NAME`')), differs: boolean, items: array(row) },
  { warnings: array(text('a reason why nodes may run other values than the compared ones')) },
)
export interface ComparisonView extends Infer<typeof comparisonSchema> {}

export const originSchema = object({ path: text(), version: integer })

const run = object({
  group: text(),
  since: { ...time, description: 'the group has had these values committed since this time, or longer' },
  processes: { ...integer, description: 'running processes that acknowledged a revision with these values' },
  nodes: { ...integer, description: 'the nodes of those processes' },
})
/** How one group ran a value. */
export interface RunView extends Infer<typeof run> {}

export const evidenceSchema = object({
  from: originSchema,
  at: { ...time, description: 'when central collected the evidence' },
  items: {
    ...array(object({ keys: array(text()), groups: array(run) })),
    description: 'the keys that have the same evidence, and the groups in which their values were in effect',
  },
})
/** Where promoted values ran. Only central writes it. */
export interface EvidenceView extends Infer<typeof evidenceSchema> {}

export const promotionSchema = object(
  {
    to: text(),
    changes: entriesDiff,
    unchanged: { ...integer, description: 'the number of selected keys that the target already has' },
    needsRequest: {
      ...boolean,
      description: 'true if the promotion creates a change request instead of a job',
    },
    evidence: evidenceSchema,
    digest,
  },
  { protection: previewFindings, warnings: writeWarnings },
)
/** What a promotion would do now. */
export interface PromotionView extends Infer<typeof promotionSchema> {}
