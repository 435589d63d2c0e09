// Builds what people install without npm, into dist/: the single file, Debian and RPM packages, two images, checksums.
// For the architecture of this machine, which is a Debian or an Ubuntu with `binutils` and `rpm`; needs no root, no Docker.
//
//   npm run package [-- file deb rpm image] [--out NEW_FOLDER]
import { createHash } from 'node:crypto'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { writeImages } from './images.mjs'
import { writeDeb, writeRpm } from './linux-packages.mjs'
import { agentTree, wholeTree } from './package-trees.mjs'
import { buildSingleFile, fetchNode, writeDownload } from './single-file.mjs'
import { mustHave } from './tools.mjs'

/** What can be asked for, with the programs that it takes. */
const KINDS = { file: [], deb: ['dpkg-deb'], rpm: ['rpmbuild'], image: ['apt-get', 'dpkg-deb'] }

const { values, positionals } = parseArgs({ allowPositionals: true, options: { out: { type: 'string' } } })
const asked = positionals.length > 0 ? positionals : Object.keys(KINDS)
const unknown = asked.find(kind => !Object.hasOwn(KINDS, kind))
if (unknown !== undefined || process.platform !== 'linux') {
  console.error(`npm run package builds on Linux, and takes any of: ${Object.keys(KINDS).join(' ')}`)
  process.exit(2)
}
mustHave(['strip', 'tar', ...asked.flatMap(kind => KINDS[kind])])

if (values.out === undefined) rmSync('dist', { recursive: true, force: true })
const out = resolve(values.out ?? 'dist')
mkdirSync(out)

// Packages have the modes of the files as they are made here.
process.umask(0o022)
const build = {
  work: mkdtempSync(join(tmpdir(), 'konor-package-')),
  out,
  release: JSON.parse(readFileSync('package.json', 'utf8')).version,
  version: JSON.parse(readFileSync('build/version.json', 'utf8')).version,
}
try {
  const node = fetchNode(build)
  const single = await buildSingleFile(build, node)
  const made = asked.includes('file') ? [writeDownload(build, single)] : []
  if (asked.some(kind => kind !== 'file')) {
    const trees = [agentTree(build, single), wholeTree(build, node)]
    if (asked.includes('deb')) made.push(...trees.map(tree => writeDeb(build, tree)))
    if (asked.includes('rpm')) made.push(...trees.map(tree => writeRpm(build, tree)))
    if (asked.includes('image')) made.push(writeImages(build, trees))
  }
  // All have ended before their folder goes.
  const failed = (await Promise.allSettled(made)).find(({ status }) => status === 'rejected')
  if (failed !== undefined) throw failed.reason
} finally {
  rmSync(build.work, { recursive: true, force: true })
}

const names = readdirSync(build.out).toSorted()
const sumOf = name =>
  createHash('sha256')
    .update(readFileSync(join(build.out, name)))
    .digest('hex')
writeFileSync(join(build.out, 'SHA256SUMS'), names.map(name => `${sumOf(name)}  ${name}\n`).join(''))
for (const name of names)
  console.log(`${(statSync(join(build.out, name)).size / 1e6).toFixed(1).padStart(6)} MB  ${name}`)
