import { type Entries, reservedKeys, withoutKeys } from './entries-as-environment.ts'
import { keysReadDifferently } from './render-entries.ts'
import { type FileSpec, renderFileSpec } from './run-command-options.ts'
import type { TemplateSource } from './templates/template-spec.ts'
import { hasContent, rememberFiles, type RenderedFile, writeFiles } from './write-files.ts'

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
): Promise<RenderedFile[]> {
  const entries = isForCommand ? withoutKeys(values, reservedKeys(values)) : values
  const render = async (file: FileSpec): Promise<string | Buffer> => {
    if ('template' in file) return renderTemplate(file)
    const text = renderFileSpec(file, 'format' in file && file.format === 'env' ? entries : values)
    const ambiguousKeys = 'format' in file ? keysReadDifferently(entries, file.format) : []
    if (ambiguousKeys.length > 0)
      warn(
        `${file.path}: parsers of this format may read ${ambiguousKeys.join(', ')} differently. Use a .json file to avoid this`,
      )
    return text
  }
  const rendered: RenderedFile[] = []
  for (const file of files)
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
  const same = await Promise.all(files.map(({ path, text }) => hasContent(path, text)))
  return same.includes(false)
}

export interface ReplacedFiles {
  /** Whether any content changed. */
  readonly hasChanged: boolean
  /** Restores the previous content, mode and owner, and removes files that were new. Throws if it cannot. */
  readonly restore: () => Promise<void>
}

/**
 * Replaces all files or none. `newMode` is the mode of new files. A write in place can fail halfway, so `runRestore`
 * receives the restore to run after a failure. Throws `KONOR_RUN_FILE_FAILED`.
 */
export async function replaceFiles(
  files: readonly RenderedFile[],
  newMode: number | undefined,
  runRestore: (restore: () => Promise<void>) => Promise<void>,
): Promise<ReplacedFiles> {
  const restore = await rememberFiles(files)
  try {
    return { hasChanged: await writeFiles(files, newMode), restore }
  } catch (thrown) {
    await runRestore(restore)
    throw thrown
  }
}
