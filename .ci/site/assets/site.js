// Starts the search, the menu, the headings' links and the diagrams.
const root = new URL('..', import.meta.url)
const isDark = matchMedia('(prefers-color-scheme: dark)').matches
if (isDark) document.documentElement.dataset.pfTheme = 'dark'

const search = document.createElement('pagefind-config')
search.setAttribute('bundle-path', `${root.pathname}pagefind/`)
search.setAttribute('base-url', root.pathname)
document.body.prepend(search)
void loadScript('pagefind/pagefind-component-ui.js')

const menu = document.querySelector('.menu')
menu.addEventListener('click', () => {
  menu.setAttribute('aria-expanded', String(document.body.classList.toggle('has-menu')))
})
document.querySelector('.pages [open] [aria-current]')?.scrollIntoView({ block: 'nearest' })

for (const heading of document.querySelectorAll('main :is(h2, h3, h4)[id]')) {
  const link = {
    href: `#${heading.id}`,
    className: 'anchor',
    textContent: '#',
    ariaLabel: 'Link to this section',
  }
  heading.append(Object.assign(document.createElement('a'), link))
}

/** A wide diagram shrinks to this share of its size, and then scrolls. */
const DIAGRAM_SCALE_MIN = 0.7

const diagrams = [...document.querySelectorAll('.diagram')]
if (diagrams.length > 0) {
  await loadScript('assets/mermaid.min.js')
  const { mermaid } = globalThis
  mermaid.initialize({
    startOnLoad: false,
    theme: isDark ? 'dark' : 'default',
    gantt: { useWidth: 840, fontSize: 13 },
  })
  for (const [index, diagram] of diagrams.entries()) {
    try {
      diagram.innerHTML = (await mermaid.render(`_diagram${index}`, diagram.textContent)).svg
      const picture = diagram.querySelector('svg')
      picture.style.minWidth = `${picture.viewBox.baseVal.width * DIAGRAM_SCALE_MIN}px`
      diagram.dataset.state = 'drawn'
    } catch (error) {
      diagram.prepend(`This diagram has an error: ${error.message}\n\n`)
      diagram.dataset.state = 'failed'
    }
  }
  // The diagrams have moved the linked heading.
  document.querySelector(':target')?.scrollIntoView()
}

/** @param {string} path */
function loadScript(path) {
  return new Promise((resolve, reject) => {
    const script = Object.assign(document.createElement('script'), { src: new URL(path, root) })
    script.addEventListener('load', resolve)
    script.addEventListener('error', () => reject(new Error(`Could not load ${path}`)))
    document.head.append(script)
  })
}
