import process from 'node:process'
import { applyProcess } from './apply-process.ts'
import { ApplyRun } from './apply.ts'
import type { SavedApply } from './saved-apply.ts'

// Applies a saved plan to a cluster: `node apply-main.js FILE`. It runs as a separate process, so that it survives an
// agent crash.

const { saved, stop, runUntil, print } = applyProcess()
process.exitCode = (await new ApplyRun(saved as SavedApply, runUntil(stop), stop, print).run()) ? 0 : 1
