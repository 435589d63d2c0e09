import process from 'node:process'
import { applyProcess } from './apply-process.ts'
import { Apply } from './apply.ts'
import type { Work } from './work.ts'

// The program that applies a saved plan to a cluster: `node apply-main.js FILE`. It is a process of its own, so that
// it goes on when the agent dies.

const { saved, stop, runUntil, print } = applyProcess()
process.exitCode = (await new Apply(saved as Work, runUntil(stop), stop, print).run()) ? 0 : 1
