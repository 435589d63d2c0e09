// Makes a page for each Markdown file, each other text file and each folder without a README.
import { posix } from 'node:path'
import { addressFrom, convertLink, copyOf, pageOf } from './addresses.mjs'
import { escapeHtml, renderCode, renderMarkdown } from './markdown.mjs'
import { readNavigation } from './navigation.mjs'

const CONTENTS = 'docs/README.md'

/** Search ranks these pages below the manual. */
const BACKGROUND = /^docs\/(adr\/|CHANGELOG|CONTRIBUTING)/

/**
 * Returns the data of `page.njk` for each page.
 *
 * @param {ReadonlyMap<string, string>} texts the text files, by their path in the repository
 * @param {readonly string[]} images
 */
export function makePages(texts, images) {
  const files = [...texts.keys(), ...images]
  const folders = new Set(
    files.flatMap(path => [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index + 1))),
  )
  const sections = readNavigation(texts.get(CONTENTS)).map(({ title, links }) => ({
    title,
    links: links.map(({ text, link }) => ({
      text,
      file: posix.join('docs', convertLink(link, CONTENTS, folders)),
    })),
  }))
  const pages = [
    ...[...texts].map(([path, text]) =>
      path.endsWith('.md') ? documentPage(path, text, folders) : filePage(path, text),
    ),
    ...[...folders]
      .filter(folder => !texts.has(`${folder}README.md`))
      .map(folder => folderPage(folder, [...folders, ...files])),
  ]
  return pages.map(page => ({
    ...page,
    root: '../'.repeat(page.file.split('/').length - 1),
    sections,
    openSection: sectionOf(page.file, sections),
  }))
}

/** A page that the navigation omits, such as an error's, belongs to the section of its folder's README. */
function sectionOf(file, sections) {
  const listing = wanted => sections.find(({ links }) => links.some(link => link.file === wanted))
  return (listing(file) ?? listing(posix.join(posix.dirname(file), 'index.html')) ?? sections[0]).title
}

function documentPage(path, text, folders) {
  const { html, headings } = renderMarkdown(text, link => convertLink(link, path, folders))
  return {
    file: pageOf(path),
    title: headings[0]?.text ?? path,
    html,
    outline: headings.filter(({ level }) => level === 2),
    searchWeight: BACKGROUND.test(path) ? 0.3 : 1,
  }
}

function filePage(path, text) {
  const [file, name] = [pageOf(path), posix.basename(path)]
  const download = `<a href="${escapeHtml(addressFrom(file, copyOf(path)))}" download="${escapeHtml(name)}">Download</a>`
  const code = renderCode(text, name.split('.').at(-1))
  return {
    file,
    title: name,
    html: `<h1>${escapeHtml(name)}</h1><p><code>${escapeHtml(path)}</code> · ${download}</p>${code}`,
  }
}

function folderPage(folder, paths) {
  const file = pageOf(folder)
  const items = paths
    .filter(path => `${posix.dirname(path)}/` === folder)
    .map(path => [addressFrom(file, pageOf(path)), path.slice(folder.length)].map(escapeHtml))
    .map(([address, name]) => `<li><a href="${address}">${name}</a></li>`)
  return { file, title: folder, html: `<h1>${escapeHtml(folder)}</h1><ul>${items.join('')}</ul>` }
}
