import type { Flag } from './flag.ts'

/** An entry with a boolean flag that is off by default. */
export function flagEntry(fields: object = {}) {
  const flag = { state: 'ENABLED', variants: { on: true, off: false }, defaultVariant: 'off' } satisfies Flag
  return { $flag: { ...flag, ...fields } }
}

export function splitEntry(percent: number) {
  const fractional = [
    ['on', percent],
    ['off', 100 - percent],
  ]
  return flagEntry({ targeting: { fractional } })
}
