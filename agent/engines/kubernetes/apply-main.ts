import process from 'node:process'
import { applyProcess } from './apply-process.ts'
import { Apply } from './apply.ts'
import type { Work } from './work.ts'

// Applies a saved plan to a cluster: `node apply-main.js FILE`. It runs as a separate process, so that it survives an
// agent crash.

const { saved, stop, runUntil, print } = applyProcess()
process.exitCode = (await new Apply(saved as Work, runUntil(stop), stop, print).run()) ? 0 : 1
