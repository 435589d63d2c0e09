// Builds the site in `dist`, and fails on a dead link or anchor.
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { posix } from 'node:path'
import { Eleventy } from '@11ty/eleventy'
import { copyOf, isImage } from './addresses.mjs'
import { findDeadLinks } from './dead-links.mjs'
import { makePages } from './pages.mjs'

process.chdir(import.meta.dirname)
const ROOT = '../..'

/** The files that the npm package ships. Its documents link to no others (`simulations/tidy/links.ts`). */
const SOURCES = ['README.md', 'LICENSE', 'package.json', 'docs']

const read = path => readFileSync(`${ROOT}/${path}`, 'utf8')
const paths = execFileSync(
  'git',
  ['ls-files', '-z', '--cached', '--others', '--exclude-standard', ...SOURCES],
  {
    cwd: ROOT,
    encoding: 'utf8',
  },
)
  .split('\0')
  .filter(path => path !== '' && existsSync(`${ROOT}/${path}`))
const texts = new Map(paths.filter(path => !isImage(path)).map(path => [path, read(path)]))

rmSync('dist', { recursive: true, force: true })
for (const path of paths) if (!path.endsWith('.md')) cpSync(`${ROOT}/${path}`, `dist/${copyOf(path)}`)
cpSync('assets', 'dist/assets', { recursive: true })
cpSync('node_modules/mermaid/dist/mermaid.min.js', 'dist/assets/mermaid.min.js')
for (const name of ['LICENSE', 'THIRD_PARTY_NOTICES'])
  cpSync(`node_modules/mermaid/${name}`, `dist/assets/mermaid.${name}`, { recursive: true })

// The Markdown reaches Eleventy as data, so no template engine interprets its `{{ }}`.
const written = await new Eleventy('templates', 'dist', {
  quietMode: true,
  config(config) {
    config.addGlobalData('pages', makePages(texts, paths.filter(isImage)))
    config.addGlobalData('version', JSON.parse(read('package.json')).version)
  },
}).write()
execFileSync('node_modules/.bin/pagefind', ['--site', 'dist', '--quiet'], { stdio: 'inherit' })

const pages = new Map(
  written
    .flat(2)
    .filter(({ outputPath }) => outputPath)
    .map(({ outputPath, content }) => [posix.relative('dist', outputPath), content]),
)
const deadLinks = findDeadLinks(pages, new Set(readdirSync('dist', { recursive: true })))
console.log([...deadLinks, `${pages.size} pages, ${deadLinks.length} dead links`].join('\n'))
if (deadLinks.length > 0 || pages.size === 0) process.exitCode = 1
