import { options } from 'preact'
import { BASE, withoutBase } from '../data/base.ts'
import { createStore, useStore } from '../data/store.ts'

/** Where the browser is. */
export interface Route {
  readonly path: string
  readonly query: URLSearchParams
}

const route = createStore<Route>(typeof location === 'undefined' ? routeOf('/') : routeOf(here()))

function routeOf(href: string): Route {
  const { pathname, searchParams } = new URL(href, 'http://inspector')
  return { path: pathname, query: searchParams }
}

/** The address of the browser as the code writes it. */
export function here({ pathname, search }: Pick<URL, 'pathname' | 'search'> = location): string {
  return `${withoutBase(pathname) ?? pathname}${search}`
}

export function useRoute(): Route {
  return useStore(route)
}

/** For what happens later than a page is drawn. */
export function currentRoute(): Route {
  return route.get()
}

/** Goes to another page without loading it anew. `replace`: going back skips the page before. */
export function go(href: string, { replace = false } = {}): void {
  history[replace ? 'replaceState' : 'pushState'](null, '', href.startsWith('/') ? `${BASE}${href}` : href)
  arrive()
}

/** The same page with other parameters; null takes one away. */
export function withQuery({ path, query }: Route, changes: Readonly<Record<string, string | null>>): string {
  const next = new URLSearchParams(query)
  for (const [name, value] of Object.entries(changes)) {
    if (value === null || value === '') next.delete(name)
    else next.set(name, value)
  }
  const text = next.toString()
  return text === '' ? path : `${path}?${text}`
}

/** The same address at the moment that the page shows: links from a page of the past stay in the past. */
export function atThisMoment(href: string): string {
  const at = route.get().query.get('at')
  const { path, query } = routeOf(href)
  return at === null || query.has('at') ? href : withQuery({ path, query }, { at })
}

/** A link in a picture has no parts of an address, as one in text has. */
function anchorOf(link: HTMLAnchorElement | null | undefined): HTMLAnchorElement | null | undefined {
  if (!(link instanceof SVGAElement)) return link
  return Object.assign(document.createElement('a'), { href: link.getAttribute('href') })
}

/** In one place for all links, so that they also work when they are copied or opened in a new tab. */
function putLinksBelowBase(): void {
  const { vnode: before } = options
  options.vnode = vnode => {
    const props = vnode.props as { href?: unknown }
    if (vnode.type === 'a' && typeof props.href === 'string' && props.href.startsWith('/'))
      props.href = `${location.origin}${BASE}${props.href}`
    before?.(vnode)
  }
}

function arrive(): void {
  route.set(routeOf(here()))
}

/**
 * Links of the inspector change the page; all others, and those for a new tab, are the browser's business. What leads
 * back from the past has `data-now`.
 */
export function followLinks(): void {
  if (BASE !== '') putLinksBelowBase()
  window.addEventListener('popstate', arrive)
  document.addEventListener('click', event => {
    const link = anchorOf((event.target as Element | null)?.closest('a'))
    const isPlain = event.button === 0 && !event.metaKey && !event.ctrlKey && !event.shiftKey && !event.altKey
    if (!link || !isPlain || event.defaultPrevented || link.target !== '' || link.origin !== location.origin)
      return
    const path = withoutBase(link.pathname)
    if (path === undefined || path.startsWith('/api/') || link.hash !== '') return
    event.preventDefault()
    go(link.dataset['now'] === undefined ? atThisMoment(here(link)) : here(link))
    window.scrollTo(0, 0)
  })
}
