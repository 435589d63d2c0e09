import { posix } from 'node:path'
import { lineAt } from './imports.ts'
import type { ProjectFile } from './project-files.ts'

interface Link {
  /** `FILE:LINE links to TARGET`, with the target as written. */
  readonly label: string
  readonly from: string
  /** Relative to the project root. */
  readonly to: string
  readonly anchor: string | undefined
}

/** Returns the links to project files or headings that do not exist. */
export function checkLinks(files: readonly ProjectFile[]): string[] {
  const known = new Set(files.flatMap(({ path }) => [path, ...parentsOf(path)]))
  const documents = new Map(files.filter(isDocument).map(({ path, text }) => [path, text]))
  const exists = ({ to, anchor }: Link): boolean => {
    const text = documents.get(to)
    return text === undefined || anchor === undefined ? known.has(to) : anchorsOf(text).includes(anchor)
  }
  return linksOf(files)
    .filter(link => !exists(link))
    .map(({ label }) => `${label}, which does not exist`)
}

/** Returns the links that work in the repository but break in the installed package. */
export function checkShippedLinks(files: readonly ProjectFile[]): string[] {
  return linksOf(files)
    .filter(({ from, to }) => isShipped(from) && !isShipped(to))
    .map(({ label }) => `${label}, which is not in the package`)
}

/** Of the committed files, npm packs `docs` (listed in `files` in package.json) and these three by default. */
function isShipped(path: string): boolean {
  return /^(docs(\/|$)|README\.md$|LICENSE$|package\.json$)/.test(path)
}

function linksOf(files: readonly ProjectFile[]): Link[] {
  return files.filter(isDocument).flatMap(({ path, text }) =>
    [...text.matchAll(/\]\((?!https?:|mailto:)([^)#\s]*)(?:#([^)\s]*))?\)/g)].map(match => {
      const [written, target = '', anchor] = match
      return {
        label: `${path}:${lineAt(text, match.index)} links to ${written.slice(2, -1)}`,
        from: path,
        to: target === '' ? path : posix.join(posix.dirname(path), target).replace(/\/$/, ''),
        anchor,
      }
    }),
  )
}

/** Returns GitHub's anchors for the headings. `## Change, watch` becomes `change-watch`. */
function anchorsOf(text: string): string[] {
  return [...text.matchAll(/^#+ (.+)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N} _-]/gu, '')
      .replaceAll(' ', '-'),
  )
}

function isDocument({ path }: ProjectFile): boolean {
  return path.endsWith('.md')
}

function parentsOf(path: string): string[] {
  const parts = path.split('/')
  return parts.slice(1).map((_, index) => parts.slice(0, index + 1).join('/'))
}
