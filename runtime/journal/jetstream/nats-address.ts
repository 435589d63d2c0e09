import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'

/** How one log is found: its servers, and its name among the logs that they keep. */
export interface NatsAddress {
  /** `host:port` each; any of them leads to all. */
  readonly servers: readonly string[]
  /** Lower-case letters, digits and `-`: parts clusters that share servers. */
  readonly name: string
  /** A credentials file of NATS. */
  readonly credsFile?: string
  /** The authority that must have signed the certificates of the servers; with it, only TLS is spoken. */
  readonly tlsCaFile?: string
}

/** Whether a journal's URL names servers of NATS. */
export function isNatsUrl(url: string): boolean {
  return url.startsWith('nats://')
}

/** What else is known of a log; what is undefined is left out. */
interface Given {
  readonly name: string | undefined
  readonly credsFile?: string | undefined
  readonly tlsCaFile?: string | undefined
}

/** Reads `nats://H:P[,nats://H:P…]`; the scheme may be left out after the first. Throws `KONOR_CLI_USAGE`. */
export function natsAddressOf(url: string, { name = 'konor', credsFile, tlsCaFile }: Given): NatsAddress {
  if (!/^[a-z0-9][a-z0-9-]{0,62}$/.test(name)) {
    const expected = 'a journal name must be at most 63 lowercase letters, digits and hyphens'
    throw new KonorError('KONOR_CLI_USAGE', `${expected}, got ${JSON.stringify(name)}`)
  }
  return {
    servers: url.split(',').map(serverOf),
    name,
    ...(credsFile === undefined ? {} : { credsFile }),
    ...(tlsCaFile === undefined ? {} : { tlsCaFile }),
  }
}

function serverOf(part: string): string {
  const [, host, port = '4222'] =
    /^(?:nats:\/\/)?(\[[0-9a-fA-F:.]+\]|[^:/\s@]+)(?::(\d{1,5}))?\/?$/.exec(part.trim()) ?? []
  if (host !== undefined && Number(port) <= 65_535) return `${host}:${port}`
  throw new KonorError('KONOR_CLI_USAGE', `expected nats://HOST:PORT[,…], got ${JSON.stringify(part)}`)
}
