const SECTION = /^\[\[?[A-Za-z][a-z_. -]*\]\]?$/
const COMMENT = /^(?:[#;]+|\/\/)\s+/
/** A name consists of words. Other text before a separator may be a token, or the start of a password. */
const NAME = String.raw`(?:[A-Z]+(?:_[A-Z]+)*|[A-Z]?[a-z]{2,}(?:[A-Z][a-z]{2,}|[._-][a-z]+)*)`
const ASSIGNMENT = new RegExp(String.raw`^(?:export |- )?["']?${NAME}["']? ?(?:=(?!=*$)| =|:(?= |$))`)
const DIRECTIVE = new RegExp(String.raw`^${NAME}\s`)
const PROSE_WORD = /^[("']?[A-Z]?[a-z]*[)"'.,:;]*$/
/** A text with fewer such lines may be a secret as a whole. */
const SYNTAX_LINES_MIN = 2

/**
 * Returns the parts of a secret whose fragments must be masked. In a configuration file, those are all values and all
 * lines of unknown syntax. Its names, sections and prose are omitted, because an error message uses the same words.
 */
export function secretParts(secret: string): readonly string[] {
  const lines = secret.split('\n').map(line => line.trim())
  if (lines.filter(hasSyntax).length < SYNTAX_LINES_MIN) return [secret]
  return lines.flatMap(line => {
    if (SECTION.test(line)) return []
    const text = line.replace(COMMENT, '')
    if (ASSIGNMENT.test(text)) return text.replace(ASSIGNMENT, '').trim()
    if (text === line) return text.replace(DIRECTIVE, '').trim()
    const words = text.split(/\s+/)
    // A comment of two words may be a disabled directive.
    return words.length <= 2 ? words.slice(-1) : words.filter(word => !PROSE_WORD.test(word))
  })
}

function hasSyntax(line: string): boolean {
  return (
    SECTION.test(line) || COMMENT.test(line) || ASSIGNMENT.test(line) || / \{$|\s.*;$/.test(line.slice(-200))
  )
}
