import { createHash, createHmac } from 'node:crypto'

/** One key in the key ring. */
export interface RingSecret {
  /** A public ID that reveals nothing about the key. */
  readonly id: string
  /** ISO 8601 UTC. */
  readonly createdAt: string
  readonly secret: Uint8Array
}

/** A cluster's keys for sealed values. The newest encrypts, and all of them decrypt. */
export interface KeyRing {
  /** Absent if the ring has no file. */
  readonly file?: string
  /** Returns at least one key, newest last. Returns the same array until the ring changes. */
  secrets(): readonly RingSecret[]
  /** Reloads the ring, and returns whether another process changed it. */
  refresh(): boolean
  /** Adds a key, which becomes the encryption key. Absent if the ring is immutable. */
  add?(): Promise<RingSecret>
  /** Permanently removes a key. */
  remove?(id: string): Promise<void>
}

export const RING_SECRET_BYTES = 32

/** Returns advice on how to recover missing keys. */
export function lostKeyAdvice({ file }: Pick<KeyRing, 'file'>): string {
  return file === undefined ? 'specify their key file with --value-keys' : `restore their keys to ${file}`
}

export function ringSecret(createdAt: string, secret: Uint8Array): RingSecret {
  const id = createHash('sha256').update('konorkestra/ring-secret ').update(secret).digest('hex').slice(0, 8)
  return { id, createdAt, secret }
}

/** Derives a key from the cluster secret. Every central derives the same key without a file. */
export function derivedSecret(tokenSecret: Uint8Array): RingSecret {
  const secret = createHmac('sha256', tokenSecret).update('konorkestra/value-keys/v1').digest()
  return ringSecret('1970-01-01T00:00:00.000Z', secret)
}

/** The default ring if none is configured: a single key that never changes. */
export function derivedRing(tokenSecret: Uint8Array): KeyRing {
  const secrets = [derivedSecret(tokenSecret)]
  return { secrets: () => secrets, refresh: () => false }
}
