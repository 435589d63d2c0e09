// Finds what a Terraform file refers to, without evaluating it. The packer and the runner use the same patterns.

import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join, posix } from 'node:path'

const FILE_BYTES_MAX = 8 * 1024 * 1024
export const TERRAFORM_FILE = /\.(tf|tofu)(\.json)?$/
const TEXT_OR_COMMENT = /("(?:[^"\\\n]|\\.)*")|#.*|\/\/.*|\/\*[^]*?\*\//g
const BLOCK_BEGINS = /^(?=[ \t]*(?:module|resource|data)[ \t]+["\w])/m
const TOP_LEVEL_BLOCK =
  /^(?=[ \t]*(?:terraform|module|resource|data|provider|locals|variable|output)\b[^\n=]*\{)/m
const LOCAL_SOURCE = /\bsource"?\s*[=:]\s*"(\.\.?\/[^"]*)"/g
/**
 * Matches `"${path.module}/../x"`, `file("../x")` and `fileset(path.module, "../x/*")`, up to the first computed part.
 */
const READ_ABOVE =
  /(\b(?:file\w*|templatefile)\((?:\s*path\.(\w+)\s*,)?\s*\\?")?(?:\$\{path\.(\w+)\}\/)?(\.\.\/[^"\\$*{\s]*)([$*{]?)/g
const WRITTEN_PATH = /\boutput_path"?\s*[=:].*/g
const WRITES_FILE = /^\s*resource\s+"?local_(sensitive_)?file\b/
const BACKEND =
  /(?:(?:^|[{\s])(?:backend\s+"?([\w-]+)"?|(cloud))|"backend"\s*:\s*\[?\s*\{\s*"([\w-]+)"\s*:\s*\[?)\s*\{\s*(\}?)/

export interface TerraformFile {
  readonly file: string
  /** Without comments. */
  readonly text: string
}

export function terraformFilesIn(folder: string): readonly TerraformFile[] {
  return readdirSync(folder)
    .filter(name => TERRAFORM_FILE.test(name))
    .map(name => join(folder, name))
    .flatMap(file => {
      const found = statSync(file, { throwIfNoEntry: false })
      if (found?.isFile() !== true || found.size > FILE_BYTES_MAX) return []
      return [{ file, text: readFileSync(file, 'utf8').replaceAll(TEXT_OR_COMMENT, '$1') }]
    })
}

export function modulesCalledBy({ file, text }: TerraformFile): readonly string[] {
  const calls = file.endsWith('.json')
    ? [text].filter(() => text.includes('"module"'))
    : text.split(BLOCK_BEGINS).filter(block => /^\s*module\b/.test(block))
  return calls.flatMap(call => [...call.matchAll(LOCAL_SOURCE)].map(([, path = '']) => path))
}

/** Returns the paths outside the module that it reads. Each is relative to the module or to the root module. */
export function pathsReadBy({ text }: TerraformFile): readonly { path: string; from: 'module' | 'root' }[] {
  const blocks = text
    .split(BLOCK_BEGINS)
    .map(block => (WRITES_FILE.test(block) ? block.replace(/\bfilename\s*=.*/, '') : block))
  const found = blocks.join('').replaceAll(WRITTEN_PATH, '').matchAll(READ_ABOVE)
  return [...found].flatMap(([, reader, argument, interpolated, path = '', computed]) => {
    // A computed path pulls in a whole folder, so accept it only in a function that reads files.
    if (reader === undefined && (interpolated === undefined || computed !== '')) return []
    const literal = computed === '' ? path : path.slice(0, path.lastIndexOf('/'))
    return {
      path: posix.join(literal, '.'),
      from: (argument ?? interpolated) === 'module' ? 'module' : 'root',
    } as const
  })
}

/** Returns the backend that the file configures. HCP Terraform has the type `cloud`. */
export function backendIn({ file, text }: TerraformFile): { type: string; hasSettings: boolean } | undefined {
  const blocks = file.endsWith('.json')
    ? [text].filter(() => text.includes('"terraform"'))
    : text.split(TOP_LEVEL_BLOCK).filter(block => /^\s*terraform\b/.test(block))
  const [, hcl, cloud, json, end] = blocks.map(block => BACKEND.exec(block)).find(Boolean) ?? []
  const type = hcl ?? cloud ?? json
  return type === undefined ? undefined : { type, hasSettings: end === '' }
}
