/** The pages that take a new user from the README to production, in reading order. */
export const MANUAL_PATH: readonly string[] = [
  'README.md',
  'docs/tutorials/first-service.md',
  'docs/explanation/concepts.md',
  'docs/guides/operate/configuration-from-git.md',
  'docs/guides/operate/production-checklist.md',
]
