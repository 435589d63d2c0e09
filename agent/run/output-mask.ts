import { type CborValue, isCborMap } from '../../actors/domain/canonical/cbor-value.ts'
import { HIDDEN, printableFormsOf } from '../../runtime/lib/masking/without-secrets.ts'
import { maskSecrets, RecentSecrets } from '../sdk/secret-mask.ts'
import type { Entries } from './entries-as-environment.ts'
import { secretParts } from './secret-parts.ts'

/** Any run of this many characters of a secret is masked. */
const PART_LENGTH = 6
/** A parser may split a secret at punctuation, and quote one word of it. */
const WORD = /[\p{L}\p{N}]{3,}/gu
/** No quoting filter changes a placeholder. Its mixed case shows a filter such as `upcase`. */
const PLACEHOLDER = /KonorSecret(\d+)x/
/** The placeholder of a number is this base plus its index. */
const NUMBER_BASE = 739_041_000_000
const NUMBER_PLACEHOLDER = /739041(\d{6})/g
/** A shorter number would match too many plain entries. */
const NUMBER_LENGTH_MIN = 4
const NUMBER = /\d+(?:\.\d+)?/g
const WITHHELD = "(its output may contain a secret, and is only in the node's log)"

/**
 * Decides how much of a program's or hook's output may leave the node. All services of a process share one, because
 * one service's check can quote the file of another.
 */
export class OutputMask {
  readonly #secrets = new RecentSecrets()
  /** The keys of sealed maps. */
  readonly #keys = new RecentSecrets()
  /** The short numbers in sealed maps, without their signs. There are at most about a thousand. */
  readonly #shortNumbers = new Set<string>()
  /** The key lists by which `inspect` recognizes those maps. */
  readonly #shapes = new RecentSecrets()
  /** Never reset, because a program can print what it read from an earlier revision. */
  #isWithholding = false
  /** The files that an earlier run may have written secrets to, and whether those are known by now. */
  readonly #earlierFiles = new Map<string, boolean>()

  /** Withholds output until `markRendered` is called for this file. */
  addEarlierFile(path: string): void {
    if (!this.#earlierFiles.has(path)) this.#earlierFiles.set(path, false)
  }

  markRendered(path: string): void {
    this.#earlierFiles.set(path, true)
  }

  /** Adds a resolved secret, or a sealed value. A part that the mask cannot recognize withholds all later output. */
  add(value: CborValue): void {
    if (value === null || value === '') return
    if (isMaskable(value)) this.#secrets.add(String(value))
    else if (Array.isArray(value)) for (const member of value as CborValue[]) this.add(member)
    else if (isCborMap(value)) {
      if (Object.keys(value).length > 0) this.#shapes.add(shapeOf(value))
      for (const [key, member] of Object.entries(value)) {
        if (key !== '') this.#keys.add(key)
        this.#addMember(member)
      }
    } else this.#isWithholding = true
  }

  /** A sealed section of a file also has ordinary settings. Its booleans and short numbers withhold nothing. */
  #addMember(value: CborValue): void {
    if (Array.isArray(value)) for (const member of value as CborValue[]) this.#addMember(member)
    else if (typeof value === 'number' && !isMaskable(value))
      this.#shortNumbers.add(String(value).replace('-', ''))
    else if (typeof value !== 'boolean') this.add(value)
  }

