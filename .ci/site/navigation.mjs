import { markdown, textOf } from './markdown.mjs'

/** @typedef {{ title: string, links: { text: string, link: string }[] }} Section */

/**
 * Reads the navigation from the table of contents, `docs/README.md`. Each heading with links in its lists or tables is
 * a section. Links in paragraphs are omitted.
 *
 * @param {string} text
 * @returns {Section[]}
 */
export function readNavigation(text) {
  const sections = []
  const tokens = markdown.parse(text, {})
  for (const [index, { type, level, children }] of tokens.entries()) {
    if (type !== 'inline') continue
    if (tokens[index - 1].type === 'heading_open') sections.push({ title: textOf(children), links: [] })
    else if (level > 1) sections.at(-1)?.links.push(...linksIn(children))
  }
  return sections.filter(({ links }) => links.length > 0)
}

function linksIn(tokens) {
  return tokens.flatMap((token, start) => {
    if (token.type !== 'link_open') return []
    const end = tokens.findIndex(({ type }, index) => index > start && type === 'link_close')
    const text = textOf(tokens.slice(start, end))
    const isCode = tokens[start + 1].type === 'code_inline'
    return {
      text: isCode ? text : text.replace(/^./, first => first.toUpperCase()),
      link: token.attrGet('href'),
    }
  })
}
