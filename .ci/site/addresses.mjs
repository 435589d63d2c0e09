// Maps the repository's paths to the site's files. The site mirrors the repository's folders.
import { posix } from 'node:path'

/** @param {string} path */
export const isImage = path => /\.(png|jpe?g|gif|svg|webp)$/.test(path)

/**
 * Returns the place of a file's unchanged copy. The upload to GitHub Pages omits names that start with a dot.
 *
 * @param {string} path
 */
export const copyOf = path => path.replaceAll(/(?<=^|\/)\./g, 'dot-')

/**
 * Returns the file that shows a path. A folder's path ends with `/`.
 *
 * @param {string} path
 */
export function pageOf(path) {
  if (isImage(path)) return copyOf(path)
  return `${copyOf(path)
    .replace(/(?<=^|\/)README\.md$|(?<=\/)$/, 'index')
    .replace(/\.md$/, '')}.html`
}

/**
 * Returns the address of a site file, relative to a page, so that the site works under any base path.
 *
 * @param {string} page
 * @param {string} file
 */
export const addressFrom = (page, file) => posix.relative(`/${posix.dirname(page)}`, `/${file}`)

/** @param {string} address */
export const isExternal = address => /^([a-z][a-z\d+.-]*:|\/\/)/i.test(address)

/**
 * Converts a link as it is written in a Markdown file.
 *
 * @param {string} link
 * @param {string} source the Markdown file's path
 * @param {ReadonlySet<string>} folders paths that end with `/`
 */
export function convertLink(link, source, folders) {
  if (isExternal(link) || /^[#/]/.test(link)) return link
  const [target, anchor] = link.split(/(?=#)/)
  const path = posix.join(posix.dirname(source), target)
  if (path.startsWith('../')) return link
  return addressFrom(pageOf(source), pageOf(folders.has(`${path}/`) ? `${path}/` : path)) + (anchor ?? '')
}
