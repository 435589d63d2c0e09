import { posix } from 'node:path'
import { type Variables, withVariables } from './env-file.ts'
import { withLineFeeds } from '../lib/text/line-feeds.ts'

/** A path that a Compose file references, relative to the repository root. */
export interface ReferencedPath {
  readonly path: string
  /** `read`: Compose reads it. `context`: it is a build context. `mount`: a container mounts it. */
  readonly use: 'read' | 'context' | 'mount'
  /** Whether a variable selects a path within this folder. The rest of the folder may belong to other applications. */
  readonly isChoice?: boolean
}

export interface ComposeFiles {
  /** The application's folder, relative to the repository root. */
  readonly folder: string
  /** Relative to `folder`. */
  readonly files: readonly string[]
  readonly variables: Variables
  /** Returns a file's text, or an empty string if it is not in Git. */
  read(path: string): Promise<string>
  /** Receives the path of each service's `env_file`, including an absolute one. */
  onEnvFile?(path: string): void
}

type Fields = Readonly<Record<string, unknown>>

/**
 * Finds the relative paths in an application's Compose files, including those that they include and extend. The paths
 * are needed before a release exists for Compose to resolve. Errors in a file are left for Compose to report.
 */
export async function findReferencedPaths(compose: ComposeFiles): Promise<readonly ReferencedPath[]> {
  const { folder, files } = compose
  const search = new Search(compose)
  const project = posix.dirname(posix.join(folder, files[0] ?? ''))
  search.add('.env', project, 'read')
  for (const file of files) await search.file(search.add(file, folder, 'read'), project)
  return search.found
}

class Search {
  readonly found: ReferencedPath[] = []
  readonly #compose: ComposeFiles
  readonly #variables: Variables
  readonly #seen = new Set<string>()

  constructor(compose: ComposeFiles) {
    this.#compose = compose
    this.#variables = new Map([...compose.variables, ['PWD', '.']])
  }

  /** Records a relative path and returns it relative to the repository root. Ignores other values. */
  add(written: unknown, base: string, use: ReferencedPath['use']): string | undefined {
    if (typeof written !== 'string') return undefined
    // The server's .env may override a variable, so the whole folder is needed.
    const fixed = /^([^$:]*\/)[^$:/]*\$/.exec(written)?.[1]
    const around = posix.join(base, fixed ?? '.', '/')
    const isApart = !posix.join(this.#compose.folder, '/').startsWith(around) && around !== './'
    if (fixed?.startsWith('.') === true && isApart)
      this.found.push({ path: around.slice(0, -1), use, isChoice: true })
    const filled = withVariables(written, this.#variables)
    const [text = ''] = use === 'mount' ? filled.split(':') : [filled]
    if (text === '' || /^[/~]|^[^/]*:/.test(text)) return undefined
    const path = posix.join(base, text).replace(/\/$/, '')
    this.found.push({ path, use })
    return path
  }

  /** Scans a Compose file whose paths are relative to `base`, or only one of its services. */
  async file(path: string | undefined, base: string, only?: string): Promise<void> {
    const key = JSON.stringify([path, base, only])
    if (path === undefined || this.#seen.has(key)) return
    this.#seen.add(key)
    const model = await parsed(await this.#compose.read(path))
    for (const [name, service] of Object.entries(fieldsOf(model['services'])))
      if (only === undefined || only === name) await this.#service(fieldsOf(service), path, base)
    if (only !== undefined) return
    for (const kind of ['configs', 'secrets'])
      for (const one of Object.values(fieldsOf(model[kind]))) this.add(fieldsOf(one)['file'], base, 'read')
    for (const one of toArray(model['include'])) {
      const include = fieldsOf(one, 'path')
      const files = toArray(include['path']).map(file => this.add(file, base, 'read'))
      const { project_directory: named } = include
      const project = typeof named === 'string' ? posix.join(base, named) : posix.dirname(files[0] ?? '')
      if (include['env_file'] === undefined && files[0] !== undefined) this.add('.env', project, 'read')
      for (const file of toArray(include['env_file'])) this.add(file, base, 'read')
      for (const file of files) await this.file(file, project)
    }
  }

  async #service(service: Fields, path: string, base: string): Promise<void> {
    for (const one of [...toArray(service['env_file']), ...toArray(service['label_file'])])
      this.add(fieldsOf(one, 'path')['path'], base, 'read')
    for (const { path: file } of toArray(service['env_file']).map(one => fieldsOf(one, 'path')))
      if (typeof file === 'string') this.#compose.onEnvFile?.(withVariables(file, this.#variables))
    for (const one of toArray(service['volumes'])) {
      const { type, source } = fieldsOf(one, 'source')
      // Without a leading dot, the short syntax names a volume.
      const isPath = type === 'bind' || withVariables(String(source), this.#variables).startsWith('.')
      if (isPath) this.add(source, base, 'mount')
    }
    if (service['build'] !== undefined) {
      const { context = '.', dockerfile, additional_contexts: more } = fieldsOf(service['build'], 'context')
      const folder = this.add(context, base, 'context')
      if (folder !== undefined) this.add(dockerfile ?? 'Dockerfile', folder, 'read')
      const others = Array.isArray(more)
        ? more.map(one => String(one).replace(/^[^=]*=/, ''))
        : fieldsOf(more)
      for (const one of Object.values(others)) this.add(one, base, 'context')
    }
    const { file, service: name } = fieldsOf(service['extends'], 'service')
    if (typeof name !== 'string') return
    const other = this.add(file, base, 'read')
    await (other === undefined ? this.file(path, base, name) : this.file(other, posix.dirname(other), name))
  }
}

async function parsed(text: string): Promise<Fields> {
  const { parseDocument } = await import('yaml')
  try {
    return fieldsOf(
      parseDocument(withLineFeeds(text), { merge: true, logLevel: 'silent' }).toJS({ maxAliasCount: 10_000 }),
    )
  } catch {
    return {}
  }
}

/** `short` is the field that a plain string is shorthand for. */
function fieldsOf(value: unknown, short?: string): Fields {
  if (typeof value === 'string' && short !== undefined) return { [short]: value }
  return typeof value === 'object' && value !== null ? (value as Fields) : {}
}

function toArray(value: unknown): readonly unknown[] {
  return value === undefined ? [] : [value].flat()
}
