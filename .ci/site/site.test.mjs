// Tests the conversion, and opens the built site in Chromium. Playwright comes from the root package.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { test } from 'node:test'
import express from 'express'
import { chromium } from 'playwright-core'
import { findDeadLinks } from './dead-links.mjs'
import { renderMarkdown } from './markdown.mjs'
import { makePages } from './pages.mjs'

const DIST = join(import.meta.dirname, 'dist')
const render = text => renderMarkdown(text, link => link)

await test('headings get the anchors that GitHub gives them', () => {
  const { headings } = render('# 0.8.0\n## `konor run --join`\n## Change, watch\n## Change, watch')
  assert.deepEqual(
    headings.map(({ id }) => id),
    ['080', 'konor-run---join', 'change-watch', 'change-watch-1'],
  )
})

await test('placeholders stay text, and line breaks and comments are HTML', () => {
  const { html } = render('{{ a }} <NAME><br><!-- b -->\n\n<script>c</script>')
  assert.equal(html, '<p>{{ a }} &lt;NAME&gt;<br></p>\n&lt;script&gt;c&lt;/script&gt;')
})

await test('links to pages, folders and examples work, and only dead links are reported', () => {
  const links = [
    '../README.md#top',
    'b',
    'b/',
    'b/.c/d.yaml',
    'https://example.org',
    'e.md',
    '../README.md#f',
    '#g',
  ]
  const texts = new Map([
    ['README.md', '# Top\n`<a href="text">`'],
    ['docs/README.md', '## Guides\n- [A](a.md)'],
    ['docs/a.md', links.map(link => `[link](${link})`).join(' ')],
    ['docs/b/.c/d.yaml', 'a: 1'],
  ])
  const pages = new Map(makePages(texts, []).map(({ file, html }) => [file, html]))
  assert.deepEqual(findDeadLinks(pages, new Set([...pages.keys(), 'docs/b/dot-c/d.yaml'])), [
    'docs/a.html links to e.html: no such file',
    'docs/a.html links to ../index.html#f: no such anchor',
    'docs/a.html links to #g: no such anchor',
  ])
})

await test('under a base path, search works and each diagram is drawn, without another host', async t => {
  const server = createServer(express().use('/base', express.static(DIST))).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.after(() => server.close())
  const base = `http://127.0.0.1:${server.address().port}/base/`
  const executablePath = execFileSync(
    'sh',
    [
      '-c',
      'command -v chromium-headless-shell || command -v chromium || { echo Install Chromium. >&2; exit 1; }',
    ],
    { encoding: 'utf8' },
  ).trim()
  const browser = await chromium.launch({ executablePath, args: ['--no-sandbox'] })
  t.after(() => browser.close())
  const context = await browser.newContext()
  context.setDefaultTimeout(120_000)

  const search = await context.newPage()
  await search.goto(`${base}docs/reference/cli.html`)
  await search.getByRole('button', { name: 'Search' }).click()
  await search.locator('pagefind-modal input').fill('glossary')
  await search.getByRole('dialog').getByRole('link', { name: 'Glossary', exact: true }).click()
  await search.waitForURL(`${base}docs/reference/glossary.html`)

  const withDiagrams = readdirSync(DIST, { recursive: true }).filter(
    file => file.endsWith('.html') && readFileSync(join(DIST, file), 'utf8').includes('<pre class="diagram"'),
  )
  assert.notEqual(withDiagrams.length, 0)
  const problems = []
  for (const file of withDiagrams) {
    // Each file gets its own tab, because leaving a page can abort a request and log an error.
    const page = await context.newPage()
    page.on('pageerror', error => problems.push(`${file}: ${error.message}`))
    // The browser logs each missing file, and each request that the content security policy blocks.
    page.on('console', message => message.type() === 'error' && problems.push(`${file}: ${message.text()}`))
    await page.goto(base + file)
    await page.waitForFunction(() => document.querySelector('.diagram:not([data-state])') === null)
    for (const text of await page.locator('.diagram[data-state=failed]').allTextContents())
      problems.push(`${file}: ${text}`)
  }
  assert.deepEqual(problems, [])
})
