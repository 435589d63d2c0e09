// Selects and reads the files of a `folder` in `spec.entriesFrom`.
import { existsSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { ENTRIES_MAX } from '../core/manifest/manifest-bounds.ts'
import { formatNames } from '../lib/text/format-names.ts'
import type { ManifestFolders } from './manifest-folders.ts'
import { readText } from './text-file.ts'

/** PEM, OpenPGP, PuTTY and age. A comment that only mentions a PEM header does not match. */
const PRIVATE_KEY =
  /-----BEGIN [A-Z\d ]{0,40}PRIVATE KEY(?: BLOCK)?-----(?:[ \t]*(?:$|\\[rn])| ?[\w+/]{40})|^PuTTY-User-Key-File-\d|AGE-SECRET-KEY-1\w{58}/m

const FILES_NAMED_MAX = 10

/** Returns the paths of a folder's files, relative to it. `note` receives each path that is skipped. */
export function listFolder(folder: string, allowed: ManifestFolders, note: (text: string) => void): string[] {
  const names: string[] = []
  const visit = (parent: string): void => {
    const entries = readdirSync(join(folder, parent), { withFileTypes: true })
    for (const entry of entries.sort((one, other) => (one.name < other.name ? -1 : 1))) {
      const name = parent + entry.name
      const path = join(folder, name)
      if (entry.name.startsWith('.')) note(`skipped ${path}, because it is hidden`)
      else if (/~$|^#.*#$/.test(entry.name)) note(`skipped ${path}, because it is an editor's backup`)
      else if (entry.isDirectory()) visit(`${name}/`)
      else if (
        entry.isSymbolicLink() &&
        !(existsSync(path) && allowed.locate(path) && statSync(path).isFile())
      )
        note(`skipped ${path}, because it does not link to a file within the directories of -f`)
      else if (names.push(name) > ENTRIES_MAX) throw refusal(`${folder} has more than ${ENTRIES_MAX} files`)
    }
  }
  visit('')
  if (names.length === 0) throw refusal(`${folder} has no file to read`)
  return names
}

/** Names the executable and the private files, because an entry has no mode. */
export function modeWarnings(folder: string, names: readonly string[]): string[] {
  const files = names.map(name => ({ name, mode: statSync(join(folder, name)).mode }))
  const warning = (kind: string, has: (mode: number) => boolean, outcome: string): string[] => {
    const found = files.filter(({ mode }) => has(mode)).map(({ name }) => name)
    if (found.length === 0) return []
    const subject = `${formatNames(found, FILES_NAMED_MAX)} in ${folder} ${found.length === 1 ? 'is' : 'are'}`
    return [`${subject} ${kind}, but an entry has no mode. A new file on a node ${outcome}`]
  }
  return [
    ...warning('executable', mode => (mode & 0o100) !== 0, 'will not run: use konor run --file-mode 0755'),
    ...warning(
      'private',
      mode => (mode & 0o004) === 0,
      'is as readable as its folder: seal the value, or use konor run --file-mode 0600',
    ),
  ]
}

/** Throws `KONOR_CLI_FILE_UNREADABLE` for a binary file or a private key. */
export function readFolderFile(file: string): string {
  const text = readText(file, 'the value')
  if (text.includes('\0')) throw refusal(`${file} is not text: binary files are not supported`)
  if (PRIVATE_KEY.test(text))
    throw refusal(
      `${file} contains a private key: remove the file from this folder. To distribute it, add it to spec.entries with \`konor seal value\``,
    )
  return text
}

function refusal(message: string): KonorError {
  return new KonorError('KONOR_CLI_FILE_UNREADABLE', message)
}
