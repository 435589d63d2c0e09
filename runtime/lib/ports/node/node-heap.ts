import { constants, PerformanceObserver } from 'node:perf_hooks'
import process from 'node:process'
import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8'

const MEBIBYTE = 1_048_576

/** The long-lived part of this process's JavaScript heap. Node.js aborts when it reaches the limit. */
export interface HeapUse {
  /** The size after the last full garbage collection, so it has little garbage. */
  readonly liveBytes: number
  readonly limitBytes: number
}

let liveBytes: number | undefined

/** The first call starts to observe garbage collections. Until the next one, the size includes garbage. */
export function heapUse(): HeapUse {
  if (liveBytes === undefined) {
    liveBytes = oldBytes()
    new PerformanceObserver(list => {
      const details = list
        .getEntries()
        .map(one => (one as { detail?: { kind?: number; flags?: number } }).detail)
      if (details.some(one => one?.kind === constants.NODE_PERFORMANCE_GC_MAJOR)) liveBytes = oldBytes()
    }).observe({ type: 'gc' })
  }
  return { liveBytes, limitBytes: Math.min(getHeapStatistics().heap_size_limit, flagBytes()) }
}

function oldBytes(): number {
  return getHeapSpaceStatistics()
    .filter(({ space_name: name }) => !name.startsWith('new_'))
    .reduce((sum, space) => sum + space.space_used_size, 0)
}

/** V8's limit also includes the young generation, which can exceed a quarter of a small configured heap. */
function flagBytes(): number {
  const options = [process.env['NODE_OPTIONS'], ...process.execArgv].join(' ')
  const last = [...options.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)
  return Number(last?.[1]) * MEBIBYTE || Infinity
}
