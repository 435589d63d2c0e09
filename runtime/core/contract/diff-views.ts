import {
  anyValue,
  array,
  boolean,
  digest,
  type Infer,
  integer,
  mapOf,
  nullable,
  object,
  oneOf,
  ref,
  text,
} from '../manifest/json-schema.ts'
import { enginePreviewSchema } from './deployment-views.ts'
import { previewFindings } from './protection-views.ts'
import { writeWarnings } from './write-warnings.ts'

const mergedFrom = array(text('with `merge: deep`, a ConfigSet that may contribute to the values'))

export const effectiveSchema = object(
  {
    group: text(),
    revision: nullable(integer),
    digest: nullable(digest),
    entries: mapOf(anyValue),
    from: mapOf(text('the ConfigSet that provides the effective value')),
  },
  { mergedFrom },
)
export interface EffectiveView extends Infer<typeof effectiveSchema> {}

export const entryDiffSchema = object(
  { key: text(), op: oneOf('added', 'changed', 'removed') },
  {
    before: anyValue,
    after: anyValue,
    from: text('the ConfigSet that provides the effective value after the change'),
    usedBy: array(text("in a group's preview, a key whose plain value refers to this one with `${NAME}`")),
    resealed: {
      ...boolean,
      description: "in a ConfigSet's history, true if a sealed value was only re-encrypted",
    },
  },
)
export interface EntryDiff extends Infer<typeof entryDiffSchema> {}

export const entriesDiff = array(ref<EntryDiff>('EntryDiff'))

export const diffSchema = object(
  {
    changed: boolean,
    groups: array(
      object(
        { group: text(), changes: entriesDiff },
        {
          variant: text('the token labels of the nodes that get these changes instead, such as `region=eu`'),
          overriddenBy: array(text('if `changes` is empty, a later layer that sets a changed key')),
        },
      ),
    ),
    sets: array(
      object(
        { path: text(), changes: entriesDiff },
        {
          kept: array(text('with `keepEdits`, a key whose edit or rollback stays')),
          skipped: array(text('with `skipRejected`, a key whose rejected value is not offered again')),
          restCommitted: {
            ...boolean,
            description: 'with `kept`, whether every group has committed the other keys',
          },
        },
      ),
    ),
  },
  {
    pruned: array(text('a ConfigSet that `prune` deletes')),
    /** New or changed policies, groups and plain documents. */
    documents: array(object({ address: text(), changes: entriesDiff })),
    /** The engines' own plans for the Deployments among the manifests. */
    deployments: array(enginePreviewSchema),
    nodes: {
      ...array(object({ group: text(), joining: array(text()), leaving: array(text()) })),
      description: 'the nodes that join or leave a group because its selector changes',
    },
    waves: {
      ...array(object({ group: text(), waves: array(text()) })),
      description: 'in a plan, the waves that each policy would form from the current nodes',
    },
    hidden: array(text('a group that is omitted because the caller cannot view some of its ConfigSets')),
    mergedFrom,
    protection: previewFindings,
    warnings: writeWarnings,
  },
)
export interface DiffView extends Infer<typeof diffSchema> {}

export const planSchema = object({ digest, plan: anyValue })
export interface PlanView extends Infer<typeof planSchema> {}

export const dryRunSchema = object({
  dryRun: boolean,
  plan: ref<PlanView>('Plan'),
  diff: ref<DiffView>('Diff'),
})
export interface DryRunView extends Omit<Infer<typeof dryRunSchema>, 'dryRun'> {}

export interface RollbackPreview {
  /** The revision whose content the rollback would restore now, or null. */
  readonly to: number | null
  readonly warnings?: readonly string[]
}
