import { addressNamed } from '../../../actors/vocabulary/address.ts'
import type { Column } from '../../core/kinds/column.ts'
import type { Part } from '../../core/kinds/part.ts'
import type { Client } from '../client/client.ts'
import { listOf, type Printable } from '../output/print.ts'
import { describeView } from './describe-view.ts'

export type ThingVerb = 'get' | 'describe' | 'delete' | 'wait'

/** A kind of thing that verbs name: `get groups`, `describe group NAME`, `wait job/ID`. */
export interface Thing {
  readonly singular: string
  readonly plural: string
  /** The verbs that take it. */
  readonly verbs: readonly ThingVerb[]
  /** The flags of `get` that narrow its list. */
  readonly filters?: readonly string[]
  /** The route of one of it. */
  route(name: string): string
  /** `isWide`: also what a list of its own would show. `filter`: of what can be narrowed by more than a name. */
  list(
    client: Client,
    isWide?: boolean,
    filter?: Readonly<Record<string, string | undefined>>,
  ): Promise<Printable>
  one(client: Client, name: string): Promise<Printable>
  /** All of it with all that each holds, where a list shows less: what `apply` takes again. */
  whole?(client: Client): Promise<Printable>
  /** With all that belongs to it. `atSeq`: as it was after that record, of what can be asked back. */
  describe(client: Client, name: string, atSeq?: number): Promise<Printable>
}

/** What there is to know of a thing that is served at `/api/v1/PLURAL` and shown in columns. */
export interface ThingShape<View> {
  readonly singular: string
  readonly plural: string
  readonly columns: readonly Column<View>[]
  readonly parts?: readonly Part[]
  nameOf(view: View): string
}

export function thing<View>(shape: ThingShape<View>, verbs: readonly ThingVerb[]): Thing {
  const { singular, plural, columns, parts = [] } = shape
  const printable = (rows: readonly View[]): Printable =>
    listOf(rows, columns, row => addressNamed(singular, shape.nameOf(row)))
  const route = (name: string): string => `/api/v1/${plural}/${encodeURIComponent(name)}`
  return {
    singular,
    plural,
    verbs,
    route,
    list: async client => printable(await client.list<View>(`/api/v1/${plural}`)),
    async one(client, name) {
      const view = await client.get<View>(route(name))
      return { ...printable([view]), data: view }
    },
    describe: (client, name) =>
      describeView(client, { name: addressNamed(singular, name), route: route(name), columns, parts }),
  }
}
