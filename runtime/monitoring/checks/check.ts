import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'

/** What a check looks at: what processes report, what agents measure of themselves, or an answer from outside. */
export type CheckedSource =
  | { readonly metric: string }
  | { readonly heartbeat: string }
  | { readonly prometheus: string }
  | Probe

/** An address or a program, by the name that the operator of central gave it. */
export type Probe = { readonly url: string } | { readonly program: string }

export function isProbe(source: CheckedSource): source is Probe {
  return 'url' in source || 'program' in source
}

/** `url smoke`, `program smoke`: what findings call it. */
export function probeName(probe: Probe): string {
  return 'url' in probe ? `url ${probe.url}` : `program ${probe.program}`
}

/** One check of a policy, as it is written there, with its share as a number. */
export interface Check {
  readonly source: CheckedSource
  readonly max?: number
  readonly min?: number
  /** How much higher than the control's it may be: 0.1 for `10%`. */
  readonly worseThanControl?: number
}

const SHARE = /^(\d{1,6}(?:\.\d{1,6})?)%$/

/** A check from the options of a policy; undefined when it is none. */
export function checkOf(value: CborValue): Check | undefined {
  if (typeof value !== 'object' || value === null || Array.isArray(value) || value instanceof Uint8Array)
    return undefined
  const fields = value as Readonly<Record<string, CborValue>>
  const source = sourceOf(fields)
  const bounds = boundsOf(fields)
  if (source === undefined || bounds === undefined) return undefined
  const hasControl = 'metric' in source || 'heartbeat' in source
  if (!hasControl && bounds.worseThanControl !== undefined) return undefined
  // A probe says by itself whether all is well; a number needs a limit.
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
