// Finds the line at which a JSON, YAML or TOML text fails to parse. Parsers' messages quote the text, so none is kept.

import { visit as visitJson } from 'jsonc-parser'
import { parse as parseToml, TomlError } from 'smol-toml'
import { Composer, type Document, isAlias, isMap, isScalar, Parser, visit as visitYaml } from 'yaml'

/** A longer text would only use up the sandbox's time. */
export const PARSED_LENGTH_MAX = 1024 * 1024

export interface Syntax {
  readonly name: string
  /** Returns the line of the first error, or undefined if the text parses. Throws if it is nested too deeply. */
  readonly errorLine: (text: string) => number | undefined
}

const SYNTAXES: readonly (readonly [RegExp, Syntax])[] = [
  [/\.json$/i, { name: 'JSON', errorLine: text => jsonErrorLine(withoutBom(text)) }],
  [/\.toml$/i, { name: 'TOML', errorLine: text => tomlErrorLine(withoutBom(text)) }],
  [/\.ya?ml$/i, { name: 'YAML', errorLine: text => yamlErrorLine(withoutBom(text)) }],
]

/** Returns the syntax that a key's file extension implies. */
export function syntaxOf(key: string): Syntax | undefined {
  return SYNTAXES.find(([extension]) => extension.test(key))?.[1]
}

export interface ChangedText {
  readonly key: string
  readonly before: string
  readonly after: string
}

/** `line` is set if the text parsed before and no longer does. */
export type NewSyntaxError = { readonly line?: number } | { readonly exceeded: string }

export function newSyntaxError({ key, before, after }: ChangedText): NewSyntaxError {
  const syntax = syntaxOf(key)
  try {
    const line = syntax?.errorLine(after)
    return line === undefined || syntax?.errorLine(before) !== undefined ? {} : { line }
  } catch {
    return { exceeded: 'the text is nested too deeply' }
  }
}

function withoutBom(text: string): string {
  return text.startsWith('\uFEFF') ? text.slice(1) : text
}

/** An error at the end of a truncated text is in its last line. */
function lineAt(text: string, offset: number): number {
  return text.slice(0, Math.min(offset, text.trimEnd().length)).split('\n').length
}

function jsonErrorLine(text: string): number | undefined {
  try {
    JSON.parse(text)
    return undefined
  } catch (invalid) {
    // Only some errors of `JSON.parse` have a position.
    let offset = 0
    const onError = (_code: unknown, at: number): never => {
      offset = at
      throw invalid
    }
    try {
      visitJson(text, { onError }, { disallowComments: true })
    } catch (thrown) {
      if (thrown !== invalid) throw thrown
    }
    return lineAt(text, offset)
  }
}

function tomlErrorLine(text: string): number | undefined {
  try {
    parseToml(text, { integersAsBigInt: 'asNeeded' })
    return undefined
  } catch (thrown) {
    if (thrown instanceof TomlError) return thrown.line
    throw thrown
  }
}

function yamlErrorLine(text: string): number | undefined {
  // The parser's own search for duplicate keys takes quadratic time.
  for (const document of new Composer({ uniqueKeys: false }).compose(new Parser().parse(text))) {
    const [error] = document.errors
    if (error?.code === 'RESOURCE_EXHAUSTION') throw error
    const offset = error?.pos[0] ?? badNameOffset(document)
    if (offset !== undefined) return lineAt(text, offset)
  }
  return undefined
}

/** Finds a duplicate key, or an alias without an anchor. It expands no alias. */
function badNameOffset(document: Document): number | undefined {
  const anchors = new Set<string | undefined>()
  let first = Infinity
  visitYaml(document, {
    Node(_key, node) {
      if (!isAlias(node)) anchors.add(node.anchor)
      else if (!anchors.has(node.source)) first = Math.min(first, node.range?.[0] ?? 0)
      const keys = new Set<unknown>()
      for (const { key } of isMap(node) ? node.items : []) {
        if (!isScalar(key) || key.source === '<<') continue
        if (keys.has(key.value)) first = Math.min(first, key.range?.[0] ?? 0)
        keys.add(key.value)
      }
    },
  })
  return first === Infinity ? undefined : first
}
