import type { StateReads } from '../contract/reads.ts'
import type { Page, PageRequest } from '../contract/views.ts'
import type { DocumentKind } from '../manifest/document-kind.ts'
import type { Schema } from '../manifest/json-schema.ts'
import type { ReferenceRule } from '../manifest/references.ts'
import type { Column } from './column.ts'
import type { DescribeSection } from './describe-section.ts'

/**
 * Describes one resource kind: its manifest format, names and display. Manifest parsing, REST routes, the OpenAPI
 * document and `konor` commands derive from it. It must stay plain data and cheap to load, because every `konor`
 * command loads it.
 */
export interface Kind<View = unknown> extends DocumentKind {
  /** The name in addresses and CLI commands, such as `group`. */
  readonly singular: string
  /** The name in routes and lists, such as `groups`. */
  readonly plural: string
  /** Response schemas by OpenAPI component name. A single resource uses the one named after `kind`. */
  readonly components: Readonly<Record<string, Schema>>
  /** Omitted if the kind declares custom routes elsewhere. */
  readonly routes?: KindRoutes<View>
  /** Where its `spec` references other resources. */
  readonly references?: readonly ReferenceRule[]
  readonly actions?: readonly KindAction[]
  /** Gives the stored members of a `spec` their names in manifests. */
  withShownNames?<Spec extends object>(stored: Spec): Spec
  nameOf(view: View): string
  readonly columns: readonly Column<View>[]
  /** What `konor describe` shows in addition to the columns. */
  readonly parts: readonly DescribeSection[]
}

/** Handlers and summaries for `GET /api/v1/PLURAL`, and for `GET` and `DELETE /api/v1/PLURAL/{name}`. */
export interface KindRoutes<View> {
  list(reads: StateReads, page: PageRequest): Page<View>
  one(reads: StateReads, name: string): View
  readonly summaries: { readonly list: string; readonly one: string; readonly remove: string }
}

/**
 * An operation on one resource. It becomes `POST /api/v1/PLURAL/{name}/ACTION` and `konor SINGULAR ACTION NAME`. Both
 * return the resource. The kind must have `routes` and be named by a name, not by a path.
 */
export interface KindAction {
  readonly name: string
  readonly summary: string
  /** The module's command that central submits, with an `ActionBody`. */
  readonly command: string
}

export interface ActionBody {
  readonly name: string
}

/**
 * Type-checks a kind against its view and erases the view type, so that kinds fit in one list. Each kind receives only
 * its own views.
 */
export function defineKind<View>(kind: Kind<View>): Kind {
  if (kind.actions !== undefined && (kind.namedBy === 'path' || kind.routes === undefined))
    throw new TypeError(`${kind.kind}: only a kind with a name and standard routes can have actions`)
  return kind as unknown as Kind
}
