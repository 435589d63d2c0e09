import type { LiquidError, Token } from 'liquidjs'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { TemplateValueError } from './quoting-filters.ts'
import { RENDER_MS_MAX } from './template-limits.ts'

export interface TemplateText {
  /** The SOURCE of `--template`. */
  readonly name: string
  readonly text: string
  /** Whether the text is an entry, which may be sealed. */
  readonly isEntry: boolean
}

const NAME_LENGTH_MAX = 200

/** The start of an action in a Go template: a field, a variable, a comment, `end`, or a call with an argument. */
const GO_ACTION =
  /\{\{-? {0,8}(?:[.$]|\/\*|(?:end|else) {0,8}-?\}\}|(?:range|with|if) +[\w.$(]|\w{1,40} +["`($.])/
const GO_HINT = 'This looks like a Go template. Use Liquid, such as {{ values.NAME }}'

/** The tags that need an end tag, and those end tags. */
const BLOCK_TAG = /\{%-?\s{0,99}(end)?(if|unless|case|for|tablerow|capture|comment|raw)\b/g

/**
 * Explains a failure with the template's name and line. Liquid's own messages quote values and template text, so they
 * are neither copied nor attached as the cause. `current` is the tag that was being rendered.
 */
export function templateError(
  template: TemplateText,
  thrown: unknown,
  current: Token | undefined,
): KonorError {
  const failure = thrown as Partial<LiquidError>
  // A filter such as `where_exp` parses a string, which may be a value.
  const own = failure.token?.input === template.text ? failure.token : undefined
  const [line, column] = (own ?? current)?.getPosition() ?? []
  const place = line === undefined ? '' : `, line ${line}, column ${column}`
  const isGo = line !== undefined && GO_ACTION.test(template.text.split('\n', line).at(-1) ?? '')
  const reason = `${reasonOf(template, failure, own)}${isGo ? `. ${GO_HINT}` : ''}`
  return new KonorError('KONOR_RUN_TEMPLATE_FAILED', `template ${template.name}${place}: ${reason}`)
}

function reasonOf(
  { text, isEntry }: TemplateText,
  failure: Partial<LiquidError>,
  token: Token | undefined,
): string {
  const cause = failure.originalError ?? failure
  const message = cause.message ?? ''
  if (cause instanceof TemplateValueError) return message
  if ('code' in cause && cause.code === 'ERR_SCRIPT_EXECUTION_TIMEOUT')
    return `rendering took longer than ${RENDER_MS_MAX / 1_000} s`
  if (message.startsWith('memory alloc limit')) return 'rendering needs too much memory'
  if (failure.name === 'UndefinedVariableError') {
    const name = token?.getText().slice(0, NAME_LENGTH_MAX) ?? ''
    if (name.startsWith('node.labels')) return `undefined variable ${name}: the agent reports no such label`
    const hint = name.endsWith('.size') ? '. To count the keys of a map, use | size' : ''
    const mayQuote = !isEntry || /^(values|node)[.[]/.test(name)
    return `undefined variable ${mayQuote ? name + hint : ''}`.trim()
  }
  if (failure.name === 'RenderError' || token === undefined) return 'a tag or filter cannot process its input'
  const [, removed] = /^tag "(include|render|layout|block)" not found/.exec(message) ?? []
  if (removed !== undefined)
    return `the tag ${removed} is not available, because a template cannot read files`
  const named = (pattern: RegExp): string => (isEntry ? '' : (pattern.exec(message)?.[1] ?? ''))
  if (message.startsWith('undefined filter')) return `unknown filter ${named(/: (\w{1,40})/)}`.trim()
  const isStrayEnd = /^tag "end\w*" not found/.test(message)
  const open = openTag(isStrayEnd ? text.slice(0, token.begin) : text.slice(0, token.end))
  if (open !== undefined && (isStrayEnd || /^(tag \{%|raw ).*not closed/s.test(message)))
    return `syntax error: ${open} is not closed: expected {% end${open} %}`
  if (/^tag "[^"]*" not found/.test(message)) return `unknown tag ${named(/"(\w{1,40})"/)}`.trim()
  return message.includes('not closed') ? 'syntax error: a tag or output is not closed' : 'syntax error'
}

/** Returns the innermost tag that is open at the end of the text. */
function openTag(text: string): string | undefined {
  const open: (string | undefined)[] = []
  for (const [, end, name] of text.matchAll(BLOCK_TAG)) {
    const isLiteral = open.at(-1) === 'raw' || open.at(-1) === 'comment'
    if (end === undefined && !isLiteral) open.push(name)
    else if (end !== undefined && open.at(-1) === name) open.pop()
  }
  return open.at(-1)
}
