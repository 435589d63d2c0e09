import type { WhoView } from '../../control/request-views.ts'
import { useResource } from './resource.ts'

/** Why the person who looks may not change what stands at an address; undefined while nobody says so. */
export function useHindranceAt(address: string): string | undefined {
  const path = `/whoami?about=${encodeURIComponent(address)}`
  return useResource<WhoView>(path, { isAtItsOwnTime: true }).data?.unless
}
