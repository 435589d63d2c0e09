/**
 * The path that the inspector stands below behind a proxy, such as `/konor`; mostly empty. Central names it in the
 * addresses of the page's own files. All addresses in the code are written without it.
 */
export const BASE = /^https?:\/\/[^/]+(.*)\/assets\/[^/]+$/.exec(import.meta.url)?.[1] ?? ''

/** A path of the browser as the code writes it; undefined for one of another tool on this host. */
export function withoutBase(pathname: string): string | undefined {
  return `${pathname}/`.startsWith(`${BASE}/`) ? pathname.slice(BASE.length) || '/' : undefined
}
