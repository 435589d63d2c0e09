import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { REFERENCE_FOLDER, renderReference } from '../../runtime/cli/reference/render-reference.ts'
import { createKonor } from './konor.ts'

// Regenerates docs/reference, and deletes the pages of removed error codes.
const files = await renderReference(createKonor())
const errorPages = new URL('errors/', REFERENCE_FOLDER)
mkdirSync(errorPages, { recursive: true })
for (const name of readdirSync(errorPages))
  if (!files.has(`errors/${name}`)) rmSync(new URL(name, errorPages))
for (const [path, text] of files) writeFileSync(new URL(path, REFERENCE_FOLDER), text)
process.stderr.write(`generated ${files.size} files for docs/reference and the client\n`)
