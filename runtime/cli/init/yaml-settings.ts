import { isMap, isScalar, isSeq, parseAllDocuments, type Scalar } from 'yaml'
import type { LiteralStyle } from '../../../agent/run/templates/literal-filter.ts'
import type { Setting } from './setting.ts'

/** Locates every scalar value of a YAML or JSON text. Returns undefined if the text does not parse. */
export function yamlSettings(text: string, syntax: 'yaml' | 'json'): Setting[] | undefined {
  const settings: Setting[] = []
  let isOtherSyntax = false
  const visit = (node: unknown, name: string, isFlow: boolean): void => {
    if (isScalar(node)) {
      const [start = 0, end = 0] = node.range ?? []
      const value = String(node.value ?? '')
      const styles = syntax === 'json' && node.type === 'PLAIN' ? [] : stylesOf(node, isFlow)
      // Compose lists variables as `- DB_PASSWORD=x`.
      const variable = node.type === 'PLAIN' ? /^([A-Z_][A-Z\d_]*)=\S+$/.exec(value)?.[1] : undefined
      if (variable === undefined) return void settings.push({ name, value, start, end, styles })
      const at = variable.length + 1
      settings.push({ name: variable, value: value.slice(at), start: start + at, end, styles: ['word'] })
    } else if (isSeq(node))
      for (const [at, item] of node.items.entries()) {
        const flag = /^--?([a-z][\w.-]*)$/.exec(String(node.items[at - 1]))?.[1]
        visit(item, flag === undefined ? name : `${name}.${flag}`, node.flow === true)
      }
    else if (isMap(node))
      for (const { key, value } of node.items) {
        // YAML reads a comment in JSON as a part of the next key.
        if (syntax === 'json' && isScalar(key) && key.type === 'PLAIN') isOtherSyntax = true
        // Container specs list variables as `{ name: DB_PASSWORD, value: … }`.
        const label = String(key) === 'value' ? node.get('name') : undefined
        const own = typeof label === 'string' ? label : String(key)
        visit(value, name === '' ? own : `${name}.${own}`, node.flow === true)
      }
  }
  try {
    const documents = parseAllDocuments(text, { schema: 'failsafe', uniqueKeys: false, logLevel: 'silent' })
    if (documents.some(({ errors }) => errors.length > 0)) return undefined
    for (const { contents } of documents) visit(contents, '', false)
  } catch (thrown) {
    // The text is nested too deeply.
    if (thrown instanceof RangeError) return undefined
    throw thrown
  }
  return isOtherSyntax ? undefined : settings
}

/** A block scalar has no style. A plain number keeps its spelling through `word`. */
function stylesOf({ type }: Scalar, isFlow: boolean): readonly LiteralStyle[] {
  if (type === 'QUOTE_DOUBLE') return ['double']
  if (type === 'QUOTE_SINGLE') return ['yaml-single']
  return type === 'PLAIN' ? [isFlow ? 'yaml-flow' : 'yaml-plain', 'word'] : []
}
