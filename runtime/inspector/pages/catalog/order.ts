import { type DeploymentView, isAsOrdered, type OfferView } from '../../../core/contract/deployment-views.ts'
import type { Fault } from '../../data/api.ts'
import { isInexact, isPlainKey, isReadOtherwise, isShort, quoted } from '../config/change-commands.ts'
import { type Field, furtherOf, isMap, readField, referredIn, textOf } from './form-fields.ts'

/** What stands in the form of an order. */
export interface Draft {
  readonly path: string
  /** By the name of the field. */
  readonly texts: ReadonlyMap<string, string>
  /** A JSON object of values that have no field. */
  readonly further: string
  readonly groups: readonly string[]
  readonly prefix: string
  /** Of the offer; left out for a new order, which gets the newest. */
  readonly version?: number
}

export type Order = ReturnType<typeof orderOf>['order']

export const FURTHER = '/spec/with'

export function pointerTo(name: string): string {
  return `${FURTHER}/${name.replaceAll('~', '~0').replaceAll('/', '~1')}`
}

/** An empty form, or one that is filled in with what `before` has. */
export function draftOf(form: OfferView['form'], fields: readonly Field[], before?: DeploymentView): Draft {
  const chosen = new Map(Object.entries(before?.with ?? {}))
  const further = furtherOf(form, before?.with ?? {}) ?? {}
  return {
    path: before?.path ?? '',
    texts: new Map(fields.map(field => [field.name, textOf(field, chosen.get(field.name))])),
    further: Object.keys(further).length === 0 ? '' : JSON.stringify(further, null, 2),
    groups: before?.for ?? [],
    prefix: before?.prefix ?? '',
    ...(before && { version: before.version }),
  }
}

/** The document that a draft stands for, and what of it cannot be read. What has no field stays as in `before`. */
export function orderOf(uses: string, fields: readonly Field[], draft: Draft, before?: DeploymentView) {
  const { path, groups, prefix, version } = draft
  const unreadable: Fault[] = []
  const values = fields.flatMap(field => {
    const read = readField(field, draft.texts.get(field.name) ?? '')
    if ('wrong' in read) unreadable.push({ pointer: pointerTo(field.name), message: read.wrong })
    return 'wrong' in read || read.value === undefined ? [] : [[field.name, read.value] as const]
  })
  const further = objectIn(draft.further)
  if (further === undefined) unreadable.push({ pointer: FURTHER, message: 'expected a JSON object' })
  const chosen = { ...further, ...Object.fromEntries(values) }
  const { labels = {}, share = [], upgrade } = before ?? {}
  // An order that names no version gets the one that runs, which only a ready deployment is known to show.
  const isRunning =
    before !== undefined &&
    isAsOrdered(before.state) &&
    before.held === undefined &&
    version === before.version
  const order = {
    apiVersion: 'konorkestra/v1',
    kind: 'Deployment',
    metadata: { path: path.trim(), ...(Object.keys(labels).length > 0 && { labels }) },
    spec: {
      uses,
      ...(version !== undefined && (!isRunning || before.pinned === true) && { version }),
      ...(Object.keys(chosen).length > 0 && { with: chosen }),
      ...(groups.length > 0 && { for: groups }),
      ...(share.length > 0 && { share }),
      ...(prefix !== '' && { prefix }),
      ...(upgrade !== undefined && { upgrade }),
    },
  }
  return { order, unreadable }
}

function objectIn(text: string): Readonly<Record<string, unknown>> | undefined {
  try {
    const value: unknown = text.trim() === '' ? {} : JSON.parse(text)
    return isMap(value) ? value : undefined
  } catch {
    return undefined
  }
}

/**
 * The same order on the command line; undefined where a value would be read as another one there. `konor deploy` keeps
 * the labels, teams, groups and prefix of `before` unless it is given others.
 */
export function orderCommand(
  { metadata, spec }: Order,
  fields: readonly Field[],
  before?: DeploymentView,
): string | undefined {
  const entries = Object.entries(spec.with ?? {})
  const isExact = ([name, value]: (typeof entries)[number]): boolean => {
    const { kind, choices = [] } = fields.find(field => field.name === name) ?? {}
    if (!isPlainKey(name) || name.includes('=')) return false
    if (typeof value !== 'string') return !isInexact(value) && !choices.includes(JSON.stringify(value))
    return kind === 'text' || kind === 'choice' || !isReadOtherwise(value)
  }
  if (!entries.every(isExact)) return undefined
  const groups = spec.for?.join(',') ?? ''
  const words = [
    'konor deploy',
    spec.uses,
    metadata.path === '' ? 'PATH' : quoted(metadata.path),
    ...entries.map(([name, value]) => {
      const referred = referredIn(value)
      if (referred !== undefined) return `--from ${quoted(`${name}=${referred}`)}`
      return quoted(`${name}=${typeof value === 'string' ? value : JSON.stringify(value)}`)
    }),
    ...(groups === '' && (before?.for.length ?? 0) === 0 ? [] : [`--for ${quoted(groups)}`]),
    ...((spec.prefix ?? before?.prefix) === undefined ? [] : [`--prefix ${quoted(spec.prefix ?? '')}`]),
    ...(spec.version === undefined ? [] : [`--offer-version ${spec.version}`]),
  ]
  return isShort(words) ? words.join(' ') : undefined
}

/** Of the pointers of the form's fields, the one at which a fault stands; undefined for a fault of the whole. */
export function placeOf({ pointer = '', message }: Fault, places: readonly string[]): string | undefined {
  // A field that is missing is a fault of the object around it, which names the field.
  const missing = /^expected the field "(.*)"$/.exec(message)?.[1]
  const at = pointer === FURTHER && missing !== undefined ? pointerTo(missing) : pointer
  return places.filter(place => `${at}/`.startsWith(`${place}/`)).toSorted((a, b) => b.length - a.length)[0]
}
