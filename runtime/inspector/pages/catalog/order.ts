import type { DeploymentView, OfferView } from '../../../core/contract/deployment-views.ts'
import { isInDesiredState } from '../../../core/contract/deployment-states.ts'
import type { FieldError } from '../../data/api.ts'
import { isInexact, isPlainKey, isParsedByCli, isShort, quoted } from '../config/change-commands.ts'
import {
  type Field,
  extraValuesOf,
  isMap,
  readField,
  referenceTargetOf,
  formatFieldValue,
} from './form-fields.ts'

/** The contents of a deployment form. */
export interface Draft {
  readonly path: string
  /** Keyed by field name. */
  readonly texts: ReadonlyMap<string, string>
  /** A JSON object of the values that have no field. */
  readonly extraValues: string
  readonly groups: readonly string[]
  readonly prefix: string
  /** The offer version. Omitted for a new deployment, which gets the latest. */
  readonly version?: number
}

export type Order = ReturnType<typeof orderOf>['order']

export const VALUES_POINTER = '/spec/with'

export function pointerTo(name: string): string {
  return `${VALUES_POINTER}/${name.replaceAll('~', '~0').replaceAll('/', '~1')}`
}

/** Returns an empty draft, or one with the values of `before`. */
export function draftOf(form: OfferView['form'], fields: readonly Field[], before?: DeploymentView): Draft {
  const chosen = new Map(Object.entries(before?.with ?? {}))
  const extraValues = extraValuesOf(form, before?.with ?? {}) ?? {}
  return {
    path: before?.path ?? '',
    texts: new Map(fields.map(field => [field.name, formatFieldValue(field, chosen.get(field.name))])),
    extraValues: Object.keys(extraValues).length === 0 ? '' : JSON.stringify(extraValues, null, 2),
    groups: before?.for ?? [],
    prefix: before?.prefix ?? '',
    ...(before && { version: before.version }),
  }
}

/**
 * Converts a draft to a manifest and a list of parse errors. Settings without a field keep their values from `before`.
 */
export function orderOf(uses: string, fields: readonly Field[], draft: Draft, before?: DeploymentView) {
  const { path, groups, prefix, version } = draft
  const unreadable: FieldError[] = []
  const values = fields.flatMap(field => {
    const read = readField(field, draft.texts.get(field.name) ?? '')
    if ('problem' in read) unreadable.push({ pointer: pointerTo(field.name), message: read.problem })
    return 'problem' in read || read.value === undefined ? [] : [[field.name, read.value] as const]
  })
  const extraValues = parseJsonObject(draft.extraValues)
  if (extraValues === undefined)
    unreadable.push({ pointer: VALUES_POINTER, message: 'expected a JSON object' })
  const chosen = { ...extraValues, ...Object.fromEntries(values) }
  const { labels = {}, share = [], upgrade } = before ?? {}
  // A manifest without a version gets the running one. Only a ready deployment is known to show that version.
  const isRunning =
    before !== undefined &&
    isInDesiredState(before.state) &&
    (before.held === undefined || before.heldIn !== undefined) &&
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

function parseJsonObject(text: string): Readonly<Record<string, unknown>> | undefined {
  try {
    const value: unknown = text.trim() === '' ? {} : JSON.parse(text)
    return isMap(value) ? value : undefined
  } catch {
    return undefined
  }
}

/**
 * Returns the equivalent CLI command, or undefined if the CLI would parse a value differently. `konor deploy` retains
 * the inputs, labels, teams, groups and prefix of `before` unless they are passed.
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
    return kind === 'text' || kind === 'choice' || !isParsedByCli(value)
  }
  const cleared = Object.keys(before?.with ?? {}).filter(name => !Object.hasOwn(spec.with ?? {}, name))
  if (!entries.every(isExact) || !cleared.every(isPlainKey)) return undefined
  const groups = spec.for?.join(',') ?? ''
  const words = [
    'konor deploy',
    spec.uses,
    metadata.path === '' ? 'PATH' : quoted(metadata.path),
    ...entries.map(([name, value]) => {
      const referred = referenceTargetOf(value)
      if (referred !== undefined) return `--from ${quoted(`${name}=${referred}`)}`
      return quoted(`${name}=${typeof value === 'string' ? value : JSON.stringify(value)}`)
    }),
    ...cleared.map(name => `--unset ${quoted(name)}`),
    ...(groups === '' && (before?.for.length ?? 0) === 0 ? [] : [`--for ${quoted(groups)}`]),
    ...((spec.prefix ?? before?.prefix) === undefined ? [] : [`--prefix ${quoted(spec.prefix ?? '')}`]),
    ...(spec.version === undefined ? [] : [`--offer-version ${spec.version}`]),
  ]
  return isShort(words) ? words.join(' ') : undefined
}

/** Returns the pointer of the field that an error belongs to, or undefined for an error in the whole form. */
export function fieldPointerOf(
  { pointer = '', message }: FieldError,
  places: readonly string[],
): string | undefined {
  // A missing field is reported on its parent object, with the field's name in the message.
  const missing = /^expected the field "(.*)"$/.exec(message)?.[1]
  const at = pointer === VALUES_POINTER && missing !== undefined ? pointerTo(missing) : pointer
  return places.filter(place => `${at}/`.startsWith(`${place}/`)).toSorted((a, b) => b.length - a.length)[0]
}
