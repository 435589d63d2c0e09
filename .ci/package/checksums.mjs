import { createHash } from 'node:crypto'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** Writes `SHA256SUMS` for the files in the folder, and prints their sizes. */
export function writeChecksums(folder) {
  const lines = readdirSync(folder)
    .toSorted()
    .map(name => {
      const bytes = readFileSync(join(folder, name))
      console.log(`${(bytes.length / 1e6).toFixed(1).padStart(6)} MB  ${name}`)
      return `${createHash('sha256').update(bytes).digest('hex')}  ${name}\n`
    })
  writeFileSync(join(folder, 'SHA256SUMS'), lines.join(''))
}
