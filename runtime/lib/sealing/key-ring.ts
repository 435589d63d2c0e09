import { createHash, createHmac } from 'node:crypto'

/** One key that values are sealed with. */
export interface RingSecret {
  /** How people name it: it tells nothing of the key. */
  readonly id: string
  /** ISO 8601 UTC. */
  readonly createdAt: string
  readonly secret: Uint8Array
}

/** The keys of a cluster for sealed values: the newest seals, all of them open. */
export interface KeyRing {
  /** Absent where it has no file. */
  readonly file?: string
  /** The newest last, one at least; the same array as long as nothing changes. */
  secrets(): readonly RingSecret[]
  /** Looks whether somebody else changed it. Answers whether they did. */
  refresh(): boolean
  /** Adds a key, which seals from then on. Absent where the ring cannot change. */
  add?(): Promise<RingSecret>
  /** Takes a key away for good. */
  remove?(id: string): Promise<void>
}

export const RING_SECRET_BYTES = 32

/** What to do about keys that are missing. */
export function mendLost({ file }: Pick<KeyRing, 'file'>): string {
  return file === undefined ? 'specify their key file with --value-keys' : `restore their keys to ${file}`
}

export function ringSecret(createdAt: string, secret: Uint8Array): RingSecret {
  const id = createHash('sha256').update('konorkestra/ring-secret ').update(secret).digest('hex').slice(0, 8)
  return { id, createdAt, secret }
}

/** The one key that follows from the secret of a cluster: the same at each of its centrals, without a file. */
export function derivedSecret(tokenSecret: Uint8Array): RingSecret {
  const secret = createHmac('sha256', tokenSecret).update('konorkestra/value-keys/v1').digest()
  return ringSecret('1970-01-01T00:00:00.000Z', secret)
}

/** The ring of centrals that were given none: one key, which never changes. */
export function derivedRing(tokenSecret: Uint8Array): KeyRing {
  const secrets = [derivedSecret(tokenSecret)]
  return { secrets: () => secrets, refresh: () => false }
}
