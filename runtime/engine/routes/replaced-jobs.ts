import type { JobContext, JobInput } from '../../../actors/job/context.ts'
import { type ActorRecord, contextOf, isDone, isIn } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import type { DeclareBody } from './declare-body.ts'

/**
 * Jobs that wait, and of which nothing is left once this one has declared its values: it sets or removes every key that
 * they name, or says all of their paths anew. One that brings another key as well goes on with that.
 */
export function replacedJobs(view: StateView, { job, sets }: DeclareBody): readonly ActorRecord<'job'>[] {
  const declared = new Set(sets.map(({ path }) => path))
  if (declared.size === 0) return []
  return view.list('job').filter(record => {
    if (isDone(record) || isIn(record, 'rolling')) return false
    const waiting = contextOf(record)
    const { kind, touched, relayered, documents = [] } = waiting
    if (kind !== 'apply' || touched.length === 0 || relayered.length + documents.length > 0) return false
    return touched.every(path => declared.has(path) && isSaidAnew(path, waiting, job))
  })
}

function isSaidAnew(path: string, before: JobContext, after: JobInput): boolean {
  const keys = keysNamed(after, path)
  // A whole document says what becomes of every key.
  if (keys === undefined) return true
  return keysNamed(before, path)?.every(key => keys.includes(key)) === true
}

/** The keys of a path that a job names; undefined when it declares all of the path. */
function keysNamed({ edits = [] }: Pick<JobInput, 'edits'>, path: string): readonly string[] | undefined {
  const edit = edits.find(one => one.path === path)
  return edit && [...edit.set, ...edit.remove]
}
