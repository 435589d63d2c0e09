import type { EngineOptions } from '../../../actors/vocabulary/engine-plan.ts'
import type { Workplace } from '../engine.ts'
import { documentsIn, idOf, type KubeObject } from './objects.ts'

/** The `fullname` helper of `helm create` cuts a name to this length. */
const FULLNAME_LENGTH_MAX = 63

/** The names that a `fullname` helper may append to the release name: those of the chart and its subcharts. */
export function chartNamesIn(
  files: readonly (readonly [string, Buffer])[],
  values: Workplace['values'],
): readonly string[] {
  const documents = files
    .filter(([name]) => /^(charts\/[^/]+\/)*(Chart|values)\.yaml$/.test(name))
    .map(([file, text]) => ({ file, content: Object(documentsIn(text.toString(), file)[0]) }))
  const names: unknown[] = [...documents, { file: 'values.yaml', content: values }].flatMap(
    ({ file, content }) =>
      file.endsWith('Chart.yaml')
        ? [content, ...(content.dependencies ?? [])].map(chart => chart.alias ?? chart.name)
        : [content, ...Object.values(content)].map(section => Object(section).nameOverride),
  )
  return names.filter((name): name is string => typeof name === 'string' && name !== '')
}

/**
 * `outputs` and `ready` with the release name in place of `{name}`. The usual `fullname` helper gives `RELEASE-CHART`,
 * but only `RELEASE` if that contains the chart's name. `{name}-CHART` follows the helper where the chart does.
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
      // An operator may derive the object from one of the chart, so the object itself need not be rendered.
      if (isRendered(shortened) || !usesLongName) return shortened
    }
    return literal
  }
  return {
    outputs: Object.fromEntries(Object.entries(outputs).map(([name, pattern]) => [name, resolve(pattern)])),
    ready: ready.map(resolve),
  }
}

/** How a new rendering of a chart relates to the planned one. */
export interface Renaming {
  /** The rendered objects that stand for planned ones of another name, by the `idOf` of those. */
  readonly names: ReadonlyMap<string, KubeObject>
  /** The objects that only one of the two has. */
  readonly unmatched: readonly KubeObject[]
}

/**
 * A name with the time or a random value differs in each rendering. So an object that the plan adds may appear under
 * another name, as long as its kind and its namespace are the same.
 */
export function renamed(
  planned: readonly KubeObject[],
  added: readonly KubeObject[],
  rendered: readonly KubeObject[],
): Renaming {
  const placeOf = (one: KubeObject): string => idOf({ ...one, metadata: { ...one.metadata, name: '' } })
  const [plannedIds, addedIds, renderedIds] = [
    new Set(planned.map(idOf)),
    new Set(added.map(idOf)),
    new Set(rendered.map(idOf)),
  ]
  const extra = rendered.filter(one => !plannedIds.has(idOf(one)))
  const names = new Map<string, KubeObject>()
  const missing: KubeObject[] = []
  for (const object of planned.filter(one => !renderedIds.has(idOf(one)))) {
    const at = addedIds.has(idOf(object)) ? extra.findIndex(one => placeOf(one) === placeOf(object)) : -1
    const [match] = at < 0 ? [] : extra.splice(at, 1)
    if (match === undefined) missing.push(object)
    else names.set(idOf(object), match)
  }
  return { names, unmatched: [...missing, ...extra] }
}
