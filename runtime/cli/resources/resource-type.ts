import { addressNamed } from '../../../actors/domain/address.ts'
import type { Column } from '../../core/kinds/column.ts'
import type { DescribeSection } from '../../core/kinds/describe-section.ts'
import type { Client } from '../client/client.ts'
import { printableList, type Printable } from '../output/print.ts'
import { describeView } from './describe-view.ts'

export type ResourceCommand = 'get' | 'describe' | 'delete' | 'wait'

/** A resource type that commands accept: `get groups`, `describe group NAME`, `wait job/ID`. */
export interface ResourceType {
  readonly singular: string
  readonly plural: string
  /** The commands that support this type. */
  readonly commands: readonly ResourceCommand[]
  /** The flags of `get` that filter its list. */
  readonly filters?: readonly string[]
  /** Returns the route of one resource. */
  route(name: string): string
  /** `isWide` adds details that need a separate list request. `filter` applies to types that declare `filters`. */
  list(
    client: Client,
    isWide?: boolean,
    filter?: Readonly<Record<string, string | undefined>>,
    isNamesOnly?: boolean,
  ): Promise<Printable>
  /** Replaces `list` for a table on a terminal. For types whose list grows with the cluster's age. */
  listNewest?(client: Client, filter: Readonly<Record<string, string | undefined>>): Promise<Printable>
  getOne(client: Client, name: string): Promise<Printable>
  /**
   * Returns all resources with their full content, in a form that `apply` accepts. For types whose list is only a
   * summary.
   */
  listInFull?(client: Client): Promise<Printable>
  /** Returns a resource with its related data. For types with history, `atSeq` selects the state after that record. */
  describe(client: Client, name: string, atSeq?: number): Promise<Printable>
}

/** Describes a resource type that is served at `/api/v1/PLURAL` and shown as a table. */
export interface ResourceShape<View> {
  readonly singular: string
  readonly plural: string
  readonly columns: readonly Column<View>[]
  readonly parts?: readonly DescribeSection[]
  nameOf(view: View): string
  /** Replaces the default route of one resource, `/api/v1/PLURAL/NAME`. */
  readonly route?: (name: string) => string
}

export function defineResourceType<View>(
  shape: ResourceShape<View>,
  commands: readonly ResourceCommand[],
): ResourceType {
  const { singular, plural, columns, parts = [] } = shape
  const printable = (rows: readonly View[]): Printable =>
    printableList(rows, columns, row => addressNamed(singular, shape.nameOf(row)))
  const { route = (name: string) => `/api/v1/${plural}/${encodeURIComponent(name)}` } = shape
  return {
    singular,
    plural,
    commands,
    route,
    list: async client => printable(await client.list<View>(`/api/v1/${plural}`)),
    async getOne(client, name) {
      const view = await client.get<View>(route(name))
      return { ...printable([view]), data: view }
    },
    describe: (client, name) =>
      describeView(client, { name: addressNamed(singular, name), route: route(name), columns, parts }),
  }
}
