/** The advice for a rollout that paused with `requests-unclear`. */
export function unclearRequestsAdvice(group: string): string {
  return `check the traffic and the dependencies of ${group}. The rollout continues automatically when its requests pass. A resume repeats the bake, and konor rollout promote ${group} then skips it`
}
