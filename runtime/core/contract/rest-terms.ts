import { MANIFEST_BYTES_MAX } from '../manifest/manifest-bounds.ts'
import { traceIdOf } from '../../../actors/domain/trace-id.ts'
import type { Random } from '../../lib/ports/random.ts'

/**
 * Maximum body size for one job's manifests as JSON, where quotes and newlines take two characters. The manifest text
 * has its own limit.
 */
export const MANIFEST_BODY_BYTES_MAX = 2 * MANIFEST_BYTES_MAX + 1024 * 1024
/** Maximum body size for all other routes, and therefore for a single value. */
export const BODY_BYTES_MAX = 1024 * 1024
/** On the retry of a write, the milliseconds since its first attempt. */
export const ELAPSED_HEADER = 'konor-elapsed-ms'
/** The default and maximum page size. */
export const PAGE_ITEMS_DEFAULT = 100
export const PAGE_ITEMS_MAX = 1000
/** Maximum `Prefer: wait`. Longer waits are capped, and `Preference-Applied` reports the value used. */
export const PREFER_WAIT_SECONDS_MAX = 60
/** How long `?index=` and `?fresh=true` may block a request before it fails. */
export const INDEX_WAIT_MS_MAX = 10_000
/** Maximum number of concurrent event streams per client. The total is limited only by connections. */
export const EVENT_STREAMS_PER_CLIENT_MAX = 64
/** How long a reader's socket may stay full before its stream is closed. */
export const EVENT_STALL_MS_MAX = 60_000
/** Maximum number of concurrent connections. Further ones are closed immediately. */
export const CONNECTIONS_MAX = 10_000
/** Interval of keep-alive comments on an idle event stream. */
export const EVENT_HEARTBEAT_MS = 15_000
/** Default rate limit per API key. */
export const RATE_LIMIT_PER_SECOND_DEFAULT = 5_000
/** Unauthenticated requests per IP address and minute before the status changes from 401 to 429. */
export const DENIED_PER_MINUTE_MAX = 120
/** Time limit for receiving a whole request, so that a slow sender affects only itself. */
export const REQUEST_RECEIVE_MS_MAX = 60_000
export const URL_PATH_LENGTH_MAX = 3 * 1024
export const IDEMPOTENCY_KEY_LENGTH_MAX = 255

/** Several manifest files in one body, so that errors can name the file: `{ sources: [{ file, text }] }`. */
export const SOURCES_MEDIA_TYPE = 'application/vnd.konor.sources+json'

/**
 * Continues the caller's trace with a new span. Starts a new trace if the header is missing or malformed (W3C Trace
 * Context, section 3.2).
 */
export function continueTrace(received: string | undefined, random: Random): string {
  const traceId = traceIdOf(received)
  const [version, , , given = ''] = received?.split('-') ?? []
  // For a higher version, only the `sampled` flag is understood.
  const known = version === '00' ? given : `0${Number.parseInt(given, 16) & 1}`
  const flags = traceId === undefined ? '01' : known
  return `00-${traceId ?? hex(random, 16)}-${hex(random, 8)}-${flags}`
}

/**
 * Returns the `tracestate` for a client that starts a trace but exports no span. The request's span then becomes the
 * root.
 */
export function rootState(traceparent: string): string {
  return `konor=${traceparent.split('-')[2]}`
}

function hex(random: Random, sizeBytes: number): string {
  return Buffer.from(random.bytes(sizeBytes)).toString('hex')
}

/** Returns true for 127.0.0.0/8, ::1 and `localhost`. */
export function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || /^127(\.(25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)){3}$/.test(host)
}

/** Returns true if traffic to the URL is protected by TLS or stays on this machine. */
export function isSecureUrl({ protocol, hostname }: URL): boolean {
  return protocol === 'https:' || (protocol === 'http:' && isLoopback(hostname.replaceAll(/^\[|\]$/g, '')))
}
/** Maximum size of an uploaded state file. In base64 it fits in a manifest body. */
export const ENGINE_STATE_BYTES_MAX = 24 * 1024 * 1024

/** Maximum ConfigSets and groups in one comparison. */
export const SIDES_MAX = 12

/**
 * With this in `Prefer`, `keepEdits=true` counts as the default. The CLI always sends that option, because a central
 * up to 0.9.0 would end the edits without it. Such a central ignores the preference, but would refuse a new option.
 */
export const DEFAULT_MERGE_PREFERENCE = 'keep-edits=default'

/** Part of the error for a selector that removes running processes. The CLI adds its own command. */
export const LOST_NODES_ADVICE =
  'These processes would lose their values at once. Correct `spec.nodes`, or stop them first.'

/**
 * The message that identifies a write of the Terraform provider, also that of 0.9.0. Terraform's plan converges only if
 * such a write ends every edit. It fails instead if it would end a mitigation.
 */
export const TERRAFORM_MESSAGE = 'terraform apply'
