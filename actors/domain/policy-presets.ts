// A preset is a built-in policy that runs the statechart of `gradual` with other defaults.

/** The preset that forms preselect, and that errors and warnings recommend. */
export const RECOMMENDED_POLICY = 'guarded-strict'

/** The presets, best first. Earlier releases allowed these names for a Policy, so such a Policy takes precedence. */
export const PRESET_NAMES = [RECOMMENDED_POLICY, 'guarded'] as const

export function isPreset(name: string | undefined): name is (typeof PRESET_NAMES)[number] {
  return PRESET_NAMES.some(preset => preset === name)
}
