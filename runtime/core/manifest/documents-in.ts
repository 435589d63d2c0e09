import { pointerOf, type Step, stepsOf } from './json-pointer.ts'
import type { ReadDocument } from './read-document.ts'
import type { ReadValue } from './to-json.ts'
import { API_VERSION } from './schemas.ts'
import { SETTING_NAMES } from '../../../actors/group/settings.ts'

/** Flattens a document that may be a list, written as an array or as `{ kind: List, items: […] }` like `kubectl`. */
export function documentsIn(read: ReadDocument): readonly ReadDocument[] {
  const { value } = read
  if (Array.isArray(value)) return itemsOf(read, value, []).flatMap(viewAsDocument)
  if (!isList(value)) return viewAsDocument(read)
  return itemsOf(read, value.items, ['items']).flatMap(viewAsDocument)
}

/** `konor get` prints lists in the REST format, without a kind: `{ items, next }`. */
function isList(value: ReadValue): value is { items: ReadValue[] } {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return false
  const isOurs = Object.keys(value).every(key => key === 'items' || key === 'next') && value['next'] === null
  return Array.isArray(value['items']) && (isOurs || value['kind'] === 'List')
}

function itemsOf(read: ReadDocument, items: readonly ReadValue[], at: readonly Step[]): ReadDocument[] {
  return items.map((value, index) => ({
    value,
    asides: index === 0 ? (read.asides ?? []) : [],
    lineOf: pointer => read.lineOf(pointerOf([...at, index]) + pointer),
  }))
}

type Fields = { [key: string]: ReadValue }

/**
 * Converts the output of `konor get … -o yaml` or the REST API into the document that declares it, so that users can
 * copy configuration between clusters. Drops built-in policies. Returns any other document unchanged.
 */
function viewAsDocument(read: ReadDocument): readonly ReadDocument[] {
  const { value } = read
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return [read]
  if ('kind' in value) return ['apiVersion' in value || !('updatedAt' in value) ? read : plain(read, value)]
  if (isText(value['path']) && hasAllEntries(value))
    return [configSet(read, value, value['items'] as Fields[])]
  if (isText(value['path']) && isText(value['uses']) && 'latest' in value) return [deployment(read, value)]
  if (!isText(value['name'])) return [read]
  if (Array.isArray(value['sets']) && 'committed' in value) return [group(read, value)]
  if (!isText(value['uses']) || typeof value['builtIn'] !== 'boolean') return [read]
  if (value['builtIn']) return []
  const chart = value['uses'] === 'machine' ? 'machine' : 'uses'
  return [named(read, 'Policy', value, [chart, 'with', 'unverified'])]
}

const isText = (value: unknown): value is string => typeof value === 'string'

/** Returns true if the view has all entries of a path. Applying one page would delete the keys on the other pages. */
function hasAllEntries({ items, next = null }: Fields): boolean {
  return Array.isArray(items) && next === null && items.every(isEntry)
}

function isEntry(item: ReadValue): boolean {
  return (
    typeof item === 'object' &&
    item !== null &&
    !Array.isArray(item) &&
    isText(item['key']) &&
    'value' in item
  )
}

function group(read: ReadDocument, view: Fields): ReadDocument {
  const { labels: nodes = null, namespace: nodesOf = null } = (view['selector'] ?? {}) as Fields
  const fields = ['sets', 'merge', 'overrides', 'policy', 'nodes', 'nodesOf', ...SETTING_NAMES]
  return named(read, 'Group', { ...view, nodes, nodesOf }, fields)
}

function configSet(read: ReadDocument, view: Fields, items: readonly Fields[]): ReadDocument {
  const entries: Fields = Object.create(null) as Fields
  for (const { key, value = null } of items) entries[String(key)] = value
  const metadata = { path: view['path'] ?? null, labels: view['labels'] ?? {} }
  return {
    value: { apiVersion: API_VERSION, kind: 'ConfigSet', metadata, spec: { entries } },
    lineOf(pointer) {
      const [, , key, ...rest] = stepsOf(pointer)
      const at = items.findIndex(item => item['key'] === key)
      return read.lineOf(at < 0 ? '' : pointerOf(['items', at, 'value', ...rest]))
    },
  }
}

/** The view of a plain kind has its `spec` fields at the top level, next to the fields that central adds. */
function plain(read: ReadDocument, view: Fields): ReadDocument {
  const { kind, name, path, labels = {}, version: _, updatedAt: __, by: ___, ...rest } = view
  const { source: _source, status: _status, namespace: _owner, ...spec } = rest
  const metadata = { ...(path === undefined ? { name: name ?? null } : { path }), ...ownerIn(view), labels }
  return {
    value: { apiVersion: API_VERSION, kind: kind ?? null, metadata, spec },
    lineOf: pointer => read.lineOf(pointerOf(stepsOf(pointer).slice(1))),
  }
}

function deployment(read: ReadDocument, view: Fields): ReadDocument {
  const version = view['pinned'] === true ? view['version'] : undefined
  return {
    value: deploymentDocument({ ...view, version }) as ReadValue,
    lineOf: pointer => read.lineOf(pointerOf(stepsOf(pointer).slice(1))),
  }
}

type OrderField = 'path' | 'labels' | 'uses' | 'version' | 'with' | 'for' | 'share' | 'prefix' | 'upgrade'

/** Builds a Deployment document from its view, omitting empty fields. */
export function deploymentDocument(view: Readonly<Partial<Record<OrderField, unknown>>>): object {
  const nonEmpty = (...fields: readonly OrderField[]): object =>
    Object.fromEntries(fields.flatMap(field => (isEmpty(view[field]) ? [] : [[field, view[field]]])))
  return {
    apiVersion: API_VERSION,
    kind: 'Deployment',
    metadata: nonEmpty('path', 'labels'),
    spec: nonEmpty('uses', 'version', 'with', 'for', 'share', 'prefix', 'upgrade'),
  }
}

function ownerIn({ namespace }: Fields): Fields {
  return namespace === undefined ? {} : { namespace }
}

function isEmpty(value: unknown): boolean {
  return typeof value === 'object' ? Object.keys(value ?? {}).length === 0 : (value ?? '') === ''
}

function named(read: ReadDocument, kind: string, view: Fields, fields: readonly string[]): ReadDocument {
  const given = fields.filter(field => (view[field] ?? null) !== null)
  const spec = Object.fromEntries(given.map(field => [field, view[field] ?? null]))
  const metadata = { name: view['name'] ?? null, ...ownerIn(view), labels: view['labels'] ?? {} }
  return {
    value: { apiVersion: API_VERSION, kind, metadata, spec },
    lineOf: pointer => read.lineOf(pointerOf(stepsOf(pointer).slice(1))),
  }
}
