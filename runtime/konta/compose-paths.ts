import { posix } from 'node:path'
import { type Variables, withVariables } from './env-file.ts'

/** A path that a compose file names, from the root of the repository. */
export interface NamedPath {
  readonly path: string
  /** `read`: Compose reads it. `context`: an image is built of it. `mount`: a container gets it. */
  readonly use: 'read' | 'context' | 'mount'
  /** It is the folder in which a variable chooses: the rest of it may be meant for other applications. */
  readonly isChoice?: boolean
}

export interface ComposeFiles {
  /** Of the application, from the root of the repository. */
  readonly folder: string
  /** From that folder. */
  readonly files: readonly string[]
  readonly variables: Variables
  /** The text of a file; empty where Git has none. */
  read(path: string): Promise<string>
}

type Fields = Readonly<Record<string, unknown>>

/**
 * The relative paths in the compose files of an application, and in those that they include and extend. They are needed
 * before there is a release that Compose could be asked about. What is wrong with a file is left for Compose to say.
 */
export async function pathsNamedBy(compose: ComposeFiles): Promise<readonly NamedPath[]> {
  const { folder, files } = compose
  const search = new Search(compose)
  const project = posix.dirname(posix.join(folder, files[0] ?? ''))
  search.add('.env', project, 'read')
  for (const file of files) await search.file(search.add(file, folder, 'read'), project)
  return search.found
}

class Search {
  readonly found: NamedPath[] = []
  readonly #compose: ComposeFiles
  readonly #variables: Variables
  readonly #seen = new Set<string>()

  constructor(compose: ComposeFiles) {
    this.#compose = compose
    this.#variables = new Map([...compose.variables, ['PWD', '.']])
  }

  /** Notes what is written, if it is a relative path, and gives it from the root. */
  add(written: unknown, base: string, use: NamedPath['use']): string | undefined {
    if (typeof written !== 'string') return undefined
    // The server's .env may give a variable another value: all of the folder is needed then.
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

  /** All of a compose file whose paths begin at `base`, or one service of it. */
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
    for (const one of listOf(model['include'])) {
      const include = fieldsOf(one, 'path')
      const files = listOf(include['path']).map(file => this.add(file, base, 'read'))
      const { project_directory: named } = include
      const project = typeof named === 'string' ? posix.join(base, named) : posix.dirname(files[0] ?? '')
      if (include['env_file'] === undefined && files[0] !== undefined) this.add('.env', project, 'read')
      for (const file of listOf(include['env_file'])) this.add(file, base, 'read')
      for (const file of files) await this.file(file, project)
    }
  }

  async #service(service: Fields, path: string, base: string): Promise<void> {
    for (const one of [...listOf(service['env_file']), ...listOf(service['label_file'])])
      this.add(fieldsOf(one, 'path')['path'], base, 'read')
    for (const one of listOf(service['volumes'])) {
      const { type, source } = fieldsOf(one, 'source')
      // Without a dot in front, the short form names a volume.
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
    return fieldsOf(parseDocument(text, { merge: true, logLevel: 'silent' }).toJS({ maxAliasCount: 10_000 }))
  } catch {
    return {}
  }
}

/** `short` is the field that a bare text stands for. */
function fieldsOf(value: unknown, short?: string): Fields {
  if (typeof value === 'string' && short !== undefined) return { [short]: value }
  return typeof value === 'object' && value !== null ? (value as Fields) : {}
}

function listOf(value: unknown): readonly unknown[] {
  return value === undefined ? [] : [value].flat()
}
