/** The pages that take a new user from the README to production, in reading order. */
export const MANUAL_PATH: readonly string[] = [
  'README.md',
  'docs/tutorials/first-service.md',
  'docs/tutorials/first-rollout.md',
  'docs/explanation/concepts.md',
  'docs/guides/develop/node.md',
  'docs/guides/develop/failed-requests.md',
  'docs/tutorials/environments.md',
  'docs/guides/operate/configuration-from-git.md',
  'docs/guides/operate/stop-a-change.md',
  'docs/guides/operate/production-checklist.md',
]
