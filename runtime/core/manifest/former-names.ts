// A change request stores its manifests as text, and earlier releases accepted other names in them.

type Tree = Readonly<Record<string, unknown>>

const POLICY_NAMES: Readonly<Record<string, string>> = {
  'heard-news': 'made-progress',
  listen: 'mark-progress',
}
/** The fields of a machine that name guards and actions. */
const NAMING_FIELDS: ReadonlySet<string> = new Set([
  'guard',
  'and',
  'or',
  'not',
  'actions',
  'entry',
  'exit',
  'type',
])

export function withCurrentNames<Value>(document: Value): Value {
  if (!isTree(document) || !isTree(document['spec'])) return document
  const { kind, spec } = document
  if (kind === 'Policy') return { ...document, spec: renamed(spec, false) }
  if (kind !== 'Offer' || !('lookEvery' in spec)) return document
  const { lookEvery, ...others } = spec
  return { ...document, spec: { driftCheckInterval: lookEvery, ...others } }
}

function renamed(value: unknown, isName: boolean): unknown {
  if (typeof value === 'string')
    return isName && Object.hasOwn(POLICY_NAMES, value) ? POLICY_NAMES[value] : value
  if (Array.isArray(value)) return value.map(item => renamed(item, isName))
  if (!isTree(value)) return value
  return Object.fromEntries(
    Object.entries(value).map(([key, one]) => [key, renamed(one, NAMING_FIELDS.has(key))]),
  )
}

function isTree(value: unknown): value is Tree {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
