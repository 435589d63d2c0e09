import { lineAt } from './imports.ts'
import type { ProjectFile } from './project-files.ts'

/** What lies at the top of the project. A new folder there is a decision: docs/adr. */
const TOP_FOLDERS = new Set(['actors', 'runtime', 'agent', 'policies', 'simulations', 'docs'])
const TOP_FILES = new Set(['package.json', 'package-lock.json', 'tsconfig.json', 'README.md', 'LICENSE'])
/** Folders that would hold anything, so that nobody finds anything in them. */
const DRAWERS = new Set(['utils', 'util', 'helpers', 'helper', 'common', 'types', 'misc', 'shared', 'lib'])
/** Names that tools look for. */
const GIVEN_NAMES = new Set([
  'README.md',
  'CHANGELOG.md',
  'CONTRIBUTING.md',
  'LICENSE',
  'Dockerfile',
  'Chart.yaml',
  'NOTES.txt',
  '_helpers.tpl',
])
/** SDKs and clients of other languages are named as their tools and users expect. */
const OWN_MANNERS = /^(agent\/(java|python)|runtime\/go)\//
const KEBAB_CASE = /^[a-z0-9]+(-[a-z0-9]+)*(\.[a-z0-9]+)*$/

/** Everything at the top that does not belong there, as sentences. */
export function checkTop(files: readonly ProjectFile[]): string[] {
  const names = new Set(files.map(file => file.path.split('/')[0] ?? ''))
  return [...names]
    .filter(name => !name.startsWith('.') && !TOP_FOLDERS.has(name) && !TOP_FILES.has(name))
    .map(name => `${name} is at the top level: move it into ${[...TOP_FOLDERS].join(', ')}`)
}

/** Names of files and folders that are not in kebab-case, or say nothing. */
export function checkNames(files: readonly ProjectFile[]): string[] {
  const problems = new Set<string>()
  for (const { path } of files) {
    if (path.startsWith('.') || OWN_MANNERS.test(path)) continue
    const parts = path.split('/')
    for (const part of parts) {
      if (!KEBAB_CASE.test(part) && !GIVEN_NAMES.has(part))
        problems.add(`${path}: ${part} is not in kebab-case`)
    }
    // `runtime/lib` is a layer. The rule applies to the folders inside it.
    const named = path.startsWith('runtime/lib/') ? parts.slice(2) : parts
    const drawer = named.find(part => DRAWERS.has(part.replace(/\.ts$/, '')))
    if (drawer !== undefined) problems.add(`${path}: ${drawer} is too generic: name it after its contents`)
  }
  return [...problems]
}

/** Folders directly below `parent` that do not say what they are. */
export function checkReadmes(files: readonly ProjectFile[], parent: string): string[] {
  const paths = new Set(files.map(file => file.path))
  const folders = new Set(
    files
      .filter(file => file.path.startsWith(`${parent}/`))
      .map(file => file.path.split('/'))
      .filter(parts => parts.length > 2)
      .map(parts => `${parts[0]}/${parts[1]}`),
  )
  return [...folders]
    .filter(folder => !paths.has(`${folder}/README.md`))
    .map(folder => `${folder} has no README.md: describe its purpose and guarantees in a few lines`)
}

interface Leak {
  readonly pattern: RegExp
  readonly advice: string
}

/** Spelled in pieces, so that this file does not contain what it looks for. */
const LEAKS: readonly Leak[] = [
  {
    pattern: new RegExp(
      String.raw`(?<![\w.~$}/-])/(?:work|root|home/\w+|Users/\w+|tmp/\w+)(?=/|['"\s${'`'}])`,
      'g',
    ),
    advice: 'machine-specific path: use a relative path or a temporary directory',
  },
  {
    pattern: new RegExp(
      String.raw`https?://(?:[\w-]+\.)*registry\.[\w.-]+|["]resolved":|deb\.debian\.org`,
      'g',
    ),
    advice: 'registry URL: leave the choice of registry to the user',
  },
]

/** What a committed file says of the machine that it was written on, as `FILE:LINE THING: ADVICE`. */
export function checkLeaks(files: readonly ProjectFile[]): string[] {
  return files.flatMap(({ path, text }) =>
    LEAKS.flatMap(({ pattern, advice }) =>
      [...text.matchAll(pattern)].map(match => `${path}:${lineAt(text, match.index)} ${match[0]}: ${advice}`),
    ),
  )
}
