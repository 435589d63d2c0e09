import type { Column } from '../../core/kinds/column.ts'
import type { DescribeSection } from '../../core/kinds/describe-section.ts'
import type { Client } from '../client/client.ts'
import { type Printable, titledTable } from '../output/print.ts'

/** Number of recent revisions or versions that `describe` shows. */
export const NEWEST = 10

interface DescribeSpec<View> {
  /** `kind/name`. */
  readonly name: string
  readonly route: string
  readonly columns: readonly Column<View>[]
  readonly parts: readonly DescribeSection[]
}

/** Reads a resource and the nested lists that its parts name. The result's data merges them into one object. */
export async function describeView<View>(
  client: Client,
  { name, route, columns, parts }: DescribeSpec<View>,
): Promise<Printable> {
  const [view, ...lists] = await Promise.all([
    client.get<View>(route),
    ...parts.map(({ below }) => (below === undefined ? undefined : fetchSubList(client, route, below))),
  ])
  const subLists = parts.flatMap(({ below }, index) =>
    below === undefined ? [] : [[below.list, lists[index]] as const],
  )
  const shown = parts.map((part, index) => ({
    ...part,
    content: part.of(part.below === undefined ? view : lists[index]),
    summary: part.summarize?.(lists[index], view),
  }))
  return description(name, { ...view, ...Object.fromEntries(subLists) }, [
    { title: '', content: [view], columns },
    ...shown,
  ])
}

async function fetchSubList(
  client: Client,
  route: string,
  { list, newest }: NonNullable<DescribeSection['below']>,
): Promise<readonly unknown[]> {
  if (!newest) return client.list(`${route}/${list}`)
  return (await client.get<{ readonly items: readonly unknown[] }>(`${route}/${list}`, { limit: NEWEST }))
    .items
}

export interface Section {
  readonly title: string
  /** Table rows, or any value to print as YAML if there are no columns. */
  readonly content: unknown
  /** The same rows with secrets redacted. */
  readonly redacted?: unknown
  /** Replaces this section, except with `-o wide`. */
  readonly summary?: readonly Section[] | undefined
  readonly columns?: readonly Column<never>[]
}

/** Renders sections one after another, and omits empty tables. */
export async function description(
  name: string,
  data: unknown,
  sections: readonly Section[],
): Promise<Printable> {
  const { stringify } = sections.some(({ columns }) => columns === undefined)
    ? await import('yaml')
    : { stringify: String }
  const textOf = ({ title, columns, ...section }: Section, isWide: boolean, isRedacted: boolean): string => {
    const content = isRedacted ? (section.redacted ?? section.content) : section.content
    return columns === undefined
      ? `${title}\n${stringify(content)}`
      : titledTable(title, content as readonly never[], columns, isWide)
  }
  const text = (isWide: boolean, isRedacted: boolean): string =>
    sections
      .flatMap(section => (isWide ? section : (section.summary ?? section)))
      .map(section => textOf(section, isWide, isRedacted))
      .filter(part => part !== '')
      .join('\n')
  return { data, names: [name], text }
}
