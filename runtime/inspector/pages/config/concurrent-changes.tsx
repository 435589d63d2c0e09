import type { EntryDiff } from '../../../core/contract/views.ts'
import { EntryChanges } from '../../parts/diff.tsx'
import { namesText } from '../../parts/format-text.ts'
import { mergedEdits } from './edits.ts'
import type { IsSecret } from './secrets.ts'
import type { Editing } from './use-edits.ts'

interface ConcurrentChangesProps {
  readonly changes: readonly EntryDiff[]
  readonly isSecret: IsSecret
  readonly editing: Editing
}

/** Shows concurrent changes to the same keys. The user merges or overwrites them. */
export function ConcurrentChanges({ changes, isSecret, editing }: ConcurrentChangesProps) {
  if (changes.length === 0) return null
  const merged = mergedEdits(editing.edits, changes)
  const mergeable = Object.keys(merged)
  const conflicting = changes.map(({ key }) => key).filter(key => !mergeable.includes(key))
  return (
    <div class="note warn" role="status">
      <p>These keys changed while you were editing. Your edit would overwrite the new values:</p>
      <EntryChanges changes={changes} isSecret={isSecret} />
      {conflicting.length > 0 && <p>The two edits of {namesText(conflicting)} cannot be merged.</p>}
      {mergeable.length > 0 && (
        <>
          <p>You changed other lines of {namesText(mergeable)}. Merge keeps both edits, for you to review.</p>
          <button type="button" onClick={() => editing.rebase(merged)}>
            Merge
          </button>{' '}
        </>
      )}
      <button type="button" onClick={() => editing.rebase(editing.edits)}>
        Overwrite
      </button>
    </div>
  )
}
