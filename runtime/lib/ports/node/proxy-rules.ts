import { BlockList, isIP } from 'node:net'

export type Variables = Readonly<Record<string, string | undefined>>

/** This machine, and the services of a Kubernetes cluster. A proxy can reach neither. */
const ALWAYS_DIRECT = ['localhost', '127.0.0.0/8', '::1', '0.0.0.0', '::', 'svc', 'cluster.local']

/** The proxy for a request, from `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY`. Undefined means a direct connection. */
export function proxyFor(target: URL, variables: Variables): URL | undefined {
  const proxy = proxyIn(readVariable(variables, `${target.protocol.slice(0, -1)}_proxy`))
  if (proxy === undefined) return undefined
  const host = target.hostname.replaceAll(/^\[|\]$|\.$/g, '')
  const port = target.port || (target.protocol === 'https:' ? '443' : '80')
  const exceptions = [
    ...ALWAYS_DIRECT,
    ...readVariable(variables, 'no_proxy')
      .toLowerCase()
      .split(/[\s,]+/),
  ]
  return exceptions.some(exception => matches(exception, host, port)) ? undefined : proxy
}

/** Returns a warning for each variable that is not an HTTP proxy URL. Omits the value, which may contain a password. */
export function proxyWarnings(variables: Variables): readonly string[] {
  return ['https_proxy', 'http_proxy']
    .filter(
      name => readVariable(variables, name) !== '' && proxyIn(readVariable(variables, name)) === undefined,
    )
    .map(
      name =>
        `${name.toUpperCase()} is ignored for HTTP requests: expected http[s]://[USER:PASSWORD@]HOST:PORT`,
    )
}

/** The lower-case name wins, as in curl and Git. */
function readVariable(variables: Variables, name: string): string {
  return (variables[name] || variables[name.toUpperCase()] || '').trim()
}

function proxyIn(text: string): URL | undefined {
  const url = text === '' ? null : URL.parse(text.includes('://') ? text : `http://${text}`)
  return url !== null && /^https?:$/.test(url.protocol) ? url : undefined
}

/** An exception is `*`, a domain with its subdomains, an IP address or a CIDR range. Each may end with a port. */
function matches(exception: string, host: string, port: string): boolean {
  if (exception === '*') return true
  const [, name = exception, ownPort = port] =
    /^\[(.+)\](?::(\d+))?$/.exec(exception) ?? /^([^:]+):(\d+)$/.exec(exception) ?? []
  if (ownPort !== port) return false
  if (isIP(host) !== 0) return isInRange(name, host)
  const domain = name.replaceAll(/^\*?\.|\.$/g, '')
  return domain !== '' && `.${host}`.endsWith(`.${domain}`)
}

function isInRange(range: string, address: string): boolean {
  const [, network = '', prefix] = /^([^/]+)(?:\/(\d{1,3}))?$/.exec(range) ?? []
  const bitsMax = isIP(network) === 4 ? 32 : 128
  const bits = Number(prefix ?? bitsMax)
  if (isIP(network) === 0 || bits > bitsMax) return false
  const list = new BlockList()
  list.addSubnet(network, bits, familyOf(network))
  return list.check(address, familyOf(address))
}

function familyOf(address: string): 'ipv4' | 'ipv6' {
  return isIP(address) === 4 ? 'ipv4' : 'ipv6'
}
