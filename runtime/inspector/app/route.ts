import { options } from 'preact'
import { BASE, withoutBase } from '../data/base.ts'
import { createStore, useStore } from '../data/store.ts'

/** The browser's current location. */
export interface Route {
  readonly path: string
  readonly query: URLSearchParams
}

const route = createStore<Route>(typeof location === 'undefined' ? routeOf('/') : routeOf(currentHref()))

function routeOf(href: string): Route {
  const { pathname, searchParams } = new URL(href, 'http://inspector')
  return { path: pathname, query: searchParams }
}

/** Returns the current path and query, without the base path. */
export function currentHref({ pathname, search }: Pick<URL, 'pathname' | 'search'> = location): string {
  return `${withoutBase(pathname) ?? pathname}${search}`
}

export function useRoute(): Route {
  return useStore(route)
}

/** Returns the current route, for code that runs outside rendering. */
export function currentRoute(): Route {
  return route.get()
}

/** Navigates without a page load. With `replace`, the current history entry is replaced. */
export function navigate(href: string, { replace = false } = {}): void {
  history[replace ? 'replaceState' : 'pushState'](null, '', href.startsWith('/') ? `${BASE}${href}` : href)
  syncRoute()
}

/** Opens another page at its top, as a link does. */
export function openPage(href: string): void {
  navigate(href)
  window.scrollTo(0, 0)
}

/** Returns the same page with changed query parameters. Null removes a parameter. */
export function withQuery({ path, query }: Route, changes: Readonly<Record<string, string | null>>): string {
  const next = new URLSearchParams(query)
  for (const [name, value] of Object.entries(changes)) {
    if (value === null || value === '') next.delete(name)
    else next.set(name, value)
  }
  const text = next.toString()
  return text === '' ? path : `${path}?${text}`
}

/** Adds the page's `at` parameter to a link, so that links from a historical view stay at that record. */
export function withPointInTime(href: string): string {
  const at = route.get().query.get('at')
  const { path, query } = routeOf(href)
  return at === null || query.has('at') ? href : withQuery({ path, query }, { at })
}

/** Unlike an HTML link, an SVG link has no URL properties such as `pathname`. */
function anchorOf(link: HTMLAnchorElement | null | undefined): HTMLAnchorElement | null | undefined {
  if (!(link instanceof SVGAElement)) return link
  return Object.assign(document.createElement('a'), { href: link.getAttribute('href') })
}

/** Prefixes all links with the base path, so that they also work when copied or opened in a new tab. */
function prefixLinksWithBase(): void {
  const { vnode: before } = options
  options.vnode = vnode => {
    const props = vnode.props as { href?: unknown }
    if (vnode.type === 'a' && typeof props.href === 'string' && props.href.startsWith('/'))
      props.href = `${location.origin}${BASE}${props.href}`
    before?.(vnode)
  }
}

function syncRoute(): void {
  route.set(routeOf(currentHref()))
}

/**
 * Handles inspector links with client-side navigation. The browser handles external links and new tabs. A link with
 * `data-now` leaves the historical view.
 */
export function followLinks(): void {
  if (BASE !== '') prefixLinksWithBase()
  window.addEventListener('popstate', syncRoute)
  document.addEventListener('click', event => {
    const link = anchorOf((event.target as Element | null)?.closest('a'))
    const isPlain = event.button === 0 && !event.metaKey && !event.ctrlKey && !event.shiftKey && !event.altKey
    if (!link || !isPlain || event.defaultPrevented || link.target !== '' || link.origin !== location.origin)
      return
    const path = withoutBase(link.pathname)
    if (path === undefined || path.startsWith('/api/') || link.hash !== '') return
    event.preventDefault()
    openPage(link.dataset['now'] === undefined ? withPointInTime(currentHref(link)) : currentHref(link))
  })
}
