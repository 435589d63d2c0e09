// Importing this file keeps the records of `konor run` out of the machine's own state directory.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const stateHome = mkdtempSync(join(tmpdir(), 'konor-state-'))
process.env['XDG_STATE_HOME'] = stateHome
process.once('exit', () => rmSync(stateHome, { recursive: true, force: true }))
