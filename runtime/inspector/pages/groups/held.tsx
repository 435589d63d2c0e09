import type { GroupView } from '../../../control/views.ts'
import { pathHref } from '../../parts/words.ts'

/** What is declared and does not run here: it was taken back and stays so until somebody acts, or its job is not over. */
export function Held({ held }: Pick<GroupView, 'held'>) {
  return (
    <>
      {held.map(({ path, pinned, head, job }) => (
        <p key={path}>
          <a href={pathHref(path)}>{path}</a> stays at version {pinned ?? 'none'}, {head} is declared:{' '}
          {job === undefined ? 'it was taken back' : 'its job is under way'}.
        </p>
      ))}
    </>
  )
}
