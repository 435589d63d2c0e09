import { posix } from 'node:path'
import { isExternal } from './addresses.mjs'

/**
 * Returns a message for each link, image or script whose file or anchor the site lacks. It requests no other site.
 *
 * @param {ReadonlyMap<string, string>} pages the HTML of each page, by its path in the site
 * @param {ReadonlySet<string>} files the paths of all files of the site
 * @returns {string[]}
 */
export function findDeadLinks(pages, files) {
  const anchors = new Map([...pages].map(([page, html]) => [page, new Set(valuesOf('id|name', html))]))
  return [...pages].flatMap(([page, html]) =>
    [...new Set(valuesOf('href|src', html))].flatMap(link => {
      if (isExternal(link)) return []
      const [target, anchor] = link.split('#').map(decodeURIComponent)
      const file = target === '' ? page : posix.join(posix.dirname(page), target)
      if (target.startsWith('/') || !files.has(file)) return `${page} links to ${link}: no such file`
      return !anchor || anchors.get(file)?.has(anchor) ? [] : `${page} links to ${link}: no such anchor`
    }),
  )
}

/** Text cannot match, because its angle brackets are escaped. */
function valuesOf(attributes, html) {
  const attribute = new RegExp(`<[a-z][^<>]*?\\s(?:${attributes})="([^"]*)"`, 'g')
  return [...html.matchAll(attribute)].map(([, value]) => value)
}
