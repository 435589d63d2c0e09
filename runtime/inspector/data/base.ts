/**
 * The inspector's base path behind a proxy, such as `/konor`. Usually empty. It is derived from the asset URLs that
 * central serves. Paths in the code omit it.
 */
export const BASE = /^https?:\/\/[^/]+(.*)\/assets\/[^/]+$/.exec(import.meta.url)?.[1] ?? ''

/** Strips the base path. Returns undefined for a path that belongs to another tool on this host. */
export function withoutBase(pathname: string): string | undefined {
  return `${pathname}/`.startsWith(`${BASE}/`) ? pathname.slice(BASE.length) || '/' : undefined
}
