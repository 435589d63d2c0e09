import { resolve } from 'node:path'
import process from 'node:process'
import { applyProcess } from '../kubernetes/apply-process.ts'
import { DeliveryRun } from './deliver.ts'
import { mapPaths, type SavedDelivery } from './saved-delivery.ts'

// Executes a saved delivery: `node deliver-main.js FILE`. It runs as a separate process, so that it survives an agent
// crash.

const { saved, ...around } = applyProcess()
const author = {
  name: process.env['GIT_AUTHOR_NAME'] || 'Konorkestra',
  email: process.env['GIT_AUTHOR_EMAIL'] || 'konorkestra@localhost',
}
const work = mapPaths(saved as SavedDelivery, resolve)
process.exitCode = await new DeliveryRun(work, { ...around, author }).run()
