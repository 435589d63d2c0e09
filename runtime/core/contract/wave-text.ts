import type { WaveView } from './views.ts'

/**
 * Formats `wave 2 of 4`. A custom policy without a list of waves has no known total, so its later waves are `wave 2`.
 */
export function waveText({ index, of }: Pick<WaveView, 'index' | 'of'>): string {
  return index > of ? `wave ${index}` : `wave ${index} of ${of}`
}
