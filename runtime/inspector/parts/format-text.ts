import { isSealed } from '../../lib/sealing/sealed-value.ts'
/** Formatters for times, counts and names. */

const UNITS = [
  ['d', 86_400],
  ['h', 3_600],
  ['m', 60],
  ['s', 1],
] as const

/** Formats a duration in the largest unit that fits, such as `3m` or `2h`. */
export function formatSpan(ms: number): string {
  const seconds = Math.round(Math.abs(ms) / 1_000)
  for (const [unit, size] of UNITS) if (seconds >= size) return `${Math.floor(seconds / size)}${unit}`
  return '0s'
}

/** Formats the time until an event in up to two units, such as `1h 30m`. One unit would show 119 minutes as `1h`. */
export function formatRemaining(ms: number): string {
  const exact = Math.abs(ms) / 1_000
  const [, step = 1] = UNITS.filter(([, size]) => exact >= size)[1] ?? []
  const seconds = Math.round(exact / step) * step
  const [, largest = 1] = UNITS.find(([, size]) => seconds >= size) ?? []
  const rest = seconds % largest
  return formatSpan(seconds * 1_000) + (rest === 0 ? '' : ` ${formatSpan(rest * 1_000)}`)
}

// Created once, because creating a formatter takes longer than rendering a row.
const TIME = new Intl.DateTimeFormat(undefined, {
  hour: '2-digit',
  minute: '2-digit',
  second: '2-digit',
  hourCycle: 'h23',
})
const DAY = new Intl.DateTimeFormat()

/** Formats a time as `12:41:07`, with the date if it is not today. */
export function clockTime(iso: string, now = new Date()): string {
  const at = new Date(iso)
  const time = TIME.format(at)
  return at.toDateString() === now.toDateString() ? time : `${DAY.format(at)} ${time}`
}

const FULL = new Intl.DateTimeFormat(undefined, { dateStyle: 'medium', timeStyle: 'long', hourCycle: 'h23' })

/** Formats the date, time and zone. */
export function formatDateTime(iso: string): string {
  return FULL.format(new Date(iso))
}

export function plural(count: number, one: string, many = `${one}s`): string {
  return `${count.toLocaleString()} ${count === 1 ? one : many}`
}

export function capitalize(text: string): string {
  return text.slice(0, 1).toUpperCase() + text.slice(1)
}

const NAMES = new Intl.Collator('en', { numeric: true })

/** Compares names in natural order: `a`, `B`, `n2`, `n10`. */
export function byName(one: string, other: string): number {
  return NAMES.compare(one, other)
}

/** Joins names, and truncates a long list. */
export function namesText(names: readonly string[], countMax = 5): string {
  const more = names.length - countMax
  return more <= 1 ? names.join(', ') : `${names.slice(0, countMax).join(', ')} and ${more} more`
}

/** Formats a value on one line, truncated if it is long. */
export function valueText(value: unknown, lengthMax = 200): string {
  if (isSealed(value)) return 'sealed'
  const text = typeof value === 'string' ? value : (JSON.stringify(value) ?? '')
  return text.length > lengthMax ? `${text.slice(0, lengthMax)}…` : text
}

/** Returns the sequence number in an index or event ID: `1-4200.3` is 4200. */
export function seqOf(index: string): number {
  return Number(/^\d+-(\d+)/.exec(index)?.[1] ?? 0)
}

export function addressHref(address: string): string {
  return `/actors/${address.split('/').map(encodeURIComponent).join('/')}`
}

export function pathHref(path: string): string {
  return `/config${path}`
}

/** Returns the link to a key's history. */
export function keyHref(path: string, key: string): string {
  return `${pathHref(path)}?key=${encodeURIComponent(key)}`
}

/** Returns a commit's short hash. */
export function commitText(commit: string | null): string {
  return commit === null ? 'none' : commit.slice(0, 12)
}

/** Returns the link to an offer. Its API path is the same. */
export function offerHref(name: string): string {
  return `/catalog/${encodeURIComponent(name)}`
}

/** Returns the link to a deployment. Its API path is the same. */
export function deploymentHref(path: string): string {
  return `/deployments/${path.replace(/^\//, '').split('/').map(encodeURIComponent).join('/')}`
}

/** Formats a time for a `datetime-local` input, in the user's zone. Returns an empty string for an invalid time. */
export function formatLocalInput(iso: string, unit: 'minutes' | 'seconds' = 'minutes'): string {
  const at = new Date(iso)
  if (Number.isNaN(at.getTime())) return ''
  return new Date(at.getTime() - at.getTimezoneOffset() * 60_000)
    .toISOString()
    .slice(0, unit === 'minutes' ? 16 : 19)
}

export function groupHref(name: string): string {
  return `/groups/${encodeURIComponent(name)}`
}

export function nodeHref(name: string): string {
  return `/nodes/${encodeURIComponent(name)}`
}
