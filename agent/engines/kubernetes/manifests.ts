import { readdir, readFile } from 'node:fs/promises'
import { join, relative } from 'node:path'
import { parseDocuments, failure, isSecret, type KubeObject, type Names, objectsIn } from './objects.ts'

type Values = Readonly<Record<string, unknown>>

/** Applied first, because other objects depend on them. */
const FIRST_KINDS = ['Namespace', 'CustomResourceDefinition']

/** Reads all files under a folder and returns them sorted by relative path. */
export async function filesIn(folder: string): Promise<readonly (readonly [string, Buffer])[]> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true })
  const files = entries.filter(one => one.isFile()).map(one => join(one.parentPath, one.name))
  const read = []
  for (const file of files.sort()) read.push([relative(folder, file), await readFile(file)] as const)
  return read
}

/**
 * Renders an offer's files into the objects for one operation. Substitution runs after parsing and is not recursive,
 * so a value cannot inject YAML.
 */
export function manifestsOf(
  files: readonly (readonly [name: string, text: string | Buffer])[],
  names: Names,
  values: Values,
): readonly KubeObject[] {
  const objects = files
    .filter(([file]) => /\.(ya?ml|json)$/.test(file))
    .flatMap(([file, text]) =>
      parseDocuments(text.toString(), file).flatMap(document => {
        const whole = Object(substitute(document, { file, names, values })) as { metadata?: object }
        return objectsIn({ ...whole, metadata: { name: names.name, ...whole.metadata } }, file)
      }),
    )
  const rank = ({ kind }: KubeObject): number => Number(!FIRST_KINDS.includes(kind))
  return objects.map(withoutStringData).sort((one, other) => rank(one) - rank(other))
}

interface Substitution {
  readonly file: string
  readonly names: Names
  readonly values: Values
}

/** Returns undefined for a `$with` whose input is unset. The caller then omits the field or item. */
function substitute(node: unknown, substitution: Substitution): unknown {
  if (Array.isArray(node))
    return node.map(item => substitute(item, substitution)).filter(item => item !== undefined)
  if (typeof node !== 'object' || node === null) return node
  const fields = Object.entries(node)
  const [word, given] = fields.find(([name]) => name === '$with' || name === '$text') ?? []
  if (word === undefined) {
    const all = fields.map(([name, inner]) => [name, substitute(inner, substitution)])
    return Object.fromEntries(all.filter(([, inner]) => inner !== undefined))
  }
  if (typeof given !== 'string' || fields.length > 1)
    throw failure({ file: substitution.file, summary: `expected { ${word}: "TEXT" } with no other field` })
  return word === '$with' ? valueAt(substitution.values, given) : expandPlaceholders(given, substitution)
}

function expandPlaceholders(pattern: string, { file, names, values }: Substitution): string {
  return pattern.replaceAll(/\{(name|namespace|path|with\.[^{}]+)\}/g, (whole, word: string) => {
    const value = word.startsWith('with.') ? valueAt(values, word.slice(5)) : names[word as keyof Names]
    if (value !== undefined && typeof value !== 'object') return String(value)
    throw failure({
      file,
      summary: `${whole} in a $text must be a string, number or boolean in the deployment's values`,
    })
  })
}

function valueAt(values: Values, dotted: string): unknown {
  const step = (at: unknown, name: string): unknown =>
    typeof at === 'object' && at !== null && Object.hasOwn(at, name) ? Reflect.get(at, name) : undefined
  return dotted.split('.').reduce(step, values)
}

/**
 * Converts `stringData` to `data`. The server does not track the owner of a `stringData` key, so it would never prune
 * one that is removed from the folder.
 */
function withoutStringData(object: KubeObject): KubeObject {
  const { stringData, ...rest } = object
  if (!isSecret(object) || !stringData) return object
  const encoded = Object.entries(stringData).map(([key, value]: [string, unknown]) => [
    key,
    Buffer.from(typeof value === 'string' ? value : JSON.stringify(value)).toString('base64'),
  ])
  return { ...rest, data: { ...rest.data, ...Object.fromEntries(encoded) } }
}
