import { type ParsedNode, type Scalar, isAlias, isMap, isScalar, isSeq } from 'yaml'
import { type Step, pointerOf } from './json-pointer.ts'
import { ALIAS_WEIGHT_MAX } from './manifest-bounds.ts'
import type { Problem } from './problems.ts'

/** A parsed JSON value. Every number is finite and exact. */
export type ReadValue = null | boolean | number | string | ReadValue[] | { [key: string]: ReadValue }

/** Receives a problem or warning with its source offset. */
export type OnFinding = (offset: number, finding: Problem) => void

/** Callbacks for rejected values, and for accepted values that other YAML parsers read differently. */
export interface Findings {
  readonly onProblem: OnFinding
  readonly onWarning: OnFinding
}

/**
 * Converts a YAML syntax tree to plain JSON. Reports each value that JSON cannot represent or that YAML reads
 * surprisingly, and then returns undefined. These are non-string, duplicate and merge keys, -0, NaN, infinities,
 * integers beyond 2^53 - 1 or with a leading 0, lone surrogates, and dangling, cyclic or oversized aliases.
 * `isForeign` accepts some of them.
 */
export function toJson(root: ParsedNode | null, findings: Findings, mode: ReadMode): ReadValue | undefined {
  const reader = new TreeReader(findings, mode)
  const value = reader.read(root)
  return reader.refused ? undefined : value
}

interface Anchored {
  readonly value: ReadValue
  readonly weight: number
}

class TreeReader {
  readonly #findings: Findings
  readonly #mode: ReadMode
  readonly #steps: Step[] = []
  /** An entry is undefined while its value is being read, which detects a cyclic alias. */
  readonly #anchors = new Map<string, Anchored | undefined>()
  /** Nodes and characters read so far, including alias expansions. */
  #weight = 0
  #aliasWeight = 0
  refused = false

  constructor(findings: Findings, mode: ReadMode) {
    this.#findings = findings
    this.#mode = mode
  }

  read(node: ParsedNode | null | undefined): ReadValue {
    if (node === null || node === undefined) return null
    if (isAlias(node)) return this.#alias(node.source, node.range?.[0] ?? 0)
    const before = this.#weight++
    if (node.anchor !== undefined) this.#anchors.set(node.anchor, undefined)
    const value = this.#content(node)
    if (node.anchor !== undefined) this.#anchors.set(node.anchor, { value, weight: this.#weight - before })
    return value
  }

