import { MANIFEST_BYTES_MAX } from '../manifest/manifest-bounds.ts'
import { traceIdOf } from '../../../actors/vocabulary/trace-id.ts'
import type { Random } from '../../lib/ports/random.ts'

/**
 * Largest body that holds the manifests of one job as JSON text, in which a quote and the end of a line take two
 * characters. The text itself is measured when it is read.
 */
export const MANIFEST_BODY_BYTES_MAX = 2 * MANIFEST_BYTES_MAX + 1024 * 1024
/** Largest body of every other route. A single value may not be larger. */
export const BODY_BYTES_MAX = 1024 * 1024
/** Items of a page when the request does not say, and at most. */
export const PAGE_ITEMS_DEFAULT = 100
export const PAGE_ITEMS_MAX = 1000
/** Longest `Prefer: wait`: longer ones are shortened, and the answer says so in `Preference-Applied`. */
export const PREFER_WAIT_SECONDS_MAX = 60
/** How long `?index=` and `?fresh=true` may hold a request before it fails. */
export const INDEX_WAIT_MS_MAX = 10_000
/** Event streams at once of one client; of all together there are as many as connections. */
export const EVENT_STREAMS_PER_CLIENT_MAX = 64
/** How long a reader's socket may stay full before its stream is closed. */
export const EVENT_STALL_MS_MAX = 60_000
/** Connections at once; further ones are closed before they say anything. */
export const CONNECTIONS_MAX = 10_000
/** Silence on an event stream is broken by a comment this often. */
export const EVENT_HEARTBEAT_MS = 15_000
/** Requests of one key per second, unless the operator says otherwise. */
export const RATE_LIMIT_PER_SECOND_DEFAULT = 5_000
/** Requests without a valid key, of one address per minute, before the answer is 429 instead of 401. */
export const DENIED_PER_MINUTE_MAX = 120
/** How long a request may take to arrive wholly: a slow sender costs itself only. */
export const REQUEST_RECEIVE_MS_MAX = 60_000
/** Longest percent-encoded ConfigSet path in a URL. */
export const URL_PATH_LENGTH_MAX = 3 * 1024
/** Longest Konor-Message, decoded. */
export const MESSAGE_LENGTH_MAX = 200
/** Longest Idempotency-Key. */
export const IDEMPOTENCY_KEY_LENGTH_MAX = 255

/** Several manifest files in one body, so that errors can name the file: `{ sources: [{ file, text }] }`. */
export const SOURCES_MEDIA_TYPE = 'application/vnd.konor.sources+json'

/**
 * The trace context that a request goes on with: the caller's trace with a span of our own, or a new trace when the
 * caller sent none or a malformed one (W3C Trace Context, section 3.2: a malformed one is ignored).
 */
export function continueTrace(received: string | undefined, random: Random): string {
  const traceId = traceIdOf(received)
  const [version, , , given = ''] = received?.split('-') ?? []
  // Of the flags of a higher version, only `sampled` is known.
  const known = version === '00' ? given : `0${Number.parseInt(given, 16) & 1}`
  const flags = traceId === undefined ? '01' : known
  return `00-${traceId ?? hex(random, 16)}-${hex(random, 8)}-${flags}`
}

/** The `tracestate` of a client that began a trace and exports no span: the span of its request is the root then. */
export function rootState(traceparent: string): string {
  return `konor=${traceparent.split('-')[2]}`
}

function hex(random: Random, sizeBytes: number): string {
  return Buffer.from(random.bytes(sizeBytes)).toString('hex')
}

/** Whether an address stays on this machine: 127.0.0.0/8, ::1, or the name that stands for them. */
export function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || /^127(\.(25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)){3}$/.test(host)
}

/** Whether nobody on the way can read what is sent there: by TLS, or on this machine. */
export function isSafeWay({ protocol, hostname }: URL): boolean {
  return protocol === 'https:' || (protocol === 'http:' && isLoopback(hostname.replaceAll(/^\[|\]$/g, '')))
}
/** A state file that a client sends. In base64 it fits a manifest body. */
export const ENGINE_STATE_BYTES_MAX = 24 * 1024 * 1024
