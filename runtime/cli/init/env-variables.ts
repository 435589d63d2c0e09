// The variables of one environment's `.env` files, with the references between them.
import { ENVIRONMENT_MAX_BYTES } from '../../../agent/run/entries-as-environment.ts'
import type { EnvAssignment } from '../formats/read-env.ts'
import { expandReferences } from '../formats/read-values.ts'
import type { SecretTest } from './known-secrets.ts'
import { asInvalidFile, invalidFile, type Note, type SourceFile } from './source-file.ts'

/** Matches `$NAME` and `${NAME…}`. Compose reads `$$` as a literal, so it starts no reference. */
const REFERENCE = /\$\$|\$([A-Za-z_]\w*)|\$\{([A-Za-z_]\w*)(:?[-?+]|(?=\}))([^}]*)\}/g
const DEPTH_MAX = 32

interface Reference {
  readonly name: string
  readonly fallback: string | undefined
  /** The program's own environment may have it, as in `PATH=/opt/bin:${PATH}` or `${PORT:-80}`. */
  readonly isInherited: boolean
}

export interface Variable {
  /** The file that sets it. */
  readonly source: SourceFile
  readonly parts: readonly (string | Reference)[]
}

export type Variables = ReadonlyMap<string, Variable>

/** An environment's own file overrides a shared one. Throws if two files of one kind set a variable. */
export function readVariables(files: readonly SourceFile[], isExpanded: boolean, note: Note): Variables {
  const names = new Set(files.flatMap(({ assignments = [] }) => assignments.map(({ name }) => name)))
  const variables = new Map<string, Variable>()
  for (const source of files)
    for (const assignment of source.assignments ?? []) {
      const { name } = assignment
      const earlier = variables.get(name)
      if (
        earlier !== undefined &&
        earlier.source !== source &&
        earlier.source.environment === source.environment
      )
        throw invalidFile(`${earlier.source.path} and ${source.path} both set ${name}: remove one of them`)
      const parts = isExpanded
        ? [assignment.parts.join('$')]
        : partsOf(assignment, { source, names, earlier }, note)
      variables.set(name, { source, parts })
    }
  return isExpanded ? expanded(variables, note) : variables
}

interface Scope {
  readonly source: SourceFile
  readonly names: ReadonlySet<string>
  /** The value that this assignment replaces. */
  readonly earlier: Variable | undefined
}

function partsOf({ name: own, parts: texts }: EnvAssignment, scope: Scope, note: Note): Variable['parts'] {
  const { source, names, earlier } = scope
  const parts: (string | Reference)[] = []
  for (const [at, text] of texts.entries()) {
    if (at > 0) parts.push('$')
    let end = 0
    for (const { 0: found, 1: bare, 2: braced, 3: operator = '', 4: rest = '', index } of text.matchAll(
      REFERENCE,
    )) {
      const name = bare ?? braced
      if (name === undefined) continue
      const hasFallback = operator.endsWith('-')
      if (!names.has(name) && !hasFallback) {
        // The name may be a part of a password.
        note(
          `warning: ${source.path}: ${own} keeps a $ as literal text, because no file sets the name after it`,
        )
        continue
      }
      if (operator.endsWith('+') || /\$[{A-Za-z_]/.test(rest))
        throw invalidFile(`${source.path}: ${own} has a reference other than \${NAME} or \${NAME:-default}`)
      const isInherited = name === own || !names.has(name)
      const fallback = operator === ':-' || (hasFallback && isInherited) ? rest : undefined
      const replaced = name === own ? earlier?.parts : undefined
      parts.push(text.slice(end, index), ...(replaced ?? [{ name, fallback, isInherited }]))
      end = index + found.length
    }
    parts.push(text.slice(end))
  }
  if (parts.length > ENVIRONMENT_MAX_BYTES / DEPTH_MAX)
    throw invalidFile(`${source.path}: ${own} has too many references`)
  return parts
}

/** `--expand` substitutes as `config import --expand` does, also inside single quotes. */
function expanded(variables: Variables, note: Note): Variables {
  let texts: Record<string, string>
  try {
    texts = expandReferences(
      Object.fromEntries([...variables].map(([name, one]) => [name, storedText(one, false)])),
    )
  } catch (thrown) {
    throw asInvalidFile(thrown)
  }
  return new Map(
    [...variables].map(([name, { source }]) => {
      const text = texts[name] ?? ''
      if (/\$\{?[A-Za-z_]/.test(text)) note(`warning: ${source.path}: ${name} keeps a $ as literal text`)
      return [name, { source, parts: [text] }]
    }),
  )
}

export function referencesOf({ parts }: Variable): readonly Reference[] {
  return parts.filter(part => typeof part !== 'string')
}

/** The value of the variable's entry. Under `--interpolate`, a literal `${` is escaped. */
export function storedText({ parts }: Variable, isInterpolated: boolean): string {
  let [stored, literal] = ['', '']
  const escaped = (): string => (isInterpolated ? literal.replaceAll('${', () => '$${') : literal)
  for (const part of parts)
    if (typeof part === 'string') literal += part
    else {
      stored += `${escaped()}\${${part.name}${part.fallback === undefined ? '' : `:-${part.fallback}`}}`
      literal = ''
    }
  return stored + escaped()
}

/** Returns what the program got from its own loader. An inherited variable counts as empty. */
export function loadedValues(variables: Variables): ReadonlyMap<string, string> {
  const values = new Map<string, string>()
  const load = (name: string, open: readonly string[]): string => {
    const variable = variables.get(name)
    if (variable === undefined || values.has(name)) return values.get(name) ?? ''
    const fail = (why: string): never => {
      throw invalidFile(`${variable.source.path}: ${name} ${why}`)
    }
    if (open.includes(name))
      fail(`is part of a cycle: ${[...open.slice(open.indexOf(name)), name].join(' → ')}`)
    if (open.length > DEPTH_MAX) fail(`ends a chain of more than ${DEPTH_MAX} references`)
    let text = ''
    for (const part of variable.parts) {
      text +=
        typeof part === 'string'
          ? part
          : (part.isInherited ? '' : load(part.name, [...open, name])) || (part.fallback ?? '')
      if (text.length > ENVIRONMENT_MAX_BYTES) fail('is larger than 1 MiB')
    }
    values.set(name, text)
    return text
  }
  return new Map([...variables.keys()].map(name => [name, load(name, [])]))
}

/** Also returns a variable that is a secret only in the place of its reference, such as the password of a URL. */
export function secretVariables(variables: Variables, isSecret: SecretTest): readonly string[] {
  const values = loadedValues(variables)
  const secrets = new Set<string>()
  const judge = (name: string, textWith: (own: string) => string, user: string, depth: number): void => {
    const variable = variables.get(name)
    if (variable === undefined || depth > DEPTH_MAX) return
    if (isSecret(user, textWith(storedText(variable, false)))) secrets.add(name)
    else
      for (const reference of referencesOf(variable).filter(({ isInherited }) => !isInherited)) {
        const around = (inner: string): string =>
          textWith(
            storedText(
              { ...variable, parts: variable.parts.map(part => (part === reference ? inner : part)) },
              false,
            ),
          )
        if (isSecret(user, around(values.get(reference.name) ?? '')))
          judge(reference.name, around, user, depth + 1)
      }
  }
  for (const name of variables.keys()) judge(name, own => own, name, 0)
  return [...secrets]
}
