// Runs several test files in one AVA process, because loading the product takes longer than most files run.
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { refs } from './serial-tests.mjs'

/**
 * Declares the tests of these files, each titled with its source file.
 *
 * @param {readonly string[]} files Paths relative to `build`.
 * @param {string} folder The folder that AVA already prints before each title.
 */
export async function declareTests(files, folder) {
  const test = refs.runnerChain
  const declarations = []
  let source = ''
  const collect =
    declare =>
    (title, ...rest) =>
      void declarations.push(declare.bind(null, `${source} › ${title}`, ...rest))
  refs.runnerChain = Object.assign(collect(test), { serial: collect(test), skip: collect(test.skip) })
  for (const file of files) {
    source = file.slice(folder.length + 1).replace(/\.js$/, '.ts')
    await import(pathToFileURL(join('build', file)).href)
  }
  // AVA starts in the turn after the first declaration.
  for (const declare of declarations) declare()
}
