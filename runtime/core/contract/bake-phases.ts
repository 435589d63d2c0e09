/** Whether a built-in policy judges its wave's requests every five seconds in this phase. */
export function isCountingRequests(phase: string): boolean {
  return /^(guarding|confirming|overtime)\b/.test(phase)
}

/** Whether a built-in policy waits for a bake in this phase. */
export function isBaking(phase: string): boolean {
  return /^(baking|watching|rebaking)\b/.test(phase) || isCountingRequests(phase)
}
