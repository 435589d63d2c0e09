// Carries parsed documents between threads. V8 would decode each key of an object into a new hidden class, which makes
// about 150 MB of old garbage for 300 services. Wide objects therefore travel as Maps, which no document contains.

import { deserialize, serialize } from 'node:v8'
import { oncePerKey } from '../../../lib/collections/once-per-key.ts'
import { wideObject } from '../../../lib/collections/wide-object.ts'

const NARROW_KEYS_MAX = 8

export function encodeForThread(value: unknown): Uint8Array {
  return serialize(rebuild(value, withMap))
}

export function decodeFromThread(bytes: Uint8Array): unknown {
  return rebuild(deserialize(bytes), withoutMap)
}

type Convert = (value: unknown) => unknown

/** Converts each object once, so that YAML aliases stay shared. Copies of them could fill the memory. */
function rebuild(root: unknown, convertObject: (object: object, convert: Convert) => unknown): unknown {
  const once = oncePerKey((object: object): unknown =>
    Array.isArray(object) ? object.map(convert) : convertObject(object, convert),
  )
  const convert: Convert = value => (typeof value === 'object' && value !== null ? once(value) : value)
  return convert(root)
}

function withMap(object: object, convert: Convert): unknown {
  if (!isRecord(object)) return object
  const entries = Object.entries(object).map(([key, one]) => [key, convert(one)] as const)
  return entries.length > NARROW_KEYS_MAX ? new Map(entries) : Object.fromEntries(entries)
}

/** Reuses a decoded narrow object. */
function withoutMap(object: object, convert: Convert): unknown {
  if (object instanceof Map) return wideObject([...object].map(([key, one]) => [key, convert(one)]))
  if (isRecord(object)) for (const key of Object.keys(object)) object[key] = convert(object[key])
  return object
}

function isRecord(object: object): object is Record<string, unknown> {
  const prototype: unknown = Object.getPrototypeOf(object)
  return prototype === Object.prototype || prototype === null
}
