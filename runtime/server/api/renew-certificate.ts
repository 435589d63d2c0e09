import { createSecureContext, type Server } from 'node:tls'
import type { Clock } from '../../lib/ports/clock.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import type { Reloads } from '../../lib/ports/reloads.ts'

/** A certificate chain and its private key, PEM. */
export interface TlsPair {
  readonly cert: string | Buffer
  readonly key: string | Buffer
}

export interface TlsFiles extends TlsPair {
  /** What the files hold now; may throw. Left out: the pair is never renewed. */
  reread?(): TlsPair
  /** A reload takes it up at once, and not only within a minute. */
  readonly reloads?: Reloads
  /** Told of each renewed pair that is served from then on. */
  onTaken?(pair: TlsPair): void
}

interface Ports {
  readonly clock: Clock
  readonly logger: Logger
}

const LOOK_EVERY_MS = 60_000

/**
 * Certificates live for weeks, and a central for longer: takes up a renewed one for new connections. Files that cannot
 * be read, or do not belong together since one of the two is written first, leave the pair that there was.
 */
export function renewCertificate(server: Server, files: TlsFiles, { clock, logger }: Ports): () => void {
  const { reread, reloads } = files
  if (reread === undefined) return () => {}
  let used = fingerprint(files)
  let warned = ''
  const takeUp = (): boolean => {
    const { cert, key } = reread()
    const found = fingerprint({ cert, key })
    if (found === used) return false
    // Throws where the server would take them, and then refuse everybody.
    createSecureContext({ cert, key })
    server.setSecureContext({ cert, key })
    files.onTaken?.({ cert, key })
    used = found
    warned = ''
    return true
  }
  const look = (): void => {
    cancel = clock.startTimer(LOOK_EVERY_MS, look)
    try {
      if (takeUp()) logger.info({}, 'reloaded the API TLS certificate')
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
  let cancel = clock.startTimer(LOOK_EVERY_MS, look)
  const leave = reloads?.add('the API TLS certificate', takeUp)
  return () => {
    cancel()
    leave?.()
  }
}

function fingerprint({ cert, key }: TlsPair): string {
  return `${cert}${key}`
}
