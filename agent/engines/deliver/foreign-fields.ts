import type { KubeObject } from '../kubernetes/objects.ts'

const SKIP_ANNOTATION = 'argocd.argoproj.io/skip-reconcile'
/** These fields affect neither what Argo CD applies nor what it reports. */
const HARMLESS: ReadonlySet<string> = new Set([
  'spec.info',
  'spec.revisionHistoryLimit',
  'spec.syncPolicy.retry',
])

export type FieldPath = readonly string[]

/**
 * Returns the fields that others have added to the Application. A server-side apply neither reports nor removes them.
 * `applied` is the result of a dry run of `wanted`.
 */
export function foreignFieldsOf(
  applied: KubeObject | undefined,
  wanted: KubeObject | undefined,
): readonly FieldPath[] {
  const isSkipped = /^(1|t|true)$/i.test(applied?.metadata.annotations?.[SKIP_ANNOTATION] ?? '')
  return [
    ...addedFieldPaths(applied?.spec, wanted?.spec, ['spec']),
    ...(isSkipped ? [['metadata', 'annotations', SKIP_ANNOTATION]] : []),
  ]
}

/** A merge patch that removes the fields. */
export function patchWithout(fields: readonly FieldPath[]): Readonly<Record<string, unknown>> {
  const entries = fields.map(([name = '', ...rest]) => {
    const below = fields.filter(([first]) => first === name).map(path => path.slice(1))
    return [name, rest.length === 0 ? null : patchWithout(below)] as const
  })
  return Object.fromEntries(entries)
}

function addedFieldPaths(found: unknown, wanted: unknown, at: FieldPath): readonly FieldPath[] {
  if (wanted === undefined) {
    // An empty `automated` enables automated sync. Argo CD itself writes other empty fields.
    const hasEffect = at.at(-1) === 'automated' ? Object(found).enabled !== false : !isEmpty(found)
    return hasEffect && found !== null && !HARMLESS.has(at.join('.')) ? [at] : []
  }
  if (typeof found !== 'object' || found === null || Array.isArray(found)) return []
  return Object.entries(found).flatMap(([name, inner]) =>
    addedFieldPaths(inner, Object(wanted)[name], [...at, name]),
  )
}

function isEmpty(value: unknown): boolean {
  return typeof value === 'object' && value !== null ? Object.values(value).every(isEmpty) : !value
}
