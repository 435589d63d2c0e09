import { readdir, readFile } from 'node:fs/promises'
import { join, relative } from 'node:path'
import { documentsIn, failure, isSecret, type KubeObject, type Names, objectsIn } from './objects.ts'

type Values = Readonly<Record<string, unknown>>

/** Others need these to exist. */
const FIRST_KINDS = ['Namespace', 'CustomResourceDefinition']

/** The files below a folder, by their paths from it, in the order of those. */
export async function filesIn(folder: string): Promise<readonly (readonly [string, Buffer])[]> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true })
  const files = entries.filter(one => one.isFile()).map(one => join(one.parentPath, one.name))
  const read = []
  for (const file of files.sort()) read.push([relative(folder, file), await readFile(file)] as const)
  return read
}

/**
 * The objects that the files of an offer mean for one order. Values are put in after the text was parsed, so no value
 * can become YAML, and what is put in is not looked at again.
 */
export function manifestsOf(
  files: readonly (readonly [name: string, text: string | Buffer])[],
  names: Names,
  values: Values,
): readonly KubeObject[] {
  const objects = files
    .filter(([file]) => /\.(ya?ml|json)$/.test(file))
    .flatMap(([file, text]) =>
      documentsIn(text.toString(), file).flatMap(document => {
        const whole = Object(filled(document, { file, names, values })) as { metadata?: object }
        return objectsIn({ ...whole, metadata: { name: names.name, ...whole.metadata } }, file)
      }),
    )
  const rank = ({ kind }: KubeObject): number => Number(!FIRST_KINDS.includes(kind))
  return objects.map(withoutStringData).sort((one, other) => rank(one) - rank(other))
}

interface Filling {
  readonly file: string
  readonly names: Names
  readonly values: Values
}

/** Undefined for a `$with` that was not chosen: its field or item is left out. */
function filled(node: unknown, filling: Filling): unknown {
  if (Array.isArray(node)) return node.map(item => filled(item, filling)).filter(item => item !== undefined)
  if (typeof node !== 'object' || node === null) return node
  const fields = Object.entries(node)
  const [word, given] = fields.find(([name]) => name === '$with' || name === '$text') ?? []
  if (word === undefined) {
    const all = fields.map(([name, inner]) => [name, filled(inner, filling)])
    return Object.fromEntries(all.filter(([, inner]) => inner !== undefined))
  }
  if (typeof given !== 'string' || fields.length > 1)
    throw failure({ file: filling.file, summary: `expected { ${word}: "TEXT" } with no other field` })
  return word === '$with' ? chosen(filling.values, given) : textOf(given, filling)
}

function textOf(pattern: string, { file, names, values }: Filling): string {
  return pattern.replaceAll(/\{(name|namespace|path|with\.[^{}]+)\}/g, (whole, word: string) => {
    const value = word.startsWith('with.') ? chosen(values, word.slice(5)) : names[word as keyof Names]
    if (value !== undefined && typeof value !== 'object') return String(value)
    throw failure({
      file,
      summary: `${whole} in a $text must be a string, number or boolean in the deployment's values`,
    })
  })
}

function chosen(values: Values, dotted: string): unknown {
  const step = (at: unknown, name: string): unknown =>
    typeof at === 'object' && at !== null && Object.hasOwn(at, name) ? Reflect.get(at, name) : undefined
  return dotted.split('.').reduce(step, values)
}

/** The server does not note who set a key of `stringData`, and would never remove one that leaves the folder. */
function withoutStringData(object: KubeObject): KubeObject {
  const { stringData, ...rest } = object
  if (!isSecret(object) || !stringData) return object
  const encoded = Object.entries(stringData).map(([key, value]: [string, unknown]) => [
    key,
    Buffer.from(typeof value === 'string' ? value : JSON.stringify(value)).toString('base64'),
  ])
  return { ...rest, data: { ...rest.data, ...Object.fromEntries(encoded) } }
}
