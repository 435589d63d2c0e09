// Joins the results of `npm run package` for several architectures into one release. It adds the multi-platform images,
// their digests and new checksums. A file that several builds have comes from the first.
//
//   node .ci/package/join-builds.mjs NEW_FOLDER BUILD_FOLDER...
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { writeChecksums } from './checksums.mjs'
import { joinImages } from './images.mjs'
import { copy, put } from './tools.mjs'

const IMAGES = ['konorkestra', 'konorkestra-agent']

function fail(message) {
  console.error(message)
  process.exit(1)
}

/** Returns the names of a build's files, after a check of their checksums. */
function checkedFiles(folder) {
  const check = ['--check', '--strict', '--quiet', 'SHA256SUMS']
  if (spawnSync('sha256sum', check, { cwd: folder, stdio: ['ignore', 2, 2] }).status !== 0)
    fail(`${folder} is not a complete, unchanged result of npm run package.`)
  return readFileSync(join(folder, 'SHA256SUMS'), 'utf8').match(/(?<=^\w{64} {2}).+/gm)
}

const [out, ...folders] = process.argv.slice(2)
if (folders.length === 0) fail('Usage: node .ci/package/join-builds.mjs NEW_FOLDER BUILD_FOLDER...')
if (existsSync(out)) fail(`${out} already exists. Name a new folder.`)
const { version: release } = JSON.parse(readFileSync('package.json', 'utf8'))
const archivesOf = (image, names) =>
  names.filter(name => name.startsWith(`${image}-${release}-`) && name.endsWith('.image.tar'))
const builds = folders.map(folder => ({ folder, names: checkedFiles(folder) }))
for (const { folder, names } of builds)
  for (const image of IMAGES)
    if (archivesOf(image, names).length === 0) fail(`${folder} has no image ${image} of version ${release}.`)

mkdirSync(out)
for (const { folder, names } of builds)
  for (const name of names) if (!existsSync(join(out, name))) copy(join(folder, name), join(out, name))
const work = mkdtempSync(join(tmpdir(), 'konor-release-'))
try {
  const lines = []
  for (const image of IMAGES) {
    const archives = archivesOf(image, readdirSync(out).toSorted()).map(name => join(out, name))
    const digest = await joinImages({ work, out, release }, image, archives)
    lines.push(`${digest.replace('sha256:', '')}  ${image}\n`)
  }
  put(join(out, 'IMAGE-DIGESTS'), lines.join(''))
} finally {
  rmSync(work, { recursive: true, force: true })
}
writeChecksums(out)
