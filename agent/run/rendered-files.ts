import { join } from 'node:path'
import { type Entries, reservedKeys, withoutKeys } from './entries-as-environment.ts'
import { fileNamesOf, type FolderSpec, keysInFolders } from './folders/folder-spec.ts'
import { inBatches } from './in-batches.ts'
import { keysReadDifferently } from './render-entries.ts'
import { entriesOfFile, type FileSpec, renderFileSpec } from './run-command-options.ts'
import type { TemplateSource } from './templates/template-spec.ts'
import { hasContent, type RenderedFile } from './write-files.ts'

export type { RenderedFile }

/**
 * Renders every file without writing any. `isForCommand` omits entries such as `path` from `.env` files, as it does
 * from the environment. Throws if an entry is missing or a format cannot represent a value.
 */
export async function renderFiles(
  files: readonly FileSpec[],
  values: Entries,
  isForCommand: boolean,
  warn: (message: string) => void,
  renderTemplate: (source: TemplateSource) => Promise<string>,
  isSecret: (key: string) => boolean = () => false,
): Promise<RenderedFile[]> {
  const entries = withoutKeys(values, [
    ...(isForCommand ? reservedKeys(values) : []),
    ...keysInFolders(Object.keys(values), files),
  ])
  const render = async (file: Exclude<FileSpec, FolderSpec>): Promise<string | Buffer> => {
    if ('template' in file) return renderTemplate(file)
    const text = renderFileSpec(file, 'format' in file && file.format === 'env' ? entries : values)
    const ambiguousKeys =
      'format' in file ? keysReadDifferently(entriesOfFile(file, entries), file.format) : []
    if (ambiguousKeys.length > 0)
      warn(
        `${file.path}: parsers of this format may read ${ambiguousKeys.join(', ')} differently. Use a .json file to avoid this`,
      )
    return text
  }
  const rendered: RenderedFile[] = []
  for (const file of files)
    if ('prefix' in file)
      for (const name of fileNamesOf(file, values)) {
        const [key, path] = [`${file.prefix}/${name}`, join(file.path, name)]
        const member = { folder: file.path, name, isSecret: isSecret(key) }
        rendered.push({ path, text: renderFileSpec({ key, path }, values), access: file.access, member })
      }
    else
      rendered.push({
        path: file.path,
        text: await render(file),
        access: file.access,
        isGuarded: isGuardedFile(file),
      })
  return rendered
}

/** Whether root refuses to write the file through another user's link. */
export function isGuardedFile(file: FileSpec): boolean {
  return 'template' in file || (file.access?.uid ?? file.access?.gid) !== undefined
}

/** Whether any file on disk differs from its rendered content. */
export async function anyFileDiffers(files: readonly RenderedFile[]): Promise<boolean> {
  const same = await inBatches(files, file => hasContent(file))
  return same.includes(false)
}
