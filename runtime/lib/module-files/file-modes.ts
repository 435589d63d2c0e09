const PROGRAM_START = /^(\uFEFF?#!|\u007FELF)/
const PRIVATE_KEY = /^\s*-----BEGIN [A-Z ]*PRIVATE KEY-----/

/** The mode of an offer's file that `spec.modes` does not list. OpenSSH refuses a key that others can read. */
export function defaultMode(bytes: Uint8Array): number {
  const head = Buffer.from(bytes.subarray(0, 64)).toString()
  if (PROGRAM_START.test(head)) return 0o755
  return PRIVATE_KEY.test(head) ? 0o600 : 0o644
}

/**
 * The mode to send for a file on disk, or undefined if the default applies. Write bits of group and others depend on
 * the umask, so they are dropped. Git records only the executable bit.
 */
export function packedMode(bytes: Uint8Array, onDisk: number, isFromGit: boolean): string | undefined {
  const usual = defaultMode(bytes)
  const mode = isFromGit ? (onDisk & 0o100 ? 0o755 : 0o644) : (onDisk & 0o755) | 0o400
  // Windows and many archives lose modes, so 644 does not override a default.
  if (mode === 0o644 || mode === usual) return undefined
  return (usual === 0o755 ? mode | 0o100 : mode).toString(8)
}
