import { useEffect } from 'preact/hooks'
import { createStore, useStore } from '../../../data/store.ts'
import type * as Bundle from './code-editor.ts'

const bundle = createStore<typeof Bundle | 'failed' | undefined>(undefined)

/** Loads CodeMirror and the parsers when they are first needed. */
export function useEditorBundle(isNeeded: boolean): typeof Bundle | 'failed' | undefined {
  useEffect(() => {
    if (!isNeeded) return
    import('./code-editor.ts').then(
      found => bundle.set(found),
      () => bundle.set('failed'),
    )
  }, [isNeeded])
  const found = useStore(bundle)
  return isNeeded ? found : undefined
}
