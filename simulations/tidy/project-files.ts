import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type Blanked, blankOut } from './blank-out.ts'
import { type Import, importsOf } from './imports.ts'

/** A project file. `path` is relative to the root and uses `/`. */
export interface ProjectFile {
  readonly path: string
  readonly text: string
}

/** A TypeScript file, parsed as far as the lint rules need. */
export interface SourceFile extends ProjectFile, Blanked {
  readonly imports: readonly Import[]
}

/** Generated and untracked folders (see .gitignore), ignored at any depth. */
const IGNORED = new Set(['node_modules', 'build', '.git', 'data', 'target', 'dist', '__pycache__'])
/** Logs, generated Go and `npm pack` output. */
const IGNORED_FILES = /\.log$|\.gen\.go$|^konorkestra-[^/]+\.tgz$/
/** The dot folders that contain programs or workflows. */
const DOT_FOLDERS = new Set(['.ci', '.github'])

/** Returns the nearest folder above this file that has a package.json. */
export function findProjectRoot(): string {
  let directory = dirname(fileURLToPath(import.meta.url))
  while (!existsSync(join(directory, 'package.json'))) {
    const parent = dirname(directory)
    if (parent === directory)
      throw new Error('No package.json found above the tidy test. Run it inside the project.')
    directory = parent
  }
  return directory
}

/** Reads all project files, sorted by path. Binary files get empty text. */
export function readProjectFiles(root: string): ProjectFile[] {
  const files: ProjectFile[] = []
  const walk = (folder: string) => {
    const entries = readdirSync(join(root, folder), { withFileTypes: true })
    for (const entry of entries.toSorted((a, b) => (a.name < b.name ? -1 : 1))) {
      const path = folder === '' ? entry.name : `${folder}/${entry.name}`
      if (IGNORED.has(entry.name) || IGNORED_FILES.test(path)) continue
      if (entry.isDirectory()) {
        if (!entry.name.startsWith('.') || DOT_FOLDERS.has(entry.name)) walk(path)
      } else if (entry.isFile()) {
        const text = readFileSync(join(root, path), 'utf8')
        files.push({ path, text: text.includes('\0') ? '' : text })
      }
    }
  }
  walk('')
  return files
}

export function asSource(file: ProjectFile): SourceFile {
  const blanked = blankOut(file.text)
  return { ...file, ...blanked, imports: importsOf(file.path, blanked.uncommented) }
}

/** Returns the TypeScript files, including declarations. */
export function sourcesOf(files: readonly ProjectFile[]): SourceFile[] {
  return files.filter(file => file.path.endsWith('.ts')).map(asSource)
}

/** Returns whether a path is this file or is inside this folder. */
export function isInside(path: string, fileOrFolder: string): boolean {
  return path === fileOrFolder || path.startsWith(`${fileOrFolder}/`)
}
