import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import process from 'node:process'
import { usageError } from './arguments.ts'

/** A private temporary file for the user's editor. */
export class EditedFile {
  readonly path: string
  readonly #original: string
  readonly #folder = mkdtempSync(join(process.env['XDG_RUNTIME_DIR'] || tmpdir(), 'konor-edit-'))

  /** The end of `name` selects the editor's syntax. */
  constructor(name: string, text: string) {
    this.path = join(
      this.#folder,
      basename(name)
        .replaceAll(/[^\w.-]/g, '_')
        .slice(-100),
    )
    this.#original = text
    writeFileSync(this.path, text, { mode: 0o600 })
  }

  get isChanged(): boolean {
    return existsSync(this.path) && readFileSync(this.path, 'utf8') !== this.#original
  }

  /** Resolves when the editor has exited. Throws if it failed. */
  async open(): Promise<void> {
    const editor = process.env['VISUAL'] || process.env['EDITOR'] || 'vi'
    // Ctrl-C belongs to the editor.
    const ignore = (): void => undefined
    process.on('SIGINT', ignore)
    try {
      const child = spawn('/bin/sh', ['-c', `${editor} "$1"`, 'sh', this.path], { stdio: 'inherit' })
      const [code, signal] = await once(child, 'exit')
      if (code !== 0)
        throw usageError(`the editor ${editor} ended with ${signal ?? `code ${code}`}`, {
          help: 'Nothing was changed. Set EDITOR to a command that waits until you close the file.',
        })
    } finally {
      process.off('SIGINT', ignore)
    }
  }

  /** Also removes the editor's swap and backup files. */
  remove(): void {
    rmSync(this.#folder, { recursive: true, force: true })
  }
}
