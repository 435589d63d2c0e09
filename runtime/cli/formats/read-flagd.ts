import { FLAG_BYTES_MAX, flagProblem } from '../../core/manifest/flags/check-flag.ts'
import { type Fields, FLAG_FIELDS, FLAG_KEY, isFields } from '../../core/manifest/flags/flag.ts'
import { pointerOf } from '../../core/manifest/json-pointer.ts'
import { BUNDLE_BYTES_MAX, VALUE_DEPTH_MAX } from '../../core/manifest/manifest-bounds.ts'
import type { FileFindings } from './file-findings.ts'
import { exportedDocuments, type ImportedSet } from './imported-set.ts'

/** Reads a flagd file. Each flag becomes a self-contained entry, with the file's evaluators and metadata in it. */
export function readFlagd(text: string, findings: FileFindings): readonly ImportedSet[] {
  const entries = new Map<string, unknown>()
  let sizeBytes = 0
  for (const document of exportedDocuments(text, findings)) {
    const file = isFields(document.value) ? document.value : {}
    const { flags } = file
    if (typeof flags !== 'object' || flags === null) {
      findings.refuse(document.lineOf(''), 'expected a flagd file: an object with "flags"')
      continue
    }
    for (const [step, written] of Object.entries(flags as Fields)) {
      const refuse = (why: string, pointer = ''): void => {
        const place = pointerOf(['flags', step]) + pointer
        findings.refuse(document.lineOf(place), `${place}: ${why}`)
      }
      // In a list of flags, each one names its key.
      const key = !Array.isArray(flags) ? step : isFields(written) ? written['key'] : undefined
      if (!isFields(written) || typeof key !== 'string') refuse('expected a flag with a key')
      else if (entries.has(key)) refuse('duplicate flag: import one flag set at a time')
      else {
        if (Object.keys(written).some(field => field !== 'key' && !FLAG_FIELDS.includes(field)))
          findings.warn(key, 'imported without the fields that flagd does not define')
        const entry = entryOf(written, file, refuse)
        entries.set(key, entry)
        sizeBytes += JSON.stringify(entry ?? null).length
      }
      if (sizeBytes <= BUNDLE_BYTES_MAX) continue
      refuse(`the flags exceed ${BUNDLE_BYTES_MAX / 2 ** 20} MiB with their evaluators`)
      return []
    }
  }
  return entries.size === 0 ? [] : [{ below: '', values: Object.fromEntries(entries) }]
}

type Refuse = (why: string, pointer?: string) => void

function entryOf(written: Fields, { $evaluators, metadata: shared }: Fields, refuse: Refuse): unknown {
  const { state, variants, defaultVariant = null, targeting = null, metadata: own = {} } = written
  const metadata = isFields(shared) && isFields(own) ? { ...shared, ...own } : own
  const inlined = inlineEvaluators(targeting, isFields($evaluators) ? $evaluators : {})
  if ('fault' in inlined) return refuse(inlined.fault, '/targeting')
  const entry = {
    [FLAG_KEY]: {
      state,
      variants,
      defaultVariant,
      ...(targeting !== null && { targeting: inlined.rule }),
      ...(JSON.stringify(metadata) !== '{}' && { metadata }),
    },
  }
  const problem = flagProblem(entry, [])
  if (problem !== undefined) refuse(problem.message, problem.pointer.slice(`/${FLAG_KEY}`.length))
  return entry
}

/** Replaces each `{ $ref: NAME }` by its evaluator. Evaluators may refer to each other, so expansion is bounded. */
function inlineEvaluators(targeting: unknown, evaluators: Fields): { rule: unknown } | { fault: string } {
  let fault: string | undefined
  let size = 0
  const inline = (value: unknown, depth: number): unknown => {
    size += typeof value === 'string' ? value.length + 1 : 1
    if (size > FLAG_BYTES_MAX) fault ??= `the flag exceeds ${FLAG_BYTES_MAX / 1024} KiB with its evaluators`
    if (depth > VALUE_DEPTH_MAX) fault ??= 'the rule is nested too deeply, or an evaluator refers to itself'
    if (fault !== undefined || typeof value !== 'object' || value === null) return value
    if (!isFields(value)) return (value as readonly unknown[]).map(item => inline(item, depth + 1))
    const name = value['$ref']
    if (typeof name !== 'string' || Object.keys(value).length > 1)
      return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, inline(item, depth + 1)]))
    if (Object.hasOwn(evaluators, name)) return inline(evaluators[name], depth + 1)
    fault = `$evaluators has no ${JSON.stringify(name.slice(0, 100))}`
    return value
  }
  const rule = inline(targeting, 0)
  return fault === undefined ? { rule } : { fault }
}
