import { array, boolean, flag, type Infer, integer, object, oneOf, text } from '../manifest/json-schema.ts'
import { DEPLOYMENT_STATES } from './deployment-states.ts'

const texts = array(text())

const node = object(
  {
    path: text(),
    uses: text(),
    state: oneOf(...DEPLOYMENT_STATES),
    /** 0 without dependencies. */
    step: {
      ...integer,
      description: 'the position in dependency order: one more than its highest dependency',
    },
    /** Groups whose processes get its outputs. */
    for: texts,
  },
  {
    held: text('why a ready deployment differs from its manifest'),
    needsOthers: flag('true if it depends on a deployment that the caller cannot view'),
  },
)
export interface DependencyNode extends Infer<typeof node> {}

const edge = object({ from: text('the dependent deployment'), to: text(), outputs: texts })
/** `from` needs these outputs of `to`. */
export interface DependencyEdge extends Infer<typeof edge> {}

const touched = object({
  /** The deployments that would be replanned, directly or transitively, in order. */
  deployments: texts,
  groups: texts,
  /** True if there are more that the reader may not see. */
  hasOthers: boolean,
})
export interface Touched extends Infer<typeof touched> {}

export const dependenciesSchema = object(
  {
    /** In creation order. Deletion uses the reverse. Without a path, deployments with no edges are omitted. */
    nodes: array(node),
    edges: array(edge),
    unconnected: {
      ...integer,
      description: 'the number of deployments that are omitted because they have no edges',
    },
  },
  {
    /** For a query with a path, what a change to its outputs would affect. */
    touches: touched,
  },
)
/** The dependency graph of deployments, which determines their creation order. */
export interface DependenciesView extends Infer<typeof dependenciesSchema> {}

export const ORDER_CHECKS = ['order', 'form', 'reference', 'cycle', 'rights', 'quota', 'rule'] as const

const violation = object(
  { check: oneOf(...ORDER_CHECKS), message: text() },
  {
    /** Omitted if the violation concerns several deployments. */
    path: text('the path of the deployment, or of the Namespace for a quota problem'),
    pointer: text("the JSON pointer into the deployment's manifest"),
  },
)
/**
 * One reason to reject deployment operations. `order` covers everything without its own check, such as an unknown
 * offer.
 */
export interface Violation extends Infer<typeof violation> {}

export const validationSchema = object(
  {
    valid: boolean,
    violations: array(violation),
    order: { ...texts, description: 'the paths in creation order, empty if the deployments are invalid' },
  },
  { layeredBy: array(text('a group outside `for` that would get outputs, because it layers a path')) },
)
export interface ValidationView extends Infer<typeof validationSchema> {}

export const quotaSchema = object({
  path: text(),
  limits: array(
    object({
      of: text('`deployments` for the total, or the name of an offer'),
      max: integer,
      /** Counts all deployments below the path until they are deleted. */
      used: integer,
    }),
  ),
})
export interface QuotaView extends Infer<typeof quotaSchema> {}
