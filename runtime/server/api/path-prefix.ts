import type { FastifyRequest } from 'fastify'

// A proxy may serve central under a path prefix, such as https://tools.example/konor. The proxy may strip or retain
// the prefix, and central also stays reachable at its own address.

const PATH = /^(\/[\w~-][\w.~-]*)+$/

export function isPrefix(text: string): boolean {
  return text.length <= 256 && PATH.test(text)
}

/** Returns the path prefix that this request's browser uses. */
export function prefixOf({ headers }: FastifyRequest, publicPath = ''): string {
  const forwarded = String(headers['x-forwarded-prefix']).replace(/\/$/, '')
  return isPrefix(forwarded) ? forwarded : publicPath
}

export function withoutPrefix(url: string, publicPath = ''): string {
  if (publicPath === '' || !url.startsWith(publicPath)) return url
  const rest = url.slice(publicPath.length)
  if (rest.startsWith('/')) return rest
  return rest === '' || rest.startsWith('?') ? `/${rest}` : url
}
