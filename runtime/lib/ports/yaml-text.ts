import { Document, type ScalarTag, visit } from 'yaml'

/** Characters that readers of YAML take for line breaks, or refuse, where they stand for themselves. */
const MUST_BE_ESCAPED = /[\u007F-\u009F\u2028\u2029\uFEFF\uFFFE\uFFFF]/g
/** Texts that readers of YAML 1.1 refuse or misread without quotes, besides those that the package knows. */
const MUST_BE_QUOTED = /^=$|[\t\r\u007F-\u009F\u2028\u2029\uFEFF\uFFFE\uFFFF]/

/** A reader of YAML 1.1 takes 1e-7 for text: to be a number it needs a point. */
const exponent: ScalarTag = {
  tag: 'tag:yaml.org,2002:float',
  default: true,
  identify: value => typeof value === 'number' && /^-?\d+e/.test(String(value)),
  test: /^[-+]?\d+\.0e[-+]\d+$/,
  resolve: Number,
  stringify: ({ value }) => String(value).replace('e', '.0e'),
}

/**
 * A value as YAML that every reader takes for the same: of version 1.2, and of 1.1 as PyYAML, Ruby and PHP, for which a
 * plain `yes` is true, 1:30 is 90, and a day is a date.
 */
export function yamlText(value: unknown): string {
  const document = new Document(value, {
    compat: 'yaml-1.1',
    customTags: tags => [exponent, ...tags],
    aliasDuplicateObjects: false,
  })
  visit(document, {
    Scalar: (_key, node) => {
      if (typeof node.value === 'string' && MUST_BE_QUOTED.test(node.value)) node.type = 'QUOTE_DOUBLE'
    },
  })
  // What is left of them stands in double quotes, where an escape means the same.
  return document
    .toString({ lineWidth: 0 })
    .replaceAll(
      MUST_BE_ESCAPED,
      character => `\\u${character.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')}`,
    )
}
