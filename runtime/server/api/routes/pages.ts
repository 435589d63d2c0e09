import { createHash } from 'node:crypto'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { INSPECTOR_SECTIONS } from '../../../core/contract/inspector-sections.ts'
import type { ApiContext } from '../api-context.ts'
import { prefixOf } from '../path-prefix.ts'
import { PageFile } from '../page-files.ts'

const NAMED = /^https?:\/\/[a-z0-9.-]+(:\d+)?$/
const NUMBERED = /^(https?:\/\/)\[[0-9a-f:.]+\](:\d+)?$/

/**
 * Converts a central's URL to a CSP source. CSP cannot express IPv6 addresses, so those match only by scheme and port.
 */
function sourceOf(url: string): readonly string[] {
  if (NAMED.test(url)) return [url]
  const [, scheme, port = ''] = NUMBERED.exec(url) ?? []
  return scheme === undefined ? [] : [`${scheme}*${port}`]
}

/**
 * The inspector runs only its own files and talks to this central. It contacts other centrals only to check that they
 * are up.
 */
function contentSecurityPolicy(others: readonly string[]): string {
  return [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "img-src 'self' data:",
    "font-src 'self'",
    ["connect-src 'self'", ...new Set(others.flatMap(sourceOf))].join(' '),
    "worker-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
  ].join('; ')
}

/** Matches names with a content hash, such as `main-VKNPEB76.css`. These files are immutable. */
const HASHED = /-[A-Z0-9]{8}\./
const CACHE_FOREVER = 'public, max-age=31536000, immutable'
/** Cached, but revalidated by ETag on each use. */
const REVALIDATE = 'no-cache'

const NOT_BUILT = `Central is running, but the inspector was not built.

Run "npm install && npm run build" in the checkout, then restart central.
Until then, use "konor get groups" and "konor watch".
`

/** Pages are omitted from the OpenAPI document. They contain no data, so they need no key. */
const schema = { access: 'public', hide: true, security: [] } as const

/** Serves the inspector, a single-page app, and its assets. */
export function pageRoutes(app: FastifyInstance, { pages, centrals, options }: ApiContext): void {
  const policy = (): string => contentSecurityPolicy(centrals?.urls() ?? [])
  const index = pages.get('index.html')
  const sendIndex = async (request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> =>
    index === undefined
      ? reply.status(503).type('text/plain; charset=utf-8').send(NOT_BUILT)
      : sendFile(
          request,
          reply,
          withPrefix(prefixOf(request, options.publicPath), index),
          REVALIDATE,
          policy(),
        )
  const sections = INSPECTOR_SECTIONS.flatMap(({ path }) => (path === '/' ? [path] : [path, `${path}/*`]))
  for (const url of ['/sign-in', ...sections]) app.get(url, { schema }, sendIndex)

  app.get<{ Params: { readonly file: string } }>('/assets/:file', { schema }, async (request, reply) => {
    const { file: name } = request.params
    const file = pages.get(`assets/${name}`)
    if (file === undefined)
      throw new KonorError('KONOR_API_NOT_FOUND', 'inspector file not found: reload the page')
    return sendFile(request, reply, file, HASHED.test(name) ? CACHE_FOREVER : REVALIDATE)
  })

  // The few top-level files from the build, such as the icon.
  for (const [name, file] of pages)
    if (!name.includes('/') && file !== index)
      app.get(`/${name}`, { schema }, async (request, reply) => sendFile(request, reply, file, REVALIDATE))
}

/** The page derives its base path from its asset URLs. */
function withPrefix(prefix: string, index: PageFile): PageFile {
  if (prefix === '') return index
  return new PageFile(
    'index.html',
    Buffer.from(index.body.toString().replaceAll('"/assets/', `"${prefix}/assets/`)),
  )
}

async function sendFile(
  { headers }: FastifyRequest,
  reply: FastifyReply,
  file: PageFile,
  cacheControl: string,
  policy = contentSecurityPolicy([]),
): Promise<FastifyReply> {
  const entityTag = tagOf(file, policy)
  reply.headers({
    'Cache-Control': cacheControl,
    'Content-Security-Policy': policy,
    ETag: entityTag,
    Vary: 'Accept-Encoding',
  })
  if (headers['if-none-match'] === entityTag) return reply.status(304).send()
  const encoding = file.encodingFor(headers['accept-encoding'])
  reply.type(file.type)
  if (encoding === undefined) return reply.send(file.body)
  return reply.header('Content-Encoding', encoding).send(await file.encoded(encoding))
}

/** A browser caches the CSP with the page, so the ETag must change with the policy. */
function tagOf({ entityTag }: PageFile, policy: string): string {
  const hash = createHash('sha256').update(policy).digest('base64url').slice(0, 8)
  return entityTag.replace(/"$/, `-${hash}"`)
}
