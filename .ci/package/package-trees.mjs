// Builds the file trees of the two packages, laid out as installed. The Debian packages, RPM packages and images are
// built from them. A tree's `folder` is the one below /usr/lib that its package owns.
import { chmodSync, cpSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { addLibraryChoice } from './choose-libraries.mjs'
import { npmTarball } from './ecosystem-packages.mjs'
import { assertHostGlibcSuffices } from './required-glibc.mjs'
import { LIBRARY_FOLDER } from './shipped-libraries.mjs'
import { copy, link, put, run } from './tools.mjs'

const HOME = '/usr/lib/konorkestra'

/** `konorkestra-agent`: the single executable. */
export function agentTree({ work }, { program, licenses }, libraries) {
  const summary = 'Konorkestra for nodes: the agent, konor run and konor read'
  const tree = treeOf(
    work,
    { name: 'konorkestra-agent', summary, services: ['konor-agent'], verb: 'agent' },
    licenses,
  )
  copy(program, join(tree.root, 'usr/bin/konor'))
  const folder = `/usr/lib/${LIBRARY_FOLDER}`
  cpSync(libraries.folder, join(tree.root, folder), { recursive: true })
  return { ...tree, folder }
}

/** `konorkestra`: the npm package with its locked dependencies and a bundled Node. */
export function wholeTree(build, node, libraries) {
  const summary = 'Configuration rollouts with automatic rollback: central, agent and the full CLI'
  const about = { name: 'konorkestra', summary, services: ['konor', 'konor-agent'], verb: 'up' }
  const tree = treeOf(
    build.work,
    about,
    [readFileSync('LICENSE', 'utf8'), node.license, libraries.licenses].join('\n'),
  )
  const home = join(tree.root, HOME)
  mkdirSync(home, { recursive: true })
  run('tar', ['-xf', npmTarball(build), '--no-same-owner', '--strip-components=1'], home)
  removeOtherPlatforms(join(home, 'node_modules'))
  copy(node.program, join(home, 'node'))
  assertHostGlibcSuffices([home])
  addLibraryChoice(join(home, 'node'))
  cpSync(libraries.folder, join(home, LIBRARY_FOLDER), { recursive: true })
  for (const [name, script] of Object.entries(JSON.parse(readFileSync('package.json', 'utf8')).bin)) {
    const file = join(home, script)
    put(file, readFileSync(file, 'utf8').replace(/^#!.*/, `#!${HOME}/node`))
    chmodSync(file, 0o755)
    link(`../lib/konorkestra/${script}`, join(tree.root, 'usr/bin', name))
  }
  return { ...tree, home: HOME, folder: HOME, replaces: 'konorkestra-agent' }
}

function treeOf(work, about, licenses) {
  const root = join(work, about.name)
  put(join(root, 'usr/share/doc', about.name, 'copyright'), licenses)
  for (const service of about.services) {
    // Use the absolute path, because systemd would prefer a `konor` in /usr/local/bin.
    const unit = readFileSync(`docs/install/${service}.service`, 'utf8')
    put(
      join(root, `usr/lib/systemd/system/${service}.service`),
      unit.replace('ExecStart=konor', 'ExecStart=/usr/bin/konor'),
    )
  }
  return { ...about, root }
}

/** Native modules include binaries for a dozen platforms. */
function removeOtherPlatforms(modules) {
  for (const path of readdirSync(modules, { recursive: true }))
    if (basename(dirname(path)) === 'prebuilds' && basename(path) !== `linux-${process.arch}`)
      rmSync(join(modules, path), { recursive: true, force: true })
}