  /** Takes `EVENT` or `EVENT: OUTPUT`. */
  reportable(description: string): string {
    const at = description.indexOf(': ')
    if (at < 0) return description
    const event = description.slice(0, at)
    const hasUnknown =
      [this.#secrets, this.#keys, this.#shapes].some(one => one.hasEvicted) ||
      [...this.#earlierFiles.values()].includes(false)
    if (this.#isWithholding || hasUnknown) return `${event} ${WITHHELD}`
    const secrets = [...this.#secrets.values, ...this.#keys.values]
    if (secrets.length === 0) return description
    const printed = description.slice(at + 2)
    // The mask replaces longer texts first, so a short secret cannot split a part of another one.
    const parts = partsIn(printed, secrets).map(([start, end]) => printed.slice(start, end).toWellFormed())
    const output = withoutParts(maskSecrets(printed, [...secrets, ...parts]), secrets)
    return `${event}: ${output.replaceAll(NUMBER, found => (this.#shortNumbers.has(found) ? HIDDEN : found))}`
  }

  /**
   * Withholds all later output if a file depends on a secret in a way that the mask cannot recognize. To find out, it
   * renders the file again with placeholders. The two texts may differ only by known forms of the secrets.
   */
  async inspect(
    text: string | Buffer,
    values: Entries,
    render: (values: Entries) => Promise<string | Buffer>,
  ): Promise<void> {
    if (this.#isWithholding || this.#secrets.values.size + this.#keys.values.size === 0) return
    const found: string[] = []
    const replace = (value: CborValue): CborValue => {
      if (Array.isArray(value)) return value.map(replace)
      if (isCborMap(value)) {
        const members = Object.entries(value).map(([key, member]) => [key, replace(member)] as const)
        const isSealed = value !== values && this.#shapes.values.has(shapeOf(value))
        return isSealed ? withUnlistedKeys(members) : Object.fromEntries(members)
      }
      if (!isMaskable(value) || !this.#secrets.values.has(String(value))) return value
      const index = found.push(String(value)) - 1
      return typeof value === 'number' ? NUMBER_BASE + index : `KonorSecret${index}x`
    }
    const placeholders = replace(values) as Entries
    if (found.length + this.#keys.values.size === 0) return
    // A filter that fails on a placeholder, such as a decoder, would have transformed the secret.
    const pattern = await render(placeholders).catch(() => undefined)
    if (pattern === undefined || !matches(String(text), String(pattern), found)) this.#isWithholding = true
  }
}

/** Returns the start and end of each run of text that also occurs in a secret. */
function partsIn(output: string, secrets: readonly string[]): (readonly [number, number])[] {
  const text = foldCase(output)
  const runs = new Map<string, boolean>()
  for (let at = 0; at + PART_LENGTH <= text.length; at++) runs.set(text.slice(at, at + PART_LENGTH), false)
  const words = new Map((text.match(WORD) ?? []).map(word => [word, false]))
  for (const secret of secrets.flatMap(secretParts).map(foldCase)) {
    for (const [word] of secret.matchAll(WORD)) if (words.has(word)) words.set(word, true)
    for (let at = 0; at + PART_LENGTH <= secret.length; at++) {
      const run = secret.slice(at, at + PART_LENGTH)
      if (runs.has(run) && run.trim() !== '') runs.set(run, true)
    }
  }
  const isHidden = new Uint8Array(text.length)
  for (let at = 0; at < text.length; at++)
    if (runs.get(text.slice(at, at + PART_LENGTH))) isHidden.fill(1, at, at + PART_LENGTH)
  for (const { 0: word, index } of text.matchAll(WORD))
    if (words.get(word)) isHidden.fill(1, index, index + word.length)
  return [...isHidden.join('').matchAll(/1+/g)].map(({ 0: run, index }) => [index, index + run.length])
}

function withoutParts(output: string, secrets: readonly string[]): string {
  return partsIn(output, secrets)
    .reduceRight((text, [start, end]) => `${text.slice(0, start)}${HIDDEN}${text.slice(end)}`, output)
    .toWellFormed()
}

function shapeOf(map: object): string {
  return JSON.stringify(Object.keys(map).toSorted())
}

/** A template can still name each key. One that lists the keys gets none, and so renders another text. */
function withUnlistedKeys(members: readonly (readonly [string, CborValue])[]): Entries {
  return Object.defineProperties({}, Object.fromEntries(members.map(([key, value]) => [key, { value }])))
}

function isMaskable(value: CborValue): value is string | number {
  return typeof value === 'number'
    ? String(value).length >= NUMBER_LENGTH_MIN
    : typeof value === 'string' && value !== ''
}

/** Changes only ASCII letters, so that positions stay the same. */
function foldCase(text: string): string {
  return text.replaceAll(/[A-Z]+/g, letters => letters.toLowerCase())
}

/** Whether `text` is `pattern` with a masked form of the secret in place of each placeholder. */
function matches(text: string, pattern: string, secrets: readonly string[]): boolean {
  const [start = '', ...rest] = pattern.replaceAll(NUMBER_PLACEHOLDER, 'KonorSecret$1x').split(PLACEHOLDER)
  if (!text.startsWith(start)) return false
  const forms = secrets.map(secret =>
    printableFormsOf(secret).toSorted((one, other) => other.length - one.length),
  )
  let at = start.length
  for (let next = 0; next < rest.length; next += 2) {
    const literal = rest[next + 1] ?? ''
    const form = forms[Number(rest[next])]?.find(one => text.startsWith(one + literal, at))
    if (form === undefined) return false
    at += form.length + literal.length
  }
  return at === text.length
}
