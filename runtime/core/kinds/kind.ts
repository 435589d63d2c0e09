import type { StateReads } from '../contract/reads.ts'
import type { Page, PageRequest } from '../contract/views.ts'
import type { DocumentKind } from '../manifest/document-kind.ts'
import type { Schema } from '../manifest/json-schema.ts'
import type { ReferenceRule } from '../manifest/references.ts'
import type { Column } from './column.ts'
import type { Part } from './part.ts'

/**
 * All that the product knows of one declared kind from outside: how its documents are written, what it is called, what
 * it looks like. Manifests, REST routes, the OpenAPI document and the verbs of `konor` follow from it. Plain data and
 * cheap to load: every start of `konor` loads it.
 */
export interface Kind<View = unknown> extends DocumentKind {
  /** As addresses and verbs have it: `group`. */
  readonly singular: string
  /** As routes and lists have it: `groups`. */
  readonly plural: string
  /** Shapes of answers by their names in the OpenAPI document; one thing has that of `kind`. */
  readonly components: Readonly<Record<string, Schema>>
  /** Left out: its routes are of a form of their own, and declared where that is. */
  readonly routes?: KindRoutes<View>
  /** Where its `spec` names other things. */
  readonly references?: readonly ReferenceRule[]
  readonly actions?: readonly KindAction[]
  nameOf(view: View): string
  readonly columns: readonly Column<View>[]
  /** What a description shows besides the columns. */
  readonly parts: readonly Part[]
}

/** `GET /api/v1/PLURAL`, `GET` and `DELETE /api/v1/PLURAL/{name}`: what they answer, and what they say they do. */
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

/** Checks a kind against its view and hides that: kinds stand side by side, each given its own views only. */
export function defineKind<View>(kind: Kind<View>): Kind {
  if (kind.actions !== undefined && (kind.namedBy === 'path' || kind.routes === undefined))
    throw new TypeError(`${kind.kind}: only a kind with a name and standard routes can have actions`)
  return kind as unknown as Kind
}
