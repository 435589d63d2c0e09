import type { FastifyRequest } from 'fastify'

// Behind a proxy central may stand below a path, as at https://tools.example/konor. The proxy may take that path off
// or leave it on, and central is still reached at its own address too.

const PATH = /^(\/[\w~-][\w.~-]*)+$/

export function isPrefix(text: string): boolean {
  return text.length <= 256 && PATH.test(text)
}

/** The path before all addresses, as the browser of this request has it. */
export function prefixOf({ headers }: FastifyRequest, publicPath = ''): string {
  const told = String(headers['x-forwarded-prefix']).replace(/\/$/, '')
  return isPrefix(told) ? told : publicPath
}

export function withoutPrefix(url: string, publicPath = ''): string {
  if (publicPath === '' || !url.startsWith(publicPath)) return url
  const rest = url.slice(publicPath.length)
  if (rest.startsWith('/')) return rest
  return rest === '' || rest.startsWith('?') ? `/${rest}` : url
}
