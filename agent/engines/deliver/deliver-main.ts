import process from 'node:process'
import { applyProcess } from '../kubernetes/apply-process.ts'
import { Deliver } from './deliver.ts'
import type { Work } from './work.ts'

// The program that carries out a saved delivery: `node deliver-main.js FILE`. It is a process of its own, so that it
// goes on when the agent dies.

const { saved, ...around } = applyProcess()
const author = {
  name: process.env['GIT_AUTHOR_NAME'] || 'Konorkestra',
  email: process.env['GIT_AUTHOR_EMAIL'] || 'konorkestra@localhost',
}
process.exitCode = (await new Deliver(saved as Work, { ...around, author }).run()) ? 0 : 1
