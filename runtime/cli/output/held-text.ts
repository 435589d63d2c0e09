import type { HeldView, WentBackView } from '../../control/views.ts'

/** A held path in one line: what nodes go on with, what was declared, and what ends it. */
export function heldText({ path, pinned, head, job }: HeldView): string {
  const what = pinned === null ? `${path} stays out` : `${path} stays at version ${pinned}`
  const end = job === undefined ? 'somebody changes or retries it' : `job ${job} rolls it out`
  return `held: ${what}, its head is ${head}, until ${end}`
}

const ENDS: Readonly<Partial<Record<WentBackView['outcome'], string>>> = {
  'rolled-back': 'went back',
  aborted: 'was aborted',
}

/** What became of the newest change for a group that does not run it. */
export function wentBackText({ job, outcome, revision, reason }: WentBackView): string {
  const what = revision === undefined ? `job ${job}` : `revision ${revision}`
  return `the newest change, ${what}, ${ENDS[outcome] ?? outcome}${reason === undefined ? '' : `: ${reason}`}`
}
