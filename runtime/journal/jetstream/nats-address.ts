import { KonorError } from '../../../actors/domain/errors/konor-error.ts'

/** The address of one log: its servers, and its name among their logs. */
export interface NatsAddress {
  /** Each is `host:port`. The client discovers the whole cluster from any one. */
  readonly servers: readonly string[]
  /** Lower-case letters, digits and `-`. Separates clusters that share servers. */
  readonly name: string
  /** A NATS credentials file. */
  readonly credsFile?: string
  /** The CA that must have signed the server certificates. Setting it enforces TLS. */
  readonly tlsCaFile?: string
}

export function isNatsUrl(url: string): boolean {
  return url.startsWith('nats://')
}

/** Further address options. Undefined ones are omitted. */
interface AddressOptions {
  readonly name: string | undefined
  readonly credsFile?: string | undefined
  readonly tlsCaFile?: string | undefined
}

/** Parses `nats://H:P[,nats://H:P…]`. The scheme is optional after the first server. Throws `KONOR_CLI_USAGE`. */
export function natsAddressOf(
  url: string,
  { name = 'konor', credsFile, tlsCaFile }: AddressOptions,
): NatsAddress {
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