  #content(node: ParsedNode): ReadValue {
    if (isMap(node)) return this.#map(node.items as readonly { key: unknown; value: unknown }[])
    if (isSeq(node)) return this.#sequence(node.items as readonly ParsedNode[])
    if (isScalar(node)) return this.#scalar(node)
    return this.#refuse(0, 'expected a JSON value')
  }

  #sequence(items: readonly ParsedNode[]): ReadValue {
    const values: ReadValue[] = []
    for (const [index, item] of items.entries()) {
      this.#steps.push(index)
      values.push(this.read(item))
      this.#steps.pop()
    }
    return values
  }

  #map(items: readonly { key: unknown; value: unknown }[]): ReadValue {
    const map: { [key: string]: ReadValue } = {}
    const merged: ReadValue[] = []
    for (const { key: keyNode, value: valueNode } of items) {
      if (this.#mode.isForeign && isMergeKey(keyNode)) {
        merged.push(this.read(valueNode as ParsedNode | null))
        continue
      }
      const key = this.#key(keyNode)
      if (key === undefined) continue
      this.#steps.push(key)
      if (Object.hasOwn(map, key)) this.#refuse(offsetOf(keyNode), 'duplicate key')
      const value = this.read(valueNode as ParsedNode | null)
      // Assigning to this key would set the prototype and lose the entry.
      if (key === '__proto__')
        Object.defineProperty(map, key, { value, enumerable: true, configurable: true, writable: true })
      else map[key] = value
      this.#steps.pop()
    }
    return merged.length === 0 ? map : this.#merge(merged.flat(), map, offsetOf(items[0]?.key))
  }

  /** The map's own keys win, then those of earlier merged maps. */
  #merge(others: readonly ReadValue[], own: { [key: string]: ReadValue }, offset: number): ReadValue {
    if (others.every(other => typeof other === 'object' && other !== null && !Array.isArray(other)))
      return Object.fromEntries([...others.toReversed(), own].flatMap(map => Object.entries(map ?? {})))
    return this.#refuse(offset, 'expected a map or a list of maps after <<')
  }

  #key(node: unknown): string | undefined {
    const offset = offsetOf(node)
    const takesNumbers = this.#mode.isForeign || this.#isInDelays()
    const key = takesNumbers && isScalar(node) ? textOfKey(node) : isScalar(node) ? node.value : null
    if (typeof key !== 'string') {
      const shown =
        isScalar(node) && node.source !== undefined ? ` ${node.source.slice(0, 64)}: put it in quotes` : ''
      this.#refuse(offset, `expected a string key, found${shown === '' ? ' another type' : shown}`)
      return undefined
    }
    if (isMergeKey(node)) {
      this.#refuse(offset, 'merge keys (`<<`) are not part of YAML 1.2: list the keys explicitly')
      return undefined
    }
    if (!key.isWellFormed()) {
      this.#refuse(offset, 'expected valid Unicode, found a lone surrogate in a key')
      return undefined
    }
    this.#weight += key.length
    return key
  }

  /** As in XState, the keys of `after` in a policy's statechart may be numbers of milliseconds. */
  #isInDelays(): boolean {
    const [first, second] = this.#steps
    const isMachine = first === 'spec' ? second === 'machine' : first === 'states' || first === 'after'
    return isMachine && this.#steps.at(-1) === 'after'
  }

  #scalar(node: Scalar): ReadValue {
    const found = scalarValue(node.value, node.source ?? '', node.type === 'PLAIN', this.#mode)
    const offset = offsetOf(node)
    if ('refused' in found) return this.#refuse(offset, found.refused)
    const { value, aside } = found
    if (typeof value === 'string') this.#weight += value.length
    if (aside !== undefined)
      this.#findings.onWarning(offset, { pointer: pointerOf(this.#steps), message: aside })
    return value
  }

  #alias(name: string, offset: number): ReadValue {
    const anchored = this.#anchors.get(name)
    if (anchored === undefined) {
      const found = this.#anchors.has(name)
        ? "the alias is inside the anchor's own value"
        : 'no such anchor is defined before it. Put a text that starts with * in quotes'
      // The name may be an unquoted password.
      return this.#refuse(offset, `cannot resolve an alias: ${found}`)
    }
    this.#aliasWeight += anchored.weight
    // The value is shared, not copied. Only its later encoding grows, and the limit bounds that.
    this.#weight += anchored.weight
    if (this.#aliasWeight <= ALIAS_WEIGHT_MAX) return anchored.value
    return this.#refuse(offset, `aliases expand to more than ${ALIAS_WEIGHT_MAX} characters`)
  }

  #refuse(offset: number, message: string): null {
    this.refused = true
    this.#findings.onProblem(offset, { pointer: pointerOf(this.#steps), message })
    return null
  }
}

function isMergeKey(node: unknown): boolean {
  return isScalar(node) && node.type === 'PLAIN' && node.source === '<<'
}

/** Converts a number or boolean key to its source text, because JSON keys are strings. */
function textOfKey({ value, source }: Scalar): unknown {
  return typeof value === 'string' ? value : source
}

function offsetOf(node: unknown): number {
  return isScalar(node) || isMap(node) || isSeq(node) || isAlias(node) ? (node.range?.[0] ?? 0) : 0
}

