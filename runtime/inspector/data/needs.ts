import { createContext } from 'preact'
import { useContext } from 'preact/hooks'
import type { NeedsView } from '../../core/contract/overview-views.ts'
import { type Resource, useResource } from './resource.ts'

/** What needs the reader. The frame asks once for all: its navigation counts it, and the overview lists it. */
export const Needs = createContext<Resource<NeedsView>>({ data: undefined, problem: undefined, atMs: 0 })

/** A wave comes to its gate, a node refuses and a source fails without an event: so it is asked again and again. */
export function useAskedNeeds(): Resource<NeedsView> {
  return useResource<NeedsView>('/needs', { isOpen: () => true })
}

export function useNeeds(): Resource<NeedsView> {
  return useContext(Needs)
}
