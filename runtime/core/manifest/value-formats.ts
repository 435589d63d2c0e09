import { domainToASCII } from 'node:url'
import type { Format } from 'ajv'
import { fullFormats } from 'ajv-formats/dist/formats.js'

interface ComparableFormat {
  readonly validate: (text: string) => boolean
  readonly compare: (one: string, other: string) => number | undefined
}

const known = fullFormats as unknown as Readonly<
  Record<'date' | 'time' | 'date-time', ComparableFormat> & Record<'ipv4' | 'ipv6', RegExp>
>

/**
 * JSON Schema formats that ajv-formats lacks or implements differently from the RFCs. Non-ASCII host names are parsed
 * as in browsers (UTS 46), which accepts some that RFC 5892 rejects.
 */
export const VALUE_FORMATS: Readonly<Record<string, Format>> = {
  time: { validate: isTime, compare: known.time.compare },
  'date-time': {
    validate: (text: string) =>
      /^[t ]/i.test(text.slice(10)) && known.date.validate(text.slice(0, 10)) && isTime(text.slice(11)),
    compare: known['date-time'].compare,
  },
  // Units may be omitted at either end, but not between two others.
  duration:
    /^P(?!$)(?:\d+W|(?:\d+Y(?:\d+M(?:\d+D)?)?|\d+M(?:\d+D)?|\d+D)?(?:T(?:\d+H(?:\d+M(?:\d+S)?)?|\d+M(?:\d+S)?|\d+S))?)$/,
  uuid: /^[0-9a-f]{8}-(?:[0-9a-f]{4}-){3}[0-9a-f]{12}$/i,
  hostname: isHostname,
  'idn-hostname': isAnyHostname,
  email: text => isAscii(text) && isMailbox(text, isHostname),
  'idn-email': text => isMailbox(text, isAnyHostname),
  uri: text => isReference(text, true),
  'uri-reference': text => isReference(text, false),
  iri: text => isReference(asUri(text), true),
  'iri-reference': text => isReference(asUri(text), false),
  'uri-template': uriTemplate(),
}

/** All valid values of `format` in a value schema. */
export const FORMAT_NAMES: ReadonlySet<string> = new Set([
  ...Object.keys(fullFormats),
  ...Object.keys(VALUE_FORMATS),
])

function isTime(text: string): boolean {
  const parts = /^((?:[01]\d|2[0-3]):\d\d:\d\d)(?:\.\d+)?(z|[+-]\d\d:\d\d)$/i.exec(text)
  // Fractional seconds do not affect validity.
  return parts !== null && known.time.validate(`${parts[1]}${parts[2]}`)
}

function isAscii(text: string): boolean {
  return /^[ -~]*$/.test(text)
}

function isHostname(text: string): boolean {
  if (/(?:^|\.)xn--/i.test(text) && domainToASCII(text) === '') return false
  const label = '[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?'
  return text.length <= 253 && new RegExp(`^${label}(?:\\.${label})*$`, 'i').test(text)
}

function isAnyHostname(text: string): boolean {
  return isHostname(isAscii(text) ? text : domainToASCII(text))
}

/** RFC 5321 `Mailbox`: an optionally quoted local part, then a host or a bracketed address. */
function isMailbox(text: string, isHost: (text: string) => boolean): boolean {
  const at = text.lastIndexOf('@')
  const name = text.slice(0, Math.max(at, 0))
  const atom = String.raw`[\w!#$%&'*+/=?^{|}~\u0060\u0080-\u{10FFFF}-]+`
  const isName =
    new RegExp(String.raw`^${atom}(?:\.${atom})*$`, 'u').test(name) ||
    /^"(?:[ !#-[\]-~\u{80}-\u{10FFFF}]|\\[ -~])*"$/u.test(name)
  const host = text.slice(at + 1)
  const [, six, address] = /^\[(ipv6:)?(.*)\]$/i.exec(host) ?? []
  if (address === undefined) return isName && isHost(host)
  return isName && known[six === undefined ? 'ipv4' : 'ipv6'].test(address)
}

/** Validates each RFC 3986 component. A URI has a scheme. A reference may omit it if its first segment has no colon. */
function isReference(text: string, isWhole: boolean): boolean {
  const parts = /^(?:([a-z][a-z0-9+.-]*):)?(?:\/\/([^/?#]*))?([^?#]*)(?:\?([^#]*))?(?:#(.*))?$/is.exec(text)
  const [, scheme, authority, path = '', query = '', fragment = ''] = parts ?? []
  if (parts === null || (scheme === undefined && (isWhole || /^[^/]*:/.test(path)))) return false
  const isText = (part: string): boolean => /^(?:[\w.~!$&'()*+,;=:@/?-]|%[0-9a-f]{2})*$/i.test(part)
  return (
    isText(path) && isText(query) && isText(fragment) && (authority === undefined || isAuthority(authority))
  )
}

function isAuthority(text: string): boolean {
  const [, address, isOther] =
    /^(?:[^@[\]]*@)?\[(?:([\da-f:.]+)|(v[\da-f]+\.[^@[\]]+))\](?::\d*)?$/i.exec(text) ?? []
  const isNamed =
    /^(?:(?:[\w.~!$&'()*+,;=:-]|%[0-9a-f]{2})*@)?(?:[\w.~!$&'()*+,;=-]|%[0-9a-f]{2})*(?::\d*)?$/i
  if (address !== undefined) return known.ipv6.test(address)
  return isOther !== undefined || isNamed.test(text)
}

/** An IRI is a URI with non-ASCII characters. Private-use characters are allowed only in the query (RFC 3987). */
function asUri(text: string): string {
  const letters = /[\u{A0}-\u{D7FF}\u{F900}-\u{FDCF}\u{FDF0}-\u{FFEF}\u{10000}-\u{EFFFD}]/gu
  return text
    .replace(letters, 'x')
    .replace(/\?[^#]*/, query => query.replaceAll(/[\u{E000}-\u{F8FF}\u{F0000}-\u{10FFFD}]/gu, 'x'))
}

function uriTemplate(): RegExp {
  const name = String.raw`(?:\w|%[\da-f]{2})(?:\.?(?:\w|%[\da-f]{2}))*(?::[1-9]\d{0,3}|\*)?`
  const literal = String.raw`[^\u0000- "%<>\\^\u0060{|}\u007F]|%[\da-f]{2}`
  return new RegExp(String.raw`^(?:${literal}|\{[+#./;?&=,!@|]?${name}(?:,${name})*\})*$`, 'i')
}
