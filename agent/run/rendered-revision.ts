import { isDeepStrictEqual } from 'node:util'
import type { Snapshot } from '../sdk/snapshot.ts'
import type { RenderedFile } from './rendered-files.ts'

/** A revision in the forms that a process receives. */
export interface RenderedRevision extends Pick<Snapshot, 'revision' | 'digest' | 'values'> {
  readonly variables: Readonly<Record<string, string>>
  readonly files: readonly RenderedFile[]
}

/** Whether two revisions are the same for a process. One digest can resolve to different secrets. */
export function isSameRevision(one: RenderedRevision | undefined, other: RenderedRevision): boolean {
  return (
    one?.digest === other.digest &&
    isDeepStrictEqual(one.variables, other.variables) &&
    isDeepStrictEqual(one.files, other.files)
  )
}
