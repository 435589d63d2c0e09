import type { ComponentChildren } from 'preact'
import { navigate } from '../../app/route.ts'
import { PreviewedAction } from '../../parts/previewed-action.tsx'

/** The button for `konor job undo ID`. It opens the page of the undo job. */
export function UndoJob({ id, fallback }: { readonly id: string; readonly fallback?: ComponentChildren }) {
  return (
    <PreviewedAction
      verb="undo"
      object="this change"
      isDestructive
      fallback={fallback}
      command={`konor job undo ${id}`}
      effect="Central restores the earlier values at once. It does not wait for waves, windows or a freeze. Later changes of other keys stay."
      write={{ method: 'POST', path: `/jobs/${encodeURIComponent(id)}/undo` }}
      done={undo => navigate(`/jobs/${undo.id}`)}
    />
  )
}
