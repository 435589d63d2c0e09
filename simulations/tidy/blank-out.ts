/** Two copies of a source text with non-code replaced by spaces. Lengths and lines are preserved. */
export interface Blanked {
  /** Without comments and the contents of strings, templates and regular expressions. */
  readonly code: string
  /** Without comments only, because import specifiers are strings. */
  readonly uncommented: string
}

/** A slash after one of these starts a regular expression. Otherwise it is a division. */
const BEFORE_REGEX = /(?:^|[(,=:[!&|?{};+\-*%<>~^\n]|\b(?:return|typeof|case|in|of|yield|await|else|do))\s*$/
const TOKEN = /\/\/|\/\*|\/|['"`{}]/g

/**
 * Blanks comments and literals accurately enough for the lint rules, without a parser. Strings and regular expressions
 * never extend past their line, so a misparse affects only one line.
 */
export function blankOut(text: string): Blanked {
  const comments: Span[] = []
  const literals: Span[] = []
  /** The brace depth inside each open `${`. */
  const holes: number[] = []
  let at = 0
  while (at < text.length) {
    TOKEN.lastIndex = at
    const token = TOKEN.exec(text)
    if (token === null) break
    const start = token.index
    const mark = token[0]
    at = start + mark.length
    if (mark === '//' || mark === '/*') {
      at = endOf(text, mark === '//' ? '\n' : '*/', at)
      comments.push([start, at])
    } else if (mark === '/') {
      if (!BEFORE_REGEX.test(text.slice(Math.max(0, start - 40), start))) continue
      at = endOfQuoted(text, '/', at)
      literals.push([start + 1, at - 1])
    } else if (mark === '{') {
      const open = holes.pop()
      if (open !== undefined) holes.push(open + 1)
    } else if (mark === '}') {
      const open = holes.pop()
      if (open === undefined) continue
      if (open > 0) {
        holes.push(open - 1)
        continue
      }
      at = template(text, at, literals, holes)
    } else if (mark === '`') {
      at = template(text, at, literals, holes)
    } else {
      at = endOfQuoted(text, mark, at)
      literals.push([start + 1, at - 1])
    }
  }
  const uncommented = blank(text, comments)
  return { code: blank(uncommented, literals), uncommented }
}

/** `start` is inclusive and `end` is exclusive. */
type Span = readonly [start: number, end: number]

/**
 * Scans template text. Returns the index after the closing backquote, or after a `${`, which it pushes onto `holes`.
 */
function template(text: string, from: number, literals: Span[], holes: number[]): number {
  let at = from
  while (at < text.length) {
    if (text[at] === '\\') at += 1
    else if (text[at] === '`') break
    else if (text.startsWith('${', at)) {
      literals.push([from, at])
      holes.push(0)
      return at + 2
    }
    at += 1
  }
  literals.push([from, at])
  return at + 1
}

function endOfQuoted(text: string, quote: string, from: number): number {
  let inClass = false
  for (let at = from; at < text.length; at++) {
    const character = text[at]
    if (character === '\n') return at
    if (character === '\\') at += 1
    else if (quote === '/' && character === '[') inClass = true
    else if (quote === '/' && character === ']') inClass = false
    else if (character === quote && !inClass) return at + 1
  }
  return text.length
}

function endOf(text: string, mark: string, from: number): number {
  const found = text.indexOf(mark, from)
  if (found < 0) return text.length
  return mark === '\n' ? found : found + mark.length
}

function blank(text: string, spans: readonly Span[]): string {
  let blanked = ''
  let at = 0
  for (const [start, end] of spans) {
    if (end <= start) continue
    blanked += text.slice(at, start) + text.slice(start, end).replaceAll(/[^\n]/g, ' ')
    at = end
  }
  return blanked + text.slice(at)
}
