/** Returns the default help of `KONOR_CLI_ROLLOUT_FAILED`, with commands that name the group. */
export function rolloutHelp(group: string): string {
  return `Run \`konor describe group ${group}\` to see the cause. Fix the value and apply again, or run \`konor rollout retry ${group}\`.`
}
