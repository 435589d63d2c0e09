import { useEffect, useState } from 'preact/hooks'
import { INSPECTOR_SECTIONS, type InspectorSection } from '../../core/contract/inspector-sections.ts'
import type { Page } from '../../core/contract/views.ts'
import { getJson } from '../data/api.ts'

const LISTS = [...new Set(INSPECTOR_SECTIONS.flatMap(one => ('onceUsed' in one ? one.onceUsed.list : [])))]

/**
 * Returns the sections that the cluster uses, as far as the user may see. Each change of `path` reads the empty lists
 * again. A section stays once it has appeared, so that no entry vanishes under the pointer.
 */
export function useUsedSections(path: string): readonly InspectorSection[] {
  const [used, setUsed] = useState<readonly string[]>([])
  useEffect(() => {
    const left = new AbortController()
    const read = async (list: string): Promise<void> => {
      const { items } = await getJson<Page<unknown>>(`${list}?limit=1`, left.signal)
      if (items.length > 0) setUsed(before => [...before, list])
    }
    // The page reports an unreachable central, and the next navigation tries again.
    void Promise.allSettled(LISTS.filter(list => !used.includes(list)).map(read))
    return () => left.abort()
  }, [path])
  return INSPECTOR_SECTIONS.filter(one => !('onceUsed' in one) || used.includes(one.onceUsed.list))
}
