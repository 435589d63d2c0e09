import { useRoute } from '../app/route.ts'

/** The point in time that a page shows: the present, or the state after a journal record. */
export interface PointInTime {
  readonly seq: number | undefined
  /** Returns an API path that queries this point in time. */
  pathAt(path: string): string
}

export function usePointInTime(): PointInTime {
  const { query } = useRoute()
  return pointInTimeOf(query.get('at'))
}

export function pointInTimeOf(at: string | null): PointInTime {
  const seq = at !== null && /^[1-9][0-9]{0,14}$/.test(at) ? Number(at) : undefined
  return {
    seq,
    pathAt: path => (seq === undefined ? path : `${path}${path.includes('?') ? '&' : '?'}at=${seq}`),
  }
}
