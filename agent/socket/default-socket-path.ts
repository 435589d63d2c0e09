import { join } from 'node:path'

/** The inputs that determine the default path. */
export interface SocketHost {
  readonly environment: Readonly<Record<string, string | undefined>>
  /** The user ID, or undefined on a system without one. */
  readonly uid: number | undefined
}

const ROOT_PATH = '/run/konor/konor.sock'

/**
 * Returns `/run/konor/konor.sock` for root, otherwise `$XDG_RUNTIME_DIR/konor.sock`, or `/tmp/konor-UID.sock` if that
 * is unset.
 */
export function defaultSocketPath({ environment, uid }: SocketHost): string {
  if (uid === 0) return ROOT_PATH
  const folder = environment['XDG_RUNTIME_DIR']
  return folder ? join(folder, 'konor.sock') : `/tmp/konor-${uid ?? 'user'}.sock`
}

/** Returns `KONOR_SOCKET`, or the default path. */
export function chosenSocketPath(host: SocketHost): string {
  return host.environment['KONOR_SOCKET'] || defaultSocketPath(host)
}

export function thisSocketHost(): SocketHost {
  return { environment: process.env, uid: process.getuid?.() }
}
