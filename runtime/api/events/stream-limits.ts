import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { EVENT_STREAMS_PER_CLIENT_MAX } from '../../control/rest-terms.ts'

/** Counts the open event streams of each client: one that forgets to close them takes no place of others. */
export interface StreamLimits {
  /** Takes a place, or throws `KONOR_API_STREAMS_EXHAUSTED`. The answer gives it back; calling it twice is fine. */
  take(client: string): () => void
  readonly open: number
}

export function createStreamLimits(perClientMax = EVENT_STREAMS_PER_CLIENT_MAX): StreamLimits {
  const byClient = new Map<string, number>()
  let open = 0
  return {
    take(client) {
      const own = byClient.get(client) ?? 0
      if (own >= perClientMax) throw exhausted(perClientMax)
      open++
      byClient.set(client, own + 1)
      let taken = true
      return () => {
        if (!taken) return
        taken = false
        open--
        const left = (byClient.get(client) ?? 1) - 1
        if (left > 0) byClient.set(client, left)
        else byClient.delete(client)
      }
    },
    get open() {
      return open
    },
  }
}

function exhausted(bound: number): KonorError {
  return new KonorError(
    'KONOR_API_STREAMS_EXHAUSTED',
    `you have ${bound} event streams open already; close some first`,
    { details: { bound } },
  )
}
