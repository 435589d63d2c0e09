import { createRequire } from 'node:module'

export interface Range {
  readonly start: { readonly byte: number }
  readonly end: { readonly byte: number }
}

/** The parts of the parser's syntax tree that type constraints need. */
export interface Expression {
  readonly type: string
  readonly children: readonly Expression[]
  readonly meta?: { readonly name?: string; readonly argsRanges?: readonly Range[] }
  /** For a call, a list or an object, this covers only the opening token. */
  readonly range: Range
}

interface HclParser {
  readonly parse: (file: string, text: string) => Promise<Readonly<Record<string, unknown>>>
  readonly getExpressionAst: (file: string, expression: string) => Promise<Expression | null>
}

/** HashiCorp's parser as WebAssembly. An `import` would add the DOM's types to the whole project. */
export const { parse, getExpressionAst } = createRequire(import.meta.url)('@cdktn/hcl2json') as HclParser
