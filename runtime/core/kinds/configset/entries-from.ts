import { array, boolean, closed, text } from '../../manifest/json-schema.ts'
import type { Problem } from '../../manifest/problems.ts'

/** Maximum number of items in one ConfigSet. */
export const ENTRIES_FROM_MAX = 1_000

/** One item of `spec.entriesFrom`. It has one of `file`, `folder` and `import`. */
export interface EntriesSource {
  readonly file?: string
  readonly key?: string
  readonly folder?: string
  readonly prefix?: string
  readonly import?: string
  readonly as?: string
  readonly string?: boolean
  readonly nested?: 'dots' | 'json'
  readonly expand?: boolean
  readonly comments?: 'inline' | 'lines'
}

const path = (description: string) => ({ ...text(description), minLength: 1, maxLength: 1_024 })

export const entriesFromSchema = {
  ...array(
    closed(
      {},
      {
        file: path('a text file to store as one value'),
        key: text('the key for `file` (default: the name of the file)'),
        folder: path('a folder whose text files become one entry each, with the key PREFIX/PATH'),
        prefix: text('the start of the keys for `folder` (default: the name of the folder)'),
        import: path('a file whose keys are read as `konor config import` reads them'),
        as: text('the format of `import`, if the file name does not indicate it'),
        string: { ...boolean, description: 'treat every value of `import` as a string' },
        nested: { ...text('`dots` gives `import` full key names and whole lists'), enum: ['dots', 'json'] },
        expand: { ...boolean, description: 'expand the references between the variables of a .env file' },
        comments: { ...text('where an .ini file has comments'), enum: ['inline', 'lines'] },
      },
    ),
  ),
  maxItems: ENTRIES_FROM_MAX,
  description:
    'Files that the CLI reads, relative to this manifest. A later file overrides an earlier one, and `entries` overrides all.',
}

/** The CLI replaces `entriesFrom` with entries. A document that still has the field came from another client. */
export const UNREAD_ENTRIES_FROM: Problem = {
  pointer: '/spec/entriesFrom',
  message: 'central cannot read files: apply this manifest with a current konor CLI, or use spec.entries',
}

/** The fields that belong to each kind of item. */
const OPTIONS = Object.entries({
  file: ['key'],
  import: ['as', 'string', 'nested', 'expand', 'comments'],
  folder: ['prefix'],
})

export function entriesFromProblems(sources: readonly EntriesSource[]): readonly Problem[] {
  return sources.flatMap((source, index) => {
    const pointer = `/spec/entriesFrom/${index}`
    if (OPTIONS.filter(([kind]) => kind in source).length !== 1)
      return [{ pointer, message: 'expected either the field "file" or "folder" or "import"' }]
    if (
      source.prefix
        ?.replace(/\/$/, '')
        .split('/')
        .some(segment => /^\.{0,2}$|=/.test(segment))
    )
      return [
        { pointer: `${pointer}/prefix`, message: 'expected a prefix such as nginx or etc/nginx, without =' },
      ]
    return OPTIONS.flatMap(([kind, fields]) =>
      fields
        .filter(field => field in source && !(kind in source))
        .map(field => ({ pointer: `${pointer}/${field}`, message: `applies only together with "${kind}"` })),
    )
  })
}
