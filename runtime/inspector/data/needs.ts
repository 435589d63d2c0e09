import { createContext } from 'preact'
import { useContext } from 'preact/hooks'
import type { NeedsView } from '../../core/contract/overview-views.ts'
import type { Resource } from './resource.ts'

/**
 * Items that need the user's attention. The shell fetches them once, for the navigation's count and the overview's
 * list.
 */
export const Needs = createContext<Resource<NeedsView>>({ data: undefined, problem: undefined, atMs: 0 })

export function useNeeds(): Resource<NeedsView> {
  return useContext(Needs)
}
