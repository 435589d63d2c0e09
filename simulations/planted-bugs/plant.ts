import { readFileSync } from 'node:fs'
import { register } from 'node:module'
import { PLANTED_BUGS } from './planted-bugs.ts'

// Plants one bug. Run `node --import plant.js …` with `KONOR_PLANTED_BUG=NAME`. A loader hook patches the module
// in memory, so files on disk never change. Child processes inherit the bug.
const bug = PLANTED_BUGS.find(({ name }) => name === process.env['KONOR_PLANTED_BUG'])
if (bug !== undefined) {
  const url = new URL(`../../${bug.file}.js`, import.meta.url)
  const source = readFileSync(url, 'utf8').replace(bug.before, () => bug.after)
  const hook = `export async function load(url, context, next) {
    if (url !== ${JSON.stringify(url.href)}) return next(url, context)
    return { format: 'module', shortCircuit: true, source: ${JSON.stringify(source)} }
  }`
  register(`data:text/javascript,${encodeURIComponent(hook)}`)
}
