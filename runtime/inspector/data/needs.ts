import { createContext } from 'preact'
import { useContext } from 'preact/hooks'
import type { NeedsView } from '../../core/contract/overview-views.ts'
import { type Resource, useResource } from './resource.ts'

/**
 * Items that need the user's attention. The shell fetches them once, for the navigation's count and the overview's
 * list.
 */
export const Needs = createContext<Resource<NeedsView>>({ data: undefined, problem: undefined, atMs: 0 })

/** Polls, because no event signals that a wave reached its gate, a node rejected a revision or a source failed. */
export function usePolledNeeds(): Resource<NeedsView> {
  return useResource<NeedsView>('/needs', { isOpen: () => true })
}

export function useNeeds(): Resource<NeedsView> {
  return useContext(Needs)
}
