// Carries parsed documents between threads. V8 would decode each key of an object into a new hidden class, which makes
// about 150 MB of old garbage for 300 services. Wide objects therefore travel as Maps, which no document contains.

import { deserialize, serialize } from 'node:v8'
import { wideObject } from '../../../lib/collections/wide-object.ts'

const NARROW_KEYS_MAX = 8

export function encodeForThread(value: unknown): Uint8Array {
  return serialize(withMaps(value))
}

export function decodeFromThread(bytes: Uint8Array): unknown {
  return withoutMaps(deserialize(bytes))
}

function withMaps(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withMaps)
  if (!isRecord(value)) return value
  const entries = Object.entries(value).map(([key, one]) => [key, withMaps(one)] as const)
  return entries.length > NARROW_KEYS_MAX ? new Map(entries) : Object.fromEntries(entries)
}

/** Reuses the decoded objects. */
function withoutMaps(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutMaps)
  if (value instanceof Map) return wideObject([...value].map(([key, one]) => [key, withoutMaps(one)]))
  if (isRecord(value)) for (const key of Object.keys(value)) value[key] = withoutMaps(value[key])
  return value
}

function isRecord(value: unknown): value is Record<string, unknown> {
  if (typeof value !== 'object' || value === null) return false
  const prototype: unknown = Object.getPrototypeOf(value)
  return prototype === Object.prototype || prototype === null
}