/** How strictly to read a file. */
export interface ReadMode {
  /**
   * The file belongs to another program. Unrepresentable numbers become strings, keys may be numbers, and `<<` merges.
   */
  readonly isForeign: boolean
  /** The file declares its YAML version, so no parser can misread it. */
  readonly isVersioned: boolean
}

/** The result for one scalar. `aside` is a warning about how other parsers read it. */
type ScalarValue =
  | { readonly value: null | boolean | number | string; readonly aside?: string }
  | { readonly refused: string }

/** Plain scalars that YAML 1.1 and 1.2 read differently. A number with a leading 0 is a number in both. */
const OLD_OCTAL = /^[-+]?0[0-9]+$/
const AMBIGUOUS_SCALARS: readonly (readonly [written: RegExp, aside: string])[] = [
  [
    /^(yes|Yes|YES|no|No|NO|on|On|ON|off|Off|OFF)$/,
    'a string here, but a boolean in YAML 1.1: write true or false, or put it in quotes',
  ],
  [
    /^[-+]?[1-9][0-9_]*(:[0-5]?[0-9])+(\.[0-9_]*)?$/,
    'a string here, but a base-60 number in YAML 1.1: put it in quotes',
  ],
  [
    /^[-+]?(0b[01_]+|0x[0-9a-fA-F]*_[0-9a-fA-F_]*|[0-9]+_[0-9_]*(\.[0-9_]*)?)$/,
    'a string here, but a number in YAML 1.1: write it as a plain decimal number, or put it in quotes',
  ],
  [
    /^(0o[0-7]+|[-+]?[0-9]+[eE][-+]?[0-9]+)$/,
    'a number here, but a string in YAML 1.1: write it as a plain decimal number, or put it in quotes',
  ],
]

const NO_OLD_OCTAL =
  'a number with a leading 0 is octal in YAML 1.1 and decimal in YAML 1.2: remove the 0, or put the value in quotes'
const NO_NEGATIVE_ZERO = '-0 is not supported: write 0'
const NO_BIG_INTEGER = 'expected an integer within plus or minus 2^53 - 1: put a larger one in quotes'
const NO_NUMBER = 'a string, because JSON cannot represent this number'

/** Converts a scalar to JSON. `source` is its text. Only a plain (unquoted) scalar can be ambiguous. */
function scalarValue(value: unknown, source: string, isPlain: boolean, mode: ReadMode): ScalarValue {
  const isAmbiguous = isPlain && !mode.isVersioned
  switch (typeof value) {
    case 'string':
      if (!value.isWellFormed()) return { refused: 'expected valid Unicode, found a lone surrogate' }
      return isAmbiguous ? withWarning(value, source) : { value }
    case 'bigint':
    case 'number':
      if (isAmbiguous && typeof value === 'bigint' && OLD_OCTAL.test(source)) return { refused: NO_OLD_OCTAL }
      return numberIn(Number(value), source, isAmbiguous, mode.isForeign)
    case 'boolean':
      return { value }
    default:
      if (value === null) return { value }
      return value instanceof Date ? { value: source } : { refused: 'expected a JSON value' }
  }
}

function numberIn(number: number, source: string, isAmbiguous: boolean, isForeign: boolean): ScalarValue {
  if (number === 0 && source.startsWith('-')) return isForeign ? { value: 0 } : { refused: NO_NEGATIVE_ZERO }
  const isExact = Number.isFinite(number) && (Number.isSafeInteger(number) || !Number.isInteger(number))
  if (isExact) return isAmbiguous ? withWarning(number, source) : { value: number }
  if (isForeign) return { value: source, aside: NO_NUMBER }
  if (Number.isFinite(number)) return { refused: NO_BIG_INTEGER }
  return { refused: `expected a finite number, found ${source.slice(0, 32)}` }
}

function withWarning(value: string | number, source: string): ScalarValue {
  const aside = AMBIGUOUS_SCALARS.find(([written]) => written.test(source))?.[1]
  return aside === undefined ? { value } : { value, aside }
}
