import { ESCAPES } from '../../../runtime/lib/masking/escapes.ts'

/** A template used a value wrongly. The message never contains the value. */
export class TemplateValueError extends Error {}

/** Each filter returns a complete literal of its format, including any quotes. */
export const QUOTING_FILTERS = { json, yaml, toml, shell, nginx, postgresql, haproxy, url } as const

function json(value: unknown, indent?: unknown): string {
  return JSON.stringify(value ?? null, null, typeof indent === 'number' ? indent : 0)
}

/** Uses the flow style, which is valid at any indentation. */
function yaml(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(yaml).join(', ')}]`
  if (typeof value === 'string') return doubleQuoted(value)
  // YAML 1.1 reads an exponent without a decimal point as a string.
  if (typeof value === 'number') return String(value).replace(/^(-?\d+)e/, '$1.0e')
  if (typeof value !== 'object' || value === null) return json(value)
  return `{${membersOf(value, ': ', yaml)}}`
}

function toml(value: unknown): string {
  if (value === null || value === undefined) throw new TemplateValueError('TOML cannot represent null')
  if (Array.isArray(value)) return `[${value.map(toml).join(', ')}]`
  if (typeof value === 'string') return doubleQuoted(value)
  if (typeof value === 'object') return `{${membersOf(value, ' = ', toml)}}`
  const isHuge = typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER
  return isHuge ? value.toExponential() : json(value)
}

function shell(value: unknown): string {
  return `'${ESCAPES.shell(scalarText('shell', value))}'`
}

/** nginx has no escape for `$`, so the template has to allow it with the argument `"variables"`. */
function nginx(value: unknown, allows?: unknown): string {
  if (typeof value === 'boolean') return value ? 'on' : 'off'
  const text = scalarText('nginx', value)
  if (text.includes('$') && allows !== 'variables')
    throw new TemplateValueError('nginx cannot escape a $ in a value. To allow it, use | nginx: "variables"')
  return `"${ESCAPES.nginx(text)}"`
}

/** Quotes a value for `postgresql.conf`, where every type accepts the quoted form. It is not an SQL literal. */
function postgresql(value: unknown): string {
  if (typeof value === 'boolean') return value ? 'on' : 'off'
  if (Number.isSafeInteger(value)) return json(value)
  return `'${ESCAPES.postgresql(scalarText('postgresql', value))}'`
}

/** Within double quotes, HAProxy expands `$NAME` unless it is escaped. Single quotes cannot hold a line break. */
function haproxy(value: unknown): string {
  const text = scalarText('haproxy', value)
  if (text === '') throw new TemplateValueError('HAProxy reads an empty string as the end of the line')
  return `"${ESCAPES.haproxy(text)}"`
}

/** Encodes one part of a URL: a user, a password, a path segment or a query value. */
function url(value: unknown): string {
  return ESCAPES.url(scalarText('url', value))
}

function scalarText(filter: string, value: unknown): string {
  if (typeof value === 'number' || typeof value === 'boolean') return String(value)
  if (typeof value !== 'string')
    throw new TemplateValueError(
      `the filter ${filter} needs a string, a number or a boolean. Convert a list with join, and resolve a $secret with konor run --resolve`,
    )
  if (!value.isWellFormed()) throw new TemplateValueError(`the filter ${filter} needs valid Unicode`)
  if (value.includes('\0')) throw new TemplateValueError(`the filter ${filter} cannot quote a NUL character`)
  return value
}

function membersOf(map: object, separator: string, quote: (value: unknown) => string): string {
  return Object.entries(map)
    .map(([key, member]) => `${doubleQuoted(key)}${separator}${quote(member)}`)
    .join(', ')
}

function doubleQuoted(text: string): string {
  return `"${ESCAPES.yamlOrToml(text)}"`
}
