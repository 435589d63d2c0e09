import { isSealed } from '../../lib/sealing/sealed-value.ts'
/** Times, counts and names as people read them. */

const UNITS = [
  ['d', 86_400],
  ['h', 3_600],
  ['m', 60],
  ['s', 1],
] as const

/** `3m`, `2h`; the largest unit that fits. */
export function span(ms: number): string {
  const seconds = Math.round(Math.abs(ms) / 1_000)
  for (const [unit, size] of UNITS) if (seconds >= size) return `${Math.floor(seconds / size)}${unit}`
  return '0s'
}

// Made once: to make them takes longer than to draw the row that a time stands in.
const TIME = new Intl.DateTimeFormat(undefined, {
  hour: '2-digit',
  minute: '2-digit',
  second: '2-digit',
  hourCycle: 'h23',
})
const DAY = new Intl.DateTimeFormat()

/** `12:41:07`, with the day where it is another one than today. */
export function clockTime(iso: string, now = new Date()): string {
  const at = new Date(iso)
  const time = TIME.format(at)
  return at.toDateString() === now.toDateString() ? time : `${DAY.format(at)} ${time}`
}

const FULL = new Intl.DateTimeFormat(undefined, { dateStyle: 'medium', timeStyle: 'long', hourCycle: 'h23' })

/** Date, time and zone. */
export function fullText(iso: string): string {
  return FULL.format(new Date(iso))
}

export function plural(count: number, one: string, many = `${one}s`): string {
  return `${count.toLocaleString()} ${count === 1 ? one : many}`
}

export function capital(text: string): string {
  return text.slice(0, 1).toUpperCase() + text.slice(1)
}

const NAMES = new Intl.Collator('en', { numeric: true })

/** The order in which people look for names: `a`, `B`, `n2`, `n10`. */
export function byName(one: string, other: string): number {
  return NAMES.compare(one, other)
}

/** Names in a row; of very many, the first. */
export function namesText(names: readonly string[], countMax = 5): string {
  const more = names.length - countMax
  return more <= 1 ? names.join(', ') : `${names.slice(0, countMax).join(', ')} and ${more} more`
}

/** A value as one line; long ones are cut. */
export function valueText(value: unknown, lengthMax = 200): string {
  if (isSealed(value)) return 'sealed'
  const text = typeof value === 'string' ? value : (JSON.stringify(value) ?? '')
  return text.length > lengthMax ? `${text.slice(0, lengthMax)}…` : text
}

/** The record of an index, or of an event's id: `1-4200.3` is 4200. */
export function seqOf(index: string): number {
  return Number(/^\d+-(\d+)/.exec(index)?.[1] ?? 0)
}

export function addressHref(address: string): string {
  return `/actors/${address.split('/').map(encodeURIComponent).join('/')}`
}

export function pathHref(path: string): string {
  return `/config${path}`
}

/** Who changed a key, when and why. */
export function keyHref(path: string, key: string): string {
  return `${pathHref(path)}?key=${encodeURIComponent(key)}`
}

/** The first characters of a commit, as people know it. */
export function commitText(commit: string | null): string {
  return commit === null ? 'none' : commit.slice(0, 12)
}

/** The page of an offer; central has the offer itself at the same path. */
export function offerHref(name: string): string {
  return `/catalog/${encodeURIComponent(name)}`
}

/** The page of a deployment; central has the deployment itself at the same path. */
export function deploymentHref(path: string): string {
  return `/deployments/${path.replace(/^\//, '').split('/').map(encodeURIComponent).join('/')}`
}

/** A time as a field for dates and times takes it, in the reader's zone; empty for what is no time. */
export function localText(iso: string, unit: 'minutes' | 'seconds' = 'minutes'): string {
  const at = new Date(iso)
  if (Number.isNaN(at.getTime())) return ''
  return new Date(at.getTime() - at.getTimezoneOffset() * 60_000)
    .toISOString()
    .slice(0, unit === 'minutes' ? 16 : 19)
}
