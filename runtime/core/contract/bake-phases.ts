import type { GroupView } from './group-views.ts'

/** Whether a built-in policy judges its wave's requests every five seconds in this phase. */
export function isCountingRequests(phase: string): boolean {
  return /^(guarding|confirming|overtime)\b/.test(phase)
}

/** Names what a promotion skips now, such as `the rest of the bake of wave 1`. Undefined if no bake is running. */
export function remainingBakeText(rollout: GroupView['rollout']): string | undefined {
  if (rollout === undefined || !isBaking(rollout.phase)) return undefined
  return `the rest of the bake${rollout.wave === undefined ? '' : ` of wave ${rollout.wave.index}`}`
}

/** Whether a built-in policy waits for a bake in this phase. */
export function isBaking(phase: string): boolean {
  return /^(baking|watching|rebaking)\b/.test(phase) || isCountingRequests(phase)
}
