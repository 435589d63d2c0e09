// Locates the values in a configuration file of any format, without changing or fully understanding it.
import { extname } from 'node:path'
import type { LiteralStyle } from '../../../agent/run/templates/literal-filter.ts'
import { isSecretName } from '../../core/manifest/detect-secrets.ts'
import type { Setting } from './setting.ts'
import { yamlSettings } from './yaml-settings.ts'

type Syntax = 'json' | 'yaml' | 'toml' | 'properties' | 'xml' | 'code' | 'other'

const SYNTAXES: readonly (readonly [extension: RegExp, syntax: Syntax])[] = [
  [/^\.json[c5]?$/, 'json'],
  [/^\.ya?ml$/, 'yaml'],
  [/^\.toml$/, 'toml'],
  [/^\.properties$/, 'properties'],
  [/^\.xml$/, 'xml'],
  [/^\.(?:php|py|rb|[cm]?[jt]s|lua)$/, 'code'],
]
const SINGLE_QUOTED: Partial<Record<Syntax, LiteralStyle>> = {
  yaml: 'yaml-single',
  toml: 'toml-single',
  code: 'single',
}

export const COMMENT = /^\s*(?:[#;]|\/\/|\/?\*|--\s|<!--)/
const SECTION = /^\s*\[\[?([\w. "-]{1,99})\]\]?\s*(?:[#;].*)?$/
const ASSIGNMENT = /^([\s#;/]*(?:export |- )?([A-Za-z_][\w.[\]-]{0,199})\s*[=:]\s*)([^\s"'].*)$/
const PROPERTY = /^([\s#!]*([\w.[\]-]{1,200})(?:\s*[=:]\s*|\s+))([^\s=:].*)$/
const ELEMENT = /<([\w.:-]{1,99})(?:\s[^<>]{0,200})?>([^<>]+)<\//dg
const QUOTED = /(?<![\w\\])(?:"(?:\\.|[^"\\])*"|'(?:\\.|''|[^'\\])*')/g
/** The name in `name = `, `"name": `, `['name'] => `, `name ` and `define('NAME', `. */
const NAME_BEFORE = /([A-Za-z_][\w.-]*)(?:["']?\]?\s*(?:=>?|:=?)\s*|\s+)$|\(\s*["']([\w.-]+)["']\s*,\s*$/
const WORD = /(?<![^\s"'<>])(?:([A-Za-z_][\w.-]{0,99})=)?([^\s"'<>]*[^\s"'<>;,])/dg
const NAME_LENGTH_MAX = 200
const ENTITIES: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" }

/** Returns the settings in their order. One may contain later ones, as a connection string contains its password. */
export function findSettings(path: string, text: string): readonly Setting[] {
  const syntax = syntaxOf(path, text)
  const parsed = syntax === 'yaml' || syntax === 'json' ? yamlSettings(text, syntax) : undefined
  const scanned = scanLines(text, syntax)
  if (parsed === undefined) return scanned
  const comments = outside(parsed, scanned, text.length).filter(({ isComment }) => isComment === true)
  return byStart([...parsed, ...comments])
}

/** Returns the settings that start and end outside the taken ones. */
function outside(taken: readonly Setting[], settings: readonly Setting[], length: number): Setting[] {
  const isTaken = new Uint8Array(length)
  for (const { start, end } of taken) isTaken.fill(1, start, end)
  return settings.filter(({ start, end }) => isTaken[start] === 0 && isTaken[end - 1] === 0)
}

function syntaxOf(path: string, text: string): Syntax {
  const extension = extname(path).toLowerCase()
  const [, syntax] = SYNTAXES.find(([pattern]) => pattern.test(extension)) ?? []
  if (syntax === undefined && text.startsWith('<?php')) return 'code'
  return syntax ?? (/^\s*<\?xml/.test(text) ? 'xml' : 'other')
}

function scanLines(text: string, syntax: Syntax): Setting[] {
  const settings: Setting[] = []
  let section = ''
  /** As in `<add key="Password" value="…">`, or in `<name>` before `<value>`. */
  let label = ''
  for (const { 0: line, index } of text.matchAll(/[^\r\n\uFEFF]+/g)) {
    const header = SECTION.exec(line)?.[1]
    if (header !== undefined) section = `${header.replaceAll(/[" ]+/g, '.').replace(/\.$/, '')}.`
    const isComment = COMMENT.test(line)
    for (const found of header === undefined ? settingsOfLine(line, syntax, isComment) : []) {
      const name = /^value$/i.test(found.name) && label !== '' ? label : found.name
      if (/^(?:name|key)$/i.test(found.name)) label = found.value.slice(0, NAME_LENGTH_MAX)
      const [start, end] = [index + found.start, index + found.end]
      settings.push({ ...found, name: name === '' ? '' : section + name, start, end, isComment })
    }
  }
  return settings
}

function settingsOfLine(line: string, syntax: Syntax, isComment: boolean): Setting[] {
  const assigned = assignedValue(line, syntax)
  // A comment such as `# Password: the one of the database` is prose.
  const whole = assigned === undefined || (isComment && /\s/.test(assigned.value)) ? [] : [assigned]
  if (syntax === 'properties' && !isComment) return whole
  const delimited = [...(syntax === 'xml' ? elementValues(line) : []), ...quotedValues(line, syntax)]
  const words = outside(delimited, wordValues(line), line.length)
  if (syntax === 'other' && assigned === undefined && !isComment)
    return byStart([...delimited, ...withArgumentNames(line, words)])
  return byStart([...whole, ...delimited, ...words])
}

function byStart(settings: readonly Setting[]): Setting[] {
  return settings.toSorted((one, other) => one.start - other.start)
}

/** In `SetEnv DB_PASSWORD x`, a secret's name also names the next and the last word. Redis puts `>` before one. */
function withArgumentNames(line: string, words: readonly Setting[]): Setting[] {
  const isName = ({ value }: Setting): boolean => /^[A-Za-z][\w.-]*$/.test(value) && isSecretName(value)
  const first = words.findIndex(isName)
  return words.map((word, at) => {
    if (word.name !== '' || word.value.startsWith('$')) return word
    if (line[word.start - 1] === '>' && /^\s*user /.test(line)) return { ...word, name: 'password' }
    const isArgument = first >= 0 && at > first && (at === first + 1 || at === words.length - 1)
    return isArgument && /\w/.test(word.value) ? { ...word, name: words[first]?.value ?? '' } : word
  })
}

/** The unquoted rest of a line such as `password = two words`. */
function assignedValue(line: string, syntax: Syntax): Setting | undefined {
  const [, before, name = '', rest = ''] = (syntax === 'properties' ? PROPERTY : ASSIGNMENT).exec(line) ?? []
  if (before === undefined) return undefined
  const start = before.length
  if (syntax === 'properties') {
    const value = rest.replaceAll('\\\\', '\\')
    return { name, value, start, end: line.length, styles: ['properties', 'text'] }
  }
  // In these formats, an unquoted value is no string.
  if (syntax === 'code' || syntax === 'toml' || syntax === 'json' || syntax === 'xml') return undefined
  const value = rest.replace(/(?:^|\s)[#;](?:\s.*)?$/, '').trimEnd()
  const styles: LiteralStyle[] = syntax === 'yaml' ? ['yaml-plain', 'word'] : ['word', 'text']
  // Without spaces, a final semicolon may belong to the value. The line is then sealed as a whole.
  return { name, value, start, end: start + value.length, styles: value.endsWith(';') ? [] : styles }
}

function elementValues(line: string): Setting[] {
  return Array.from(line.matchAll(ELEMENT), ({ 1: name = '', 2: text = '', indices }): Setting => {
    const [start = 0, end = 0] = indices?.[2] ?? []
    return { name, value: withoutEntities(text), start, end, styles: ['xml'] }
  })
}

function quotedValues(line: string, syntax: Syntax): Setting[] {
  return Array.from(line.matchAll(QUOTED), ({ 0: quoted, index }): Setting => {
    const [, name, defined] = NAME_BEFORE.exec(line.slice(Math.max(0, index - NAME_LENGTH_MAX), index)) ?? []
    const inner = quoted.slice(1, -1)
    const place = { name: name ?? defined ?? '', start: index, end: index + quoted.length }
    const isDouble = quoted.startsWith('"')
    if (isDouble && ['json', 'yaml', 'toml'].includes(syntax))
      return { ...place, value: inner.replaceAll(/\\(["\\])/g, '$1'), styles: ['double'] }
    const single = isDouble ? undefined : SINGLE_QUOTED[syntax]
    if (single !== undefined) return { ...place, value: singleQuotedText(inner, single), styles: [single] }
    const inside = { ...place, start: place.start + 1, end: place.end - 1 }
    return syntax === 'xml'
      ? { ...inside, value: withoutEntities(inner), styles: ['xml'] }
      : { ...inside, value: inner, styles: ['quoted', 'text'] }
  })
}

function singleQuotedText(inner: string, style: LiteralStyle): string {
  if (style === 'yaml-single') return inner.replaceAll("''", "'")
  return style === 'single' ? inner.replaceAll(/\\(['\\])/g, '$1') : inner
}

/** A word is named by `name=` before it, or by the directive in a line such as `requirepass x`. */
function wordValues(line: string): Setting[] {
  const [, directive = '', argument] = /^[\s#;]*([A-Za-z][\w.-]*)\s+([^\s=:{]\S*?);?\s*$/.exec(line) ?? []
  const isDirective = !COMMENT.test(line) || /[_.-]|^[a-z]+pass$/.test(directive)
  return Array.from(line.matchAll(WORD), ({ 0: all, 1: name, 2: value = '', indices }): Setting => {
    const [start = 0, end = 0] = indices?.[2] ?? []
    const styles: LiteralStyle[] = ['word', 'text']
    if (isDirective && all === argument)
      return { name: directive, value: all, start: end - all.length, end, styles }
    return { name: name ?? '', value, start, end, styles }
  })
}

function withoutEntities(text: string): string {
  return text.replaceAll(/&(\w+);/g, (entity: string, name: string) => ENTITIES[name] ?? entity)
}
