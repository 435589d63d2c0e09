/**
 * Replaces each lone CR with LF, and keeps all offsets. YAML defines a lone CR as a line end, but the package `yaml`
 * reads it as text, so a comment would hide the lines after it. Every reader of a user's YAML file calls this first.
 */
export function withLineFeeds(text: string): string {
  return text.replaceAll(/\r(?!\n)/g, '\n')
}
