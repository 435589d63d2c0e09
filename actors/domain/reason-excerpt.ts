const ERROR = /\b(?:alert|emerg|fatal|crit|panic|invalid|cannot)\b|error\b|exception\b/i
const NOTICE = /\b(?:NOTICE|WARN(?:ING)?|INFO|DEBUG)\b|\[(?:notice|warn(?:ing)?|info|debug)\]|\bwarning:/
/** The start of a reason names the process and the step that failed. Its cause is parsed from there. */
const HEAD_LENGTH = 120
const GAP = ' … '

/** Whether a line of a program's output looks like an error message. */
export function isErrorLine(line: string): boolean {
  return ERROR.test(line) && !NOTICE.test(line)
}

/**
 * Shortens a reason that quotes a program's output to `lengthMax` characters, which must be at least 300. It keeps the
 * start, the first error message and the end. The journal's fold uses it, so a change needs a new fold version.
 */
export function reasonExcerpt(reason: string, lengthMax: number): string {
  if (reason.length <= lengthMax) return reason
  const line = reason.split('\n').find(isErrorLine)
  const errorAt = line === undefined ? reason.length : reason.indexOf(line)
  const room = lengthMax - HEAD_LENGTH - GAP.length
  const tailAt = Math.min(errorAt, reason.length - room)
  const kept =
    tailAt <= HEAD_LENGTH + GAP.length ? reason : reason.slice(0, HEAD_LENGTH) + GAP + reason.slice(tailAt)
  if (kept.length <= lengthMax) return kept.toWellFormed()
  const endLength = Math.floor(room / 3)
  return (kept.slice(0, lengthMax - endLength - GAP.length) + GAP + kept.slice(-endLength)).toWellFormed()
}
