import { lineAt } from './imports.ts'
import type { ProjectFile } from './project-files.ts'

/** Allowed top-level entries. A new folder requires an ADR in docs/adr. */
const TOP_FOLDERS = new Set(['actors', 'runtime', 'agent', 'policies', 'simulations', 'docs'])
const TOP_FILES = new Set(['package.json', 'package-lock.json', 'tsconfig.json', 'README.md', 'LICENSE'])
/** Catch-all names that do not describe their contents. */
const GENERIC_NAMES = new Set([
  'utils',
  'util',
  'helpers',
  'helper',
  'common',
  'types',
  'misc',
  'shared',
  'lib',
])
/** File names that tools require. */
const TOOL_FILE_NAMES = new Set([
  '.github',
  'README.md',
  'CHANGELOG.md',
  'CONTRIBUTING.md',
  'LICENSE',
  'Dockerfile',
  'Chart.yaml',
  'NOTES.txt',
  '_helpers.tpl',
])
/** SDKs and clients in other languages follow their own naming conventions. */
const FOREIGN_CONVENTIONS = /^(agent\/(go|java|python)|runtime\/go)\//
const KEBAB_CASE = /^[a-z0-9]+(-[a-z0-9]+)*(\.[a-z0-9]+)*$/

/** Returns a message for each top-level entry that is not allowed. */
export function checkTop(files: readonly ProjectFile[]): string[] {
  const names = new Set(files.map(file => file.path.split('/')[0] ?? ''))
  return [...names]
    .filter(name => !name.startsWith('.') && !TOP_FOLDERS.has(name) && !TOP_FILES.has(name))
    .map(name => `${name} is at the top level: move it into ${[...TOP_FOLDERS].join(', ')}`)
}

/** Returns the file and folder names that are not kebab-case or are too generic. */
export function checkNames(files: readonly ProjectFile[]): string[] {
  const problems = new Set<string>()
  for (const { path } of files) {
    if (path.startsWith('.') || FOREIGN_CONVENTIONS.test(path)) continue
    const parts = path.split('/')
    for (const part of parts) {
      if (!KEBAB_CASE.test(part) && !TOOL_FILE_NAMES.has(part))
        problems.add(`${path}: ${part} is not in kebab-case`)
    }
    // `runtime/lib` is a layer. The rule applies to the folders inside it.
    const named = path.startsWith('runtime/lib/') ? parts.slice(2) : parts
    const generic = named.find(part => GENERIC_NAMES.has(part.replace(/\.ts$/, '')))
    if (generic !== undefined) problems.add(`${path}: ${generic} is too generic: name it after its contents`)
  }
  return [...problems]
}

/** Returns the direct subfolders of `parent` that have no README. */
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

/** A folder with one of these files is a package of its own. The Java modules share their parent's license file. */
const PACKAGE_MANIFEST =
  /(?<=^|\/)(package\.json|pyproject\.toml|go\.mod|Chart\.yaml)$|(?<=^agent\/java\/)pom\.xml$/

/** Returns the published packages that lack a copy of the project's license. */
export function checkLicenses(files: readonly ProjectFile[]): string[] {
  const texts = new Map(files.map(({ path, text }) => [path, text]))
  return files
    .filter(({ path }) => PACKAGE_MANIFEST.test(path) && !/^(docs\/examples|\.ci)\//.test(path))
    .map(({ path }) => path.replace(PACKAGE_MANIFEST, 'LICENSE'))
    .filter(path => texts.get(path) !== texts.get('LICENSE'))
    .map(path => `${path} is missing or differs: copy LICENSE from the top level`)
}

interface Leak {
  readonly pattern: RegExp
  readonly advice: string
}

/** The patterns are split so that this file does not match them. */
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

/** Returns the machine paths and registry URLs in committed files, as `FILE:LINE MATCH: ADVICE`. */
export function checkLeaks(files: readonly ProjectFile[]): string[] {
  return files.flatMap(({ path, text }) =>
    LEAKS.flatMap(({ pattern, advice }) =>
      [...text.matchAll(pattern)].map(match => `${path}:${lineAt(text, match.index)} ${match[0]}: ${advice}`),
    ),
  )
}
