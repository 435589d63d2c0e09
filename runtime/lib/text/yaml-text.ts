import { Document, type ScalarTag, visit } from 'yaml'
import { hasMisleadingSpace } from './no-break-spaces.ts'

/** Characters that YAML parsers treat as line breaks or reject when unescaped. */
const MUST_BE_ESCAPED = /[\u007F-\u009F\u2028\u2029\uFEFF\uFFFE\uFFFF]/g
/**
 * Strings that parsers reject or misread without quotes, in addition to those that the `yaml` package handles. A tab is
 * safe only in a block, and a block loses a first line of white space.
 */
const MUST_BE_QUOTED = /^=$|^[^\n]*\t[^\n]*$|^\n*[ \t]|[\r\u007F-\u009F\u2028\u2029\uFEFF\uFFFE\uFFFF]/

/** The `yaml` package folds a quoted text wrongly: a line of one space becomes a backslash. */
const WITHOUT_FOLDING = { lineWidth: 0, doubleQuotedMinMultiLineLength: Infinity }

/** A YAML 1.1 parser reads 1e-7 as a string. A float needs a decimal point. */
const exponent: ScalarTag = {
  tag: 'tag:yaml.org,2002:float',
  default: true,
  identify: value => typeof value === 'number' && /^-?\d+e/.test(String(value)),
  test: /^[-+]?\d+\.0e[-+]\d+$/,
  resolve: Number,
  stringify: ({ value }) => String(value).replace('e', '.0e'),
}

/**
 * Serializes a value so that YAML 1.2 and YAML 1.1 parsers agree on it. In 1.1 (PyYAML, Ruby, PHP), an unquoted `yes`
 * is true, 1:30 is 90, and a date is a timestamp. A list or map gets one line if its JSON has at most `oneLineMax`
 * characters.
 */
export function yamlText(value: unknown, oneLineMax = 0): string {
  const document = new Document(value, {
    compat: 'yaml-1.1',
    customTags: tags => [exponent, ...tags],
    aliasDuplicateObjects: false,
  })
  visit(document, {
    Scalar: (_key, node) => {
      if (typeof node.value !== 'string') return
      if (MUST_BE_QUOTED.test(node.value) || hasMisleadingSpace(node.value)) node.type = 'QUOTE_DOUBLE'
    },
    Collection: (key, node) => {
      const json = oneLineMax > 0 && key === 'value' ? JSON.stringify(node) : undefined
      node.flow = json !== undefined && json.length <= oneLineMax && !json.includes('\\n')
    },
  })
  // Any remaining such characters are inside double quotes, where escaping is safe.
  return document
    .toString(WITHOUT_FOLDING)
    .replaceAll(
      MUST_BE_ESCAPED,
      character => `\\u${character.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')}`,
    )
}
