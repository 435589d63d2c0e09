// `konor run --interpolate`: replaces the references between a group's variables.
import { type CborValue, isCborMap } from '../../actors/domain/canonical/cbor-value.ts'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { type Entries, ENVIRONMENT_MAX_BYTES, keysByName, variableText } from './entries-as-environment.ts'

/** `$${`, `${NAME}`, `${NAME:-default}`, or any other `${`. */
const REFERENCE = /\$\$\{|\$\{(?:([A-Za-z_]\w*)(?::-((?:[^$}]|\$(?!\{))*))?\})?/g
const DEPTH_MAX = 32

/** The inherited variables that a reference may name. */
export type AllowedVariables = Readonly<Record<string, string | undefined>>

/** Reads the argument of `--interpolate`. Throws `KONOR_RUN_USAGE`. */
export function allowedVariables(names: string | true, environment: AllowedVariables): AllowedVariables {
  if (names === true) return {}
  if (!/^[A-Za-z_]\w*(?:,[A-Za-z_]\w*)*$/.test(names))
    throw new KonorError(
      'KONOR_RUN_USAGE',
      '--interpolate accepts only variable names with commas, as in --interpolate=HOSTNAME,PORT. Put -- before the command',
    )
  return Object.fromEntries(names.split(',').map(name => [name, environment[name]]))
}

/** Replaces the references in every text of the entries. Throws `KONOR_RUN_INTERPOLATION`. */
export function interpolate(
  entries: Entries,
  inherited: AllowedVariables,
  isSecret: (key: string) => boolean = () => false,
): Entries {
  const keyOf = keysByName(entries)
  const done = new Map<string, CborValue>()
  /** The keys that are being expanded, outermost first. */
  const open: string[] = []

  function valueOf(key: string): CborValue {
    const known = done.get(key)
    if (known !== undefined) return known
    if (open.includes(key))
      throw failure(key, `is part of a cycle: ${[...open.slice(open.indexOf(key)), key].join(' → ')}`)
    if (open.length > DEPTH_MAX) throw failure(key, `ends a chain of more than ${DEPTH_MAX} references`)
    open.push(key)
    const value = mapTexts(entries[key] ?? null, text => expand(key, text))
    open.pop()
    done.set(key, value)
    return value
  }

  /** A variable may extend the inherited one of its own name, as in `PATH=/opt/bin:${PATH}`. */
  function lookUp(user: string, name: string): string | undefined {
    const key = keyOf.get(name)
    const isAllowed = Object.hasOwn(inherited, name)
    if (key === undefined || (key === user && isAllowed)) return isAllowed ? inherited[name] : undefined
    return variableText(valueOf(key))
  }

  let addedLength = 0
  function expand(key: string, text: string): string {
    return text.replaceAll(REFERENCE, (found: string, name?: string, fallback?: string) => {
      if (found === '$${') return '${'
      if (name === undefined) throw failure(key, 'has a ${ that is neither ${NAME} nor ${NAME:-default}')
      const value = lookUp(key, name)
      const result = value === '' ? (fallback ?? '') : (value ?? fallback)
      // The name may be a part of a password.
      const missing = isSecret(key) ? 'a variable that is not set' : `${name}, which is not set`
      if (result === undefined) throw failure(key, `refers to ${missing}`)
      addedLength += result.length
      if (addedLength > ENVIRONMENT_MAX_BYTES) throw failure(key, 'expands beyond the limit of 1 MiB')
      return result
    })
  }

  return Object.fromEntries(Object.keys(entries).map(key => [key, valueOf(key)]))
}

/** A list or a map becomes JSON only afterwards, so a quote in a replacement cannot break it. */
function mapTexts(value: CborValue, change: (text: string) => string): CborValue {
  if (typeof value === 'string') return change(value)
  if (Array.isArray(value)) return value.map((item: CborValue) => mapTexts(item, change))
  if (!isCborMap(value)) return value
  return Object.fromEntries(Object.entries(value).map(([key, member]) => [key, mapTexts(member, change)]))
}

function failure(key: string, problem: string): KonorError {
  return new KonorError('KONOR_RUN_INTERPOLATION', `cannot interpolate: ${key} ${problem}`, {
    details: { key },
  })
}
