import { KonorError } from '../../../actors/domain/errors/konor-error.ts'

/** How a client authenticates, and how it verifies the servers. Each TLS option enforces TLS. */
export interface NatsAccess {
  /** A JWT and its seed, for operator mode. */
  readonly credsFile?: string | undefined
  /** The seed of a user's NKey. */
  readonly nkeyFile?: string | undefined
  readonly user?: string | undefined
  /** The password of `user`, or a token if there is no user. */
  readonly passwordFile?: string | undefined
  /** The CA that must have signed the server certificates. */
  readonly tlsCaFile?: string | undefined
  readonly tlsCertFile?: string | undefined
  readonly tlsKeyFile?: string | undefined
  /** For servers with `handshake_first`. */
  readonly isTlsFirst?: boolean | undefined
}

/** The address of one log: its servers, and its name among their logs. */
export interface NatsAddress extends NatsAccess {
  /** Each is `host:port`. The client discovers the whole cluster from any one. */
  readonly servers: readonly string[]
  /** Lower-case letters, digits and `-`. Separates clusters that share servers. */
  readonly name: string
  readonly requiresTls?: boolean
  /** The password or token in the URL. It is a function, so that a serialized address does not contain it. */
  readonly password?: () => string
}

const SERVER = /^(?:(nats|tls):\/\/(?:(.+)@)?)?(\[[0-9a-fA-F:.]+\]|[^:/\s@?#]+)(?::(\d{1,5}))?\/?$/

/** Also true for a mistyped URL, which may contain a password and must not become a directory name. */
export function isNatsUrl(url: string): boolean {
  return /^\s*(?!sqlite:)(?:[a-z][\w+-]+:\/\/|(?:nats|tls):\/|[^/\\:]{2,}:[^/\\]*@)/i.test(url)
}

/**
 * Parses `nats://[USER:PASSWORD@|TOKEN@]HOST:PORT[,…]`. The scheme `tls://` enforces TLS. The scheme is optional after
 * the first server. Throws `KONOR_CLI_USAGE`, which never quotes the URL.
 */
export function natsAddressOf(
  url: string,
  { name = 'konor', ...access }: NatsAccess & { readonly name: string | undefined },
): NatsAddress {
  if (!/^[a-z0-9][a-z0-9-]{0,62}$/.test(name)) {
    const expected = 'a journal name must be at most 63 lowercase letters, digits and hyphens'
    throw usage(`${expected}, got ${JSON.stringify(name)}`)
  }
  const servers = url.split(',').map(serverOf)
  const [login, other] = new Set(servers.flatMap(server => server.login ?? []))
  if (other !== undefined) throw usage('all servers in the NATS URL must have the same credentials')
  checkAccess(access, login)
  const { tlsCaFile, tlsCertFile, isTlsFirst = false } = access
  return {
    ...access,
    ...(login === undefined ? {} : credentialsOf(login)),
    servers: servers.map(({ hostPort }) => hostPort),
    name,
    requiresTls: isTlsFirst || (tlsCaFile ?? tlsCertFile) !== undefined || servers.some(({ isTls }) => isTls),
  }
}

function serverOf(part: string, index: number) {
  const [, scheme, login, host, port = '4222'] = SERVER.exec(part.trim()) ?? []
  if (host !== undefined && Number(port) <= 65_535)
    return { hostPort: `${host}:${port}`, login, isTls: scheme === 'tls' }
  throw usage(
    `server ${index + 1} of the NATS URL is invalid: expected nats://HOST:PORT[,…] or tls://HOST:PORT[,…]. Percent-encode a password in the URL`,
  )
}

function credentialsOf(login: string): Pick<NatsAddress, 'user' | 'password'> {
  const colon = login.indexOf(':')
  try {
    const password = decodeURIComponent(login.slice(colon + 1))
    return {
      user: colon < 0 ? undefined : decodeURIComponent(login.slice(0, colon)),
      password: () => password,
    }
  } catch {
    throw usage('the credentials in the NATS URL are not percent-encoded: write % as %25')
  }
}

function checkAccess(access: NatsAccess, login: string | undefined): void {
  const methods = Object.entries({
    'credentials in the NATS URL': login,
    '--nats-password-file': access.passwordFile,
    '--nats-nkey': access.nkeyFile,
    '--nats-creds': access.credsFile,
  }).flatMap(([method, value]) => (value === undefined ? [] : [method]))
  if (methods.length > 1) throw usage(`use only one of: ${methods.join(', ')}`)
  if (access.user !== undefined && access.passwordFile === undefined)
    throw usage('--nats-user requires --nats-password-file')
  if ((access.tlsCertFile === undefined) !== (access.tlsKeyFile === undefined))
    throw usage('--nats-tls-cert and --nats-tls-key must be used together')
}

function usage(message: string): KonorError {
  return new KonorError('KONOR_CLI_USAGE', message)
}
