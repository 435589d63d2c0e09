/** The source of randomness: the operating system in production, and a seeded stream in the simulator. */
export interface Random {
  /** Returns `sizeBytes` random bytes. They are cryptographically secure in production. */
  bytes(sizeBytes: number): Uint8Array
  /** A number in [0, 1). */
  fraction(): number
}
