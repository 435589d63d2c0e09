import type { SourceSpec } from '../control/source-views.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import { declaredDocument } from './documents-to-changes.ts'

/** The source of that name, if offers may deliver to it. A push to one that central follows would declare documents. */
export function targetNamed(view: StateView, name: string): SourceSpec | undefined {
  const spec = declaredDocument(view, 'source', name)?.spec as unknown as SourceSpec | undefined
  return spec?.target === true ? spec : undefined
}
