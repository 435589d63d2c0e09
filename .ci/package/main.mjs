// Builds the release artifacts and their checksums into dist/, for this machine's architecture. It runs on Debian or
// Ubuntu and needs neither root nor Docker. docs/guides/operate/install.md lists the kinds.
//
//   npm run package [-- KIND...] [--out NEW_FOLDER] [--tag TAG] [--repository URL]
//
// With `--tag`, it builds nothing unless the build is the release of that tag.
// With `--repository`, the npm packages name that repository, which trusted publishing requires.
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { writeChecksums } from './checksums.mjs'
import {
  writeChart,
  writeJava,
  writeNodeSdk,
  writeNpm,
  writeProvider,
  writePython,
} from './ecosystem-packages.mjs'
import { writeImages } from './images.mjs'
import { writeDeb, writeRpm } from './linux-packages.mjs'
import { agentTree, wholeTree } from './package-trees.mjs'
import { writeSbom } from './sbom.mjs'
import { gatherLibraries } from './shipped-libraries.mjs'
import { buildSingleFile, fetchNode, writeDownload } from './single-file.mjs'
import { requirePrograms } from './tools.mjs'

const LINUX = ['strip', 'gcc', 'dpkg-query']
/** The programs that each kind needs. `writeLinuxKinds` builds the kinds without `write`. */
const KINDS = {
  npm: { needs: [], write: writeNpm },
  'node-sdk': { needs: [], write: writeNodeSdk },
  python: { needs: ['python3'], write: writePython },
  java: { needs: ['mvn', 'javac', 'zip'], write: writeJava },
  chart: { needs: ['helm'], write: writeChart },
  provider: { needs: ['go', 'zip'], write: writeProvider },
  sbom: { needs: ['go', 'dpkg-query', 'apt-cache'], write: writeSbom },
  file: { needs: LINUX },
  deb: { needs: [...LINUX, 'tar', 'dpkg-deb'] },
  rpm: { needs: [...LINUX, 'tar', 'rpmbuild'] },
  image: { needs: [...LINUX, 'tar', 'apt-get', 'dpkg-deb'] },
}

/** These kinds share the downloaded Node, its libraries and the single file. */
async function writeLinuxKinds(build, kinds) {
  const node = fetchNode(build)
  const libraries = gatherLibraries(build)
  const single = await buildSingleFile(build, node, libraries)
  const made = kinds.includes('file') ? [writeDownload(build, single, libraries)] : []
  if (kinds.some(kind => kind !== 'file')) {
    const trees = [agentTree(build, single, libraries), wholeTree(build, node, libraries)]
    if (kinds.includes('deb')) made.push(...trees.map(tree => writeDeb(build, tree)))
    if (kinds.includes('rpm')) made.push(...trees.map(tree => writeRpm(build, tree)))
    if (kinds.includes('image')) made.push(writeImages(build, trees))
  }
  // All writers must finish before the caller removes their work folder.
  const failed = (await Promise.allSettled(made)).find(({ status }) => status === 'rejected')
  if (failed !== undefined) throw failed.reason
}

const options = { out: { type: 'string' }, tag: { type: 'string' }, repository: { type: 'string' } }
const { values, positionals } = parseArgs({ allowPositionals: true, options })
const requested = positionals.length > 0 ? [...new Set(positionals)] : Object.keys(KINDS)
const unknown = requested.find(kind => !Object.hasOwn(KINDS, kind))
if (unknown !== undefined || process.platform !== 'linux') {
  console.error(`npm run package requires Linux and accepts any of: ${Object.keys(KINDS).join(' ')}`)
  process.exit(2)
}
const { version: release } = JSON.parse(readFileSync('package.json', 'utf8'))
const { version } = JSON.parse(readFileSync('build/version.json', 'utf8'))
if (values.tag !== undefined && (values.tag !== `v${release}` || version !== release)) {
  console.error(
    `This build is version ${version}, not the release ${values.tag}. Create the tag with \`npm version\`, and build it without changes.`,
  )
  process.exit(1)
}
requirePrograms(requested.flatMap(kind => KINDS[kind].needs))

if (values.out === undefined) rmSync('dist', { recursive: true, force: true })
const out = resolve(values.out ?? 'dist')
mkdirSync(out)

// Packages retain the modes of the files created here.
process.umask(0o022)
const build = {
  work: mkdtempSync(join(tmpdir(), 'konor-package-')),
  out,
  release,
  version,
  repository: values.repository,
}
try {
  for (const kind of requested) KINDS[kind].write?.(build)
  const linuxKinds = requested.filter(kind => KINDS[kind].write === undefined)
  if (linuxKinds.length > 0) await writeLinuxKinds(build, linuxKinds)
} finally {
  rmSync(build.work, { recursive: true, force: true })
}

writeChecksums(out)
