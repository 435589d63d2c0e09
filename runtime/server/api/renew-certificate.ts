import { createSecureContext, type Server } from 'node:tls'
import type { Clock } from '../../lib/ports/clock.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import type { Reloads } from '../../lib/ports/reloads.ts'

/** A certificate chain and its private key, in PEM format. */
export interface TlsPair {
  readonly cert: string | Buffer
  readonly key: string | Buffer
}

export interface TlsFiles extends TlsPair {
  /** Reads the files again. May throw. If omitted, the pair is never renewed. */
  reread?(): TlsPair
  /** A reload applies new files at once, instead of within a minute. */
  readonly reloads?: Reloads
  /** Called when a renewed pair starts to be served. */
  onRenewed?(pair: TlsPair): void
}

interface Ports {
  readonly clock: Clock
  readonly logger: Logger
}

const POLL_INTERVAL_MS = 60_000

/**
 * Serves a renewed certificate to new connections without a restart. Retains the current pair if the files are
 * unreadable or mismatched, as happens when only one has been written yet.
 */
export function renewCertificate(server: Server, files: TlsFiles, { clock, logger }: Ports): () => void {
  const { reread, reloads } = files
  if (reread === undefined) return () => {}
  let used = fingerprint(files)
  let warned = ''
  const reloadPair = (): boolean => {
    const { cert, key } = reread()
    const found = fingerprint({ cert, key })
    if (found === used) return false
    // Throws for a mismatched pair, which the server would accept and then fail every handshake with.
    createSecureContext({ cert, key })
    server.setSecureContext({ cert, key })
    files.onRenewed?.({ cert, key })
    used = found
    warned = ''
    return true
  }
  const poll = (): void => {
    cancel = clock.startTimer(POLL_INTERVAL_MS, poll)
    try {
      if (reloadPair()) logger.info({}, 'reloaded the API TLS certificate')
    } catch (err) {
      const why = String(err)
      if (why !== warned)
        logger.warn(
          { err },
          '--tls-cert and --tls-key are not a valid pair; still serving the previous certificate',
        )
      warned = why
    }
  }
  let cancel = clock.startTimer(POLL_INTERVAL_MS, poll)
  const leave = reloads?.add('the API TLS certificate', reloadPair)
  return () => {
    cancel()
    leave?.()
  }
}

function fingerprint({ cert, key }: TlsPair): string {
  return `${cert}${key}`
}
