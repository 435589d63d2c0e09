import { type Entries, reservedKeys, withoutKeys } from './entries-as-environment.ts'
import { keysReadDifferently } from './render-entries.ts'
import { type FileSpec, renderFileSpec } from './run-command-options.ts'
import type { FileAccess } from './file-access.ts'
import type { TemplateSource } from './templates/template-spec.ts'
import { hasContent, rememberFile, writeEntriesFile } from './write-entries-file.ts'

/** The content of one file for a revision. */
export interface RenderedFile {
  readonly path: string
  readonly text: string | Buffer
  readonly access?: FileAccess | undefined
  /** Whether root refuses to write it through another user's link. */
  readonly isGuarded?: boolean
}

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
    const unsure = 'format' in file ? keysReadDifferently(entries, file.format) : []
    if (unsure.length > 0)
      warn(
        `${file.path}: parsers of this format may read ${unsure.join(', ')} differently. Use a .json file to avoid this`,
      )
    return text
  }
  const rendered: RenderedFile[] = []
  for (const file of files) {
    const { path, access } = file
    const isGuarded = 'template' in file || (access?.uid ?? access?.gid) !== undefined
    rendered.push({ path, text: await render(file), access, isGuarded })
  }
  return rendered
}

/** Whether any file on disk differs from its rendered content. */
export async function anyFileDiffers(files: readonly RenderedFile[]): Promise<boolean> {
  const same = await Promise.all(files.map(({ path, text }) => hasContent(path, text)))
  return same.includes(false)
}

export interface ReplacedFiles {
  /** Whether any content changed. */
  readonly hasChanged: boolean
  /** Restores the previous content, mode and owner, and removes files that were new. Failures are warnings. */
  restore(): Promise<void>
}

/** Replaces all files or none. `newMode` is the mode of new files. Throws `KONOR_RUN_FILE_FAILED`. */
export async function replaceFiles(
  files: readonly RenderedFile[],
  newMode: number | undefined,
  warn: (message: string) => void,
): Promise<ReplacedFiles> {
  const written: (readonly [path: string, restore: () => Promise<unknown>])[] = []
  let hasChanged = false
  const restore = async (): Promise<void> => {
    for (const [path, restoreOne] of written.toReversed())
      await restoreOne().catch((cause: unknown) => warn(`could not restore ${path}: ${String(cause)}`))
  }
  try {
    for (const { path, text, access, isGuarded = false } of files) {
      // Recorded first, because a write in place can fail halfway.
      written.push([path, await rememberFile(path, isGuarded)])
      if (await writeEntriesFile(path, text, newMode, access, isGuarded)) hasChanged = true
    }
  } catch (thrown) {
    await restore()
    throw thrown
  }
  return { hasChanged, restore }
}
