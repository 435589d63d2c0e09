import { filters, toValue } from 'liquidjs'
import { ARITHMETIC_FILTERS } from './arithmetic-filters.ts'
import { type FilterCall, LIST_FILTERS, SELECTION_NAMES } from './list-filters.ts'
import { literal, LITERAL_STYLES } from './literal-filter.ts'
import { PARSING_FILTERS } from './parsing-filters.ts'
import { QUOTING_FILTERS, TemplateValueError } from './quoting-filters.ts'
import {
  ANY,
  BOOLEAN,
  COUNT,
  either,
  INTEGER,
  isExact,
  LIST,
  MAP,
  NUMBER,
  oneOf,
  readAs,
  STRING,
  TEXT,
  TEXTS,
  type ValueType,
} from './value-types.ts'

export type Filter = (this: FilterCall, ...inputs: unknown[]) => unknown

/** The types of a filter's input and required arguments, and those of its optional arguments. */
type Signature = readonly [required: readonly ValueType[], optional?: readonly ValueType[]]

/** Passed on unchanged: the input of `default` may be missing, and `empty` differs from `""` in a comparison. */
const UNCHECKED: ValueType = { ...ANY }

/** Liquid passes a named argument as a pair. */
const ALLOW_FALSE: ValueType = {
  name: 'allow_false: true or allow_false: false',
  read: value =>
    Array.isArray(value) && value[0] === 'allow_false' && typeof value[1] === 'boolean' ? value : undefined,
}

/**
 * Every filter that a template can use. The `date` filters and `sample` are left out, because their output depends on
 * the clock, the time zone or chance. A filter that a later Liquid adds is unavailable until it is listed here.
 */
const SIGNATURES: readonly (readonly [names: string, ...Signature])[] = [
  ['default', [UNCHECKED, ANY], [ALLOW_FALSE]],
  ['raw yaml toml shell postgresql haproxy url', [ANY]],
  ['json jsonify inspect', [ANY], [COUNT]],
  ['nginx', [ANY], [oneOf('variables')]],
  ['literal', [TEXT, oneOf(...LITERAL_STYLES)]],

  ['abs ceil floor to_integer', [NUMBER]],
  ['plus minus times modulo at_least at_most', [NUMBER, NUMBER]],
  ['divided_by', [NUMBER, NUMBER], [BOOLEAN]],
  ['round', [NUMBER], [INTEGER]],

  ['upcase downcase capitalize squish normalize_whitespace strip_newlines', [TEXT]],
  ['escape escape_once xml_escape newline_to_br strip_html', [TEXT]],
  ['url_encode url_decode cgi_escape uri_escape base64_encode base64_decode sha256', [TEXT]],
  ['parse_boolean parse_json', [TEXT]],
  ['append prepend remove remove_first remove_last split hmac_sha256', [TEXT, TEXT]],
  ['replace replace_first replace_last', [TEXT, TEXT], [TEXT]],
  ['strip lstrip rstrip', [TEXT], [TEXT]],
  ['truncate truncatewords', [TEXT], [COUNT, TEXT]],
  ['slugify', [TEXT], [oneOf('default', 'raw', 'pretty', 'ascii', 'latin', 'none'), BOOLEAN]],
  ['number_of_words', [TEXT], [oneOf('cjk', 'auto')]],

  ['size', [either(STRING, LIST, MAP)]],
  ['first last', [either(STRING, LIST)]],
  ['slice', [either(TEXT, LIST), INTEGER], [COUNT]],
  ['join array_to_sentence_string', [TEXTS], [TEXT]],
  ['reverse compact uniq pop shift', [LIST]],
  ['push unshift', [LIST, ANY]],
  ['concat', [LIST, LIST]],
  ['map group_by', [LIST, TEXT]],
  ['sort sort_natural sum', [LIST], [TEXT]],
  [SELECTION_NAMES.join(' '), [LIST, TEXT], [UNCHECKED]],
  [[...SELECTION_NAMES, 'group_by'].map(name => `${name}_exp`).join(' '), [LIST, STRING, STRING]],
]

const IMPLEMENTATIONS: Readonly<Record<string, unknown>> = {
  ...filters,
  ...ARITHMETIC_FILTERS,
  ...LIST_FILTERS,
  ...PARSING_FILTERS,
  ...QUOTING_FILTERS,
  literal,
  raw: (value: unknown) => value,
  to_integer: Math.trunc,
}

/** The filters by name. Each one checks its input, its arguments and its result. */
export const STRICT_FILTERS: ReadonlyMap<string, Filter> = new Map(
  SIGNATURES.flatMap(([names, ...signature]) =>
    names.split(' ').map(name => [name, strict(name, IMPLEMENTATIONS[name] as Filter, signature)] as const),
  ),
)

function strict(name: string, filter: Filter, [required, optional = []]: Signature): Filter {
  const types = [...required, ...optional]
  const subject = `the filter ${name}`
  return function (...inputs) {
    if (inputs.length < required.length || inputs.length > types.length) {
      const counts = [...new Set([required.length - 1, types.length - 1])].join(' to ')
      throw new TemplateValueError(`${subject} takes ${counts} ${counts === '1' ? 'argument' : 'arguments'}`)
    }
    // A named argument would otherwise count as a list of its name and its value.
    if (this.token.args.some((argument, at) => Array.isArray(argument) && types[at + 1] !== ALLOW_FALSE))
      throw new TemplateValueError(`${subject} does not take this named argument`)
    const values = types.slice(0, inputs.length).map((type, at) => {
      if (type === UNCHECKED) return inputs[at]
      return readAs(type, inputs[at], at === 0 ? subject : `argument ${at} of ${subject}`)
    })
    const result: unknown = toValue(filter.apply(this, values))
    const isCalculated = required[0] === NUMBER || name === 'sum'
    if (isCalculated && !isExact(result))
      throw new TemplateValueError(`the result of ${subject} is too large to be exact`)
    return result
  }
}
