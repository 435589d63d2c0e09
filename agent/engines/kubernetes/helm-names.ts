import type { EngineOptions } from '../../../actors/domain/engine-plan.ts'
import type { EngineContext } from '../engine.ts'
import { parseDocuments, idOf, type KubeObject } from './objects.ts'

/** The `fullname` helper of `helm create` cuts a name to this length. */
const FULLNAME_LENGTH_MAX = 63

/** The names that a `fullname` helper may append to the release name: those of the chart and its subcharts. */
export function chartNamesIn(
  files: readonly (readonly [string, Buffer])[],
  values: EngineContext['values'],
): readonly string[] {
  const documents = files
    .filter(([name]) => /^(charts\/[^/]+\/)*(Chart|values)\.yaml$/.test(name))
    .map(([file, text]) => ({ file, content: Object(parseDocuments(text.toString(), file)[0]) }))
  const names: unknown[] = [...documents, { file: 'values.yaml', content: values }].flatMap(
    ({ file, content }) =>
      file.endsWith('Chart.yaml')
        ? [content, ...(content.dependencies ?? [])].map(chart => chart.alias ?? chart.name)
        : [content, ...Object.values(content)].map(section => Object(section).nameOverride),
  )
  return names.filter((name): name is string => typeof name === 'string' && name !== '')
}

/**
 * Substitutes the release name for `{name}` in `outputs` and `ready`. The usual `fullname` helper returns
 * `RELEASE-CHART`, or only `RELEASE` if that contains the chart's name. `{name}-CHART` follows the same rule if the
 * chart does.
 */
export function withReleaseName(
  { outputs = {}, ready = [] }: EngineOptions,
  release: string,
  charts: readonly string[],
  objects: readonly KubeObject[],
): Required<Pick<EngineOptions, 'outputs' | 'ready'>> {
  const isRendered = (reference: string): boolean =>
    objects.some(({ kind, metadata }) =>
      reference.replace(/\.[^/]*\//, '/').startsWith(`${kind}/${metadata.name}#`),
    )
  const resolve = (pattern: string): string => {
    const literal = pattern.replaceAll('{name}', release)
    if (isRendered(literal)) return literal
    for (const chart of charts.filter(one =>
      ['-', '#'].some(end => pattern.includes(`{name}-${one}${end}`)),
    )) {
      const long = `${release}-${chart}`
      const fullname = release.includes(chart)
        ? release
        : long.slice(0, FULLNAME_LENGTH_MAX).replace(/-$/, '')
      const shortened = pattern.replace(`{name}-${chart}`, fullname).replaceAll('{name}', release)
      const usesLongName = objects.some(({ metadata }) => metadata.name.startsWith(long))
      // A Kubernetes operator may derive the object from one in the chart, so it need not be rendered.
      if (isRendered(shortened) || !usesLongName) return shortened
    }
    return literal
  }
  return {
    outputs: Object.fromEntries(Object.entries(outputs).map(([name, pattern]) => [name, resolve(pattern)])),
    ready: ready.map(resolve),
  }
}

/** How a new rendering of a chart differs from the planned one. */
export interface Renaming {
  /** Rendered objects whose name differs from the plan, keyed by the `idOf` of the planned object. */
  readonly names: ReadonlyMap<string, KubeObject>
  /** Objects that appear in only one of the two renderings. */
  readonly unmatched: readonly KubeObject[]
}

/**
 * Matches rendered objects to planned ones. A name that contains a timestamp or a random value differs in each
 * rendering, so an added object may match under another name if its kind and namespace are the same.
 */
export function matchRenamed(
  planned: readonly KubeObject[],
  added: readonly KubeObject[],
  rendered: readonly KubeObject[],
): Renaming {
  const idWithoutName = (one: KubeObject): string => idOf({ ...one, metadata: { ...one.metadata, name: '' } })
  const [plannedIds, addedIds, renderedIds] = [
    new Set(planned.map(idOf)),
    new Set(added.map(idOf)),
    new Set(rendered.map(idOf)),
  ]
  const extra = rendered.filter(one => !plannedIds.has(idOf(one)))
  const names = new Map<string, KubeObject>()
  const missing: KubeObject[] = []
  for (const object of planned.filter(one => !renderedIds.has(idOf(one)))) {
    const at = addedIds.has(idOf(object))
      ? extra.findIndex(one => idWithoutName(one) === idWithoutName(object))
      : -1
    const [match] = at < 0 ? [] : extra.splice(at, 1)
    if (match === undefined) missing.push(object)
    else names.set(idOf(object), match)
  }
  return { names, unmatched: [...missing, ...extra] }
}
