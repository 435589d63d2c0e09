// Text that is copied from a web page or a chat often has no-break spaces, shown here as `_`. YAML treats them as
// letters, so this valid file sets `db` to one string instead of a map:
//
//     db:
//       host:_a
//       port:_5432
//
// Every reader of hand-written YAML calls `findMisleadingSpace`. Writers of manifests call `hasMisleadingSpace`.
import type { Lexer } from 'yaml'

export interface MisleadingSpace {
  readonly offset: number
  /** Starts at 1. */
  readonly line: number
  /** Names the column and the fix. Never quotes the text, which may be a secret. */
  readonly message: string
}

/** The ordinary, the figure and the narrow no-break space. */
const NO_BREAK = /[\u00A0\u2007\u202F]/
/** The lexer emits these markers, which are not part of the text. */
const [DOCUMENT_START, FLOW_ERROR, SCALAR_START] = ['\u0002', '\u0018', '\u001F']

/** Each match ends with a no-break space. */
function patterns(...sources: readonly RegExp[]): readonly RegExp[] {
  return sources.map(({ source }) => new RegExp(source.replaceAll('_', NO_BREAK.source)))
}

const ANYWHERE = patterns(
  /(?:^|\n)[ \t]*_/, // indentation, or padding before a value
  /^\S+ *_(?=\s*$)/, // after a single word, such as `8080_`
  /_(?=#(?:\s|$))|(?:\s|^[\d.]+|^true|^false)_(?=#)/, // before a comment
)
const IN_ITEM = [...ANYWHERE, ...patterns(/^(?:-|---|\S* ?:)_/)]

/** What misleads in unquoted text, by its position. `title: Note:_read this` is prose, because no key starts there. */
const MISLEADING = {
  afterKey: ANYWHERE,
  inItem: IN_ITEM,
  // A key has at most three words. Text with more is prose.
  onNewLine: [...IN_ITEM, ...patterns(/^(?:\S+ ){1,2}\S+:_/)],
} as const

type Position = keyof typeof MISLEADING

/**
 * Returns the first no-break space that replaces a space of YAML's syntax. Ignores those in quotes, in block scalars,
 * in comments and between words. Takes linear time. `lexer` is a parameter, because many callers load `yaml` lazily.
 */
export function findMisleadingSpace(text: string, lexer: typeof Lexer): MisleadingSpace | undefined {
  if (!NO_BREAK.test(text)) return undefined
  let offset = 0
  let position: Position = 'onNewLine'
  let [isScalar, isBlock] = [false, false]
  for (const token of new lexer().lex(text)) {
    let index = -1
    if (isScalar) {
      if (isBlock) position = 'onNewLine'
      else index = indexInPlain(token, position)
      isScalar = isBlock = false
    } else if ([DOCUMENT_START, FLOW_ERROR, SCALAR_START].includes(token)) {
      isScalar = token === SCALAR_START
      continue
    } else {
      if (!/^[#"']/.test(token)) index = token.search(NO_BREAK)
      isBlock ||= /^[|>]/.test(token)
      position = positionAfter(token) ?? position
    }
    if (index >= 0) return spaceAt(text, offset + index)
    offset += token.length
  }
  return undefined
}

/** Whether a string needs quotes, because `findMisleadingSpace` could reject it without them. */
export function hasMisleadingSpace(value: string): boolean {
  return indexInPlain(value, 'onNewLine') >= 0
}

function positionAfter(token: string): Position | undefined {
  if (token === ':') return 'afterKey'
  if (['-', '[', '{', ','].includes(token)) return 'inItem'
  return token.endsWith('\n') ? 'onNewLine' : undefined
}

function indexInPlain(scalar: string, position: Position): number {
  if (!NO_BREAK.test(scalar)) return -1
  const indexes = MISLEADING[position].flatMap(pattern => {
    const found = pattern.exec(scalar)
    return found === null ? [] : found.index + found[0].length - 1
  })
  return indexes.length === 0 ? -1 : Math.min(...indexes)
}

function spaceAt(text: string, offset: number): MisleadingSpace {
  const column = offset - text.lastIndexOf('\n', offset)
  const code = text.charCodeAt(offset).toString(16).toUpperCase().padStart(4, '0')
  return {
    offset,
    line: text.slice(0, offset).split('\n').length,
    message: `column ${column} has a no-break space, U+${code}, which YAML reads as a letter: use an ordinary space, or quote the text`,
  }
}
