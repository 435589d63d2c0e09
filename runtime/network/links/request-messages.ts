// Packs a node's answer about its requests, so that it fits in a link message.

import { packCounts } from '../../../actors/domain/packed-counts.ts'
import type { RequestsAnswer } from './protocol.ts'

/** Durations and named work share a link message with the counts and the routes. */
const PACKED_BYTES_MAX = 64 * 1_024

/** Omits the durations and the work of the processes that do not fit. Those are then not judged. */
export function packRequestsAnswer({ processes, work, ...answer }: RequestsAnswer): object {
  let room = PACKED_BYTES_MAX
  const fits = (sizeBytes: number): boolean => sizeBytes <= room && (room -= sizeBytes) >= 0
  const packedWork = work?.map(({ process, names }) => {
    const packed = {
      process,
      names: names.map(({ name }) => name),
      counts: packCounts(names.map(one => one.counts)),
    }
    const isFitting = fits(Buffer.byteLength(packed.names.join('..')) + packed.counts.length)
    return names.length > 0 && isFitting ? packed : { process }
  })
  return {
    ...answer,
    processes: processes.map(({ durations, ...process }) => {
      const lists = Object.entries(durations ?? {}).map(([name, list]) => [name, packCounts(list)] as const)
      const isSent = durations !== undefined && fits(lists.reduce((sum, [, bytes]) => sum + bytes.length, 0))
      return isSent ? { ...process, durations: Object.fromEntries(lists) } : process
    }),
    ...(packedWork && { work: packedWork }),
  }
}
