// Renders Markdown with GitHub's anchors, tables and Mermaid blocks.
import GithubSlugger from 'github-slugger'
import highlighter from 'highlight.js'
import MarkdownIt from 'markdown-it'

/** @typedef {{ level: number, text: string, id: string }} Heading */

/** Comments and these tags are HTML. Any other text in angle brackets, such as `<NAME>`, stays text. */
const HTML = /(<!--[^]*?-->|<\/?(?:br|details|summary|kbd|sub|sup)\s*\/?>|<a (?:id|name)="[^"]*">|<\/a>)/

/** Highlighting makes a text several times larger. */
const HIGHLIGHTED_CHARACTERS_MAX = 100_000

export const markdown = new MarkdownIt({ html: true })
export const { escapeHtml } = markdown.utils

const { rules } = markdown.renderer
rules.html_inline = rules.html_block = (tokens, index) =>
  tokens[index].content
    .split(HTML)
    .map((part, place) => (place % 2 === 0 ? escapeHtml(part) : part.replace(/^<!--[^]*/, '')))
    .join('')
rules.fence = (tokens, index) => renderCode(tokens[index].content, tokens[index].info.split(' ')[0])
rules.table_open = () => '<div class="table" tabindex="0"><table>'
rules.table_close = () => '</table></div>'

/**
 * @param {string} code
 * @param {string} language
 */
export function renderCode(code, language) {
  if (language === 'mermaid') return `<pre class="diagram" data-pagefind-ignore>${escapeHtml(code)}</pre>`
  const isHighlighted = highlighter.getLanguage(language) && code.length <= HIGHLIGHTED_CHARACTERS_MAX
  const html = isHighlighted ? highlighter.highlight(code, { language }).value : escapeHtml(code)
  return `<pre tabindex="0"><code>${html}</code></pre>`
}

/**
 * Returns the text of inline tokens, without markup.
 *
 * @param {readonly { type: string, content: string }[]} tokens
 */
export const textOf = tokens =>
  tokens.map(({ type, content }) => (type === 'text' || type === 'code_inline' ? content : '')).join('')

/**
 * @param {string} text
 * @param {(link: string) => string} convertLink
 * @returns {{ html: string, headings: Heading[] }}
 */
export function renderMarkdown(text, convertLink) {
  const tokens = markdown.parse(text, {})
  const slugger = new GithubSlugger()
  const headings = []
  for (const [index, token] of tokens.entries()) {
    if (token.type === 'heading_open') {
      const heading = textOf(tokens[index + 1].children)
      token.attrSet('id', slugger.slug(heading))
      headings.push({ level: Number(token.tag[1]), text: heading, id: token.attrGet('id') })
    }
    for (const child of token.children ?? [])
      for (const name of ['href', 'src'])
        if (child.attrGet(name) !== null) child.attrSet(name, convertLink(child.attrGet(name)))
  }
  return { html: markdown.renderer.render(tokens, markdown.options, {}), headings }
}
