/** One step into a document: a key or an index. */
export type Step = string | number

/** Formats steps as an RFC 6901 JSON pointer. The empty string is the whole document. */
export function pointerOf(steps: readonly Step[]): string {
  return steps.map(step => `/${String(step).replaceAll('~', '~0').replaceAll('/', '~1')}`).join('')
}

/** Parses an RFC 6901 JSON pointer into string steps. */
export function stepsOf(pointer: string): string[] {
  if (pointer === '') return []
  const steps = pointer.slice(1).split('/')
  return steps.map(step => step.replaceAll('~1', '/').replaceAll('~0', '~'))
}
