import { printParseErrorCode, visit } from 'jsonc-parser'
import { Lexer, parseAllDocuments } from 'yaml'
import type { Syntax } from './syntax.ts'
import { findMisleadingSpace } from '../../../../lib/text/no-break-spaces.ts'

/** Parsing more would freeze the page. */
const LENGTH_MAX = 256 * 1_024

export interface SyntaxProblem {
  readonly offset: number
  /** Never quotes the text. */
  readonly summary: string
  /** May quote the text. */
  readonly detail: string
}

type ParseError = Omit<SyntaxProblem, 'summary'>

/** Returns only the first problem, because later ones usually follow from it. */
export function syntaxProblem(syntax: Syntax, text: string): SyntaxProblem | undefined {
  const unchecked = { offset: 0, summary: `${syntax} not checked`, detail: 'too large or too deeply nested' }
  if (text.length > LENGTH_MAX) return unchecked
  try {
    const error = syntax === 'YAML' ? yamlError(text) : jsonError(text)
    if (error === undefined) return undefined
    return {
      ...error,
      summary: `Invalid ${syntax} in line ${text.slice(0, error.offset).split('\n').length}`,
    }
  } catch {
    return unchecked
  }
}

function yamlError(text: string): ParseError | undefined {
  const space = findMisleadingSpace(text, Lexer)
  if (space !== undefined) return { offset: space.offset, detail: space.message }
  const [error] = parseAllDocuments(text, { prettyErrors: false }).flatMap(({ errors }) => errors)
  return error && { offset: Math.min(error.pos[0], text.length), detail: error.message }
}

function jsonError(text: string): ParseError | undefined {
  let first: ParseError | undefined
  const objects: Set<string>[] = []
  visit(
    text,
    {
      onObjectBegin: () => void objects.push(new Set()),
      onObjectEnd: () => void objects.pop(),
      onObjectProperty(key, offset) {
        if (objects.at(-1)?.has(key) === true) first ??= { offset, detail: `duplicate key ${key}` }
        objects.at(-1)?.add(key)
      },
      onError(code, offset) {
        first ??= {
          offset,
          detail: printParseErrorCode(code)
            .replaceAll(/\B[A-Z]/g, ' $&')
            .toLowerCase(),
        }
      },
    },
    { disallowComments: true },
  )
  return first
}
