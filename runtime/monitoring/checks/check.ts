import { type CborValue, isCborMap } from '../../../actors/domain/canonical/cbor-value.ts'

/** The data source of a check: process metrics, agent heartbeat statistics, or an external system. */
export type CheckedSource =
  | { readonly metric: string }
  | { readonly heartbeat: string }
  | { readonly prometheus: string }
  | Probe

/** A URL or program, by the name that central's operator configured for it. */
export type Probe = { readonly url: string } | { readonly program: string }

export function isProbe(source: CheckedSource): source is Probe {
  return 'url' in source || 'program' in source
}

/** Returns the probe's name in findings, such as `url smoke` or `program smoke`. */
export function probeName(probe: Probe): string {
  return 'url' in probe ? `url ${probe.url}` : `program ${probe.program}`
}

/** One parsed check of a policy. */
export interface Check {
  readonly source: CheckedSource
  readonly max?: number
  readonly min?: number
  /** Allowed excess over the control nodes' value: 0.1 for `10%`. */
  readonly worseThanControl?: number
}

const SHARE = /^(\d{1,6}(?:\.\d{1,6})?)%$/

/** Parses a check from policy options. Returns `undefined` if it is invalid. */
export function checkOf(value: CborValue): Check | undefined {
  if (!isCborMap(value)) return undefined
  const source = sourceOf(value)
  const bounds = boundsOf(value)
  if (source === undefined || bounds === undefined) return undefined
  const hasControl = 'metric' in source || 'heartbeat' in source
  if (!hasControl && bounds.worseThanControl !== undefined) return undefined
  // A probe returns pass or fail. A numeric source needs a limit.
  return isProbe(source) || Object.keys(bounds).length > 0 ? { source, ...bounds } : undefined
}

const SOURCES = ['metric', 'heartbeat', 'prometheus', 'url', 'program'] as const

function sourceOf(fields: Readonly<Record<string, CborValue>>): CheckedSource | undefined {
  const [kind, another] = SOURCES.filter(name => fields[name] !== undefined)
  if (kind === undefined || another !== undefined || typeof fields[kind] !== 'string') return undefined
  return { [kind]: fields[kind] } as unknown as CheckedSource
}

function boundsOf(fields: Readonly<Record<string, CborValue>>): Omit<Check, 'source'> | undefined {
  const { max, min, worseThanControl } = fields
  const share = typeof worseThanControl === 'string' ? SHARE.exec(worseThanControl)?.[1] : undefined
  if (worseThanControl !== undefined && share === undefined) return undefined
  for (const bound of [max, min]) if (bound !== undefined && typeof bound !== 'number') return undefined
  return {
    ...(typeof max === 'number' ? { max } : {}),
    ...(typeof min === 'number' ? { min } : {}),
    ...(share === undefined ? {} : { worseThanControl: Number(share) / 100 }),
  }
}
