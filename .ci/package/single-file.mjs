// Builds the single executable: an official Node with the agent's script embedded, as a Node "single executable
// application". The download is that file, compressed behind a short shell stub
// (docs/adr/0029-a-single-file-for-nodes.md).
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import { bundleScript } from '../bundle-programs.mjs'
import { licenseOf } from '../package-licenses.mjs'
import { addLibraryChoice } from './choose-libraries.mjs'
import { assertHostGlibcSuffices } from './required-glibc.mjs'
import { LIBRARY_FOLDER } from './shipped-libraries.mjs'
import { copy, put, run } from './tools.mjs'

/** Node 25 and later need libatomic, which minimal installations lack. */
export const NODE_VERSION = '24.24.0'
const POSTJECT_VERSION = '1.0.0-alpha.6'
/** The sentinel from Node's documentation that marks an embedded script. */
const FUSE = 'NODE_SEA_FUSE_fce680ab2cc467b6e072b8b5df1996b2'

/** Downloads the Node to ship and strips its debug symbols. Also installs postject, which embeds the script. */
export function fetchNode({ work }) {
  const tools = join(work, 'tools')
  const packages = [`node@npm:node-linux-${process.arch}@${NODE_VERSION}`, `postject@${POSTJECT_VERSION}`]
  run('npm', ['install', '--prefix', tools, '--ignore-scripts', '--no-audit', '--no-fund', ...packages])
  const program = join(work, 'node')
  run('strip', ['-o', program, join(tools, 'node_modules/node/bin/node')])
  const license = readFileSync(join(tools, 'node_modules/node/LICENSE'), 'utf8')
  return { program, license, postject: join(tools, 'node_modules/postject/dist/cli.js') }
}

/** Returns the path of the executable, and the licenses of everything in it. */
export async function buildSingleFile({ work, version }, node, libraries) {
  const [main, blob, config, program] = ['main.js', 'blob', 'sea.json', 'konor'].map(name => join(work, name))
  const packages = new Set()
  await bundleScript('runtime/cli/single-file-main.ts', main, {
    // The executable has no package folder. Use a URL below the file itself, so that relative lookups fail.
    banner: {
      js: "'use strict'; const bundleUrl = require('node:url').pathToFileURL(process.execPath + '/-').href;",
    },
    footer: {},
    format: 'iife',
    define: { 'import.meta.url': 'bundleUrl' },
    plugins: [inlineEverything(version, packages)],
  })
  const licenses = [
    readFileSync('LICENSE', 'utf8'),
    node.license,
    libraries.licenses,
    ...[...packages].toSorted((a, b) => (a < b ? -1 : 1)).map(licenseOf),
  ]
  const assets = {
    'konor-agent.service': resolve('docs/install/konor-agent.service'),
    sodium: resolve(`node_modules/sodium-native/prebuilds/linux-${process.arch}/sodium-native.node`),
    ...Object.fromEntries(
      libraries.names.map(name => [`${LIBRARY_FOLDER}/${name}`, join(libraries.folder, name)]),
    ),
  }
  assertHostGlibcSuffices([node.program, assets.sodium])
  put(
    config,
    JSON.stringify({
      main: 'main.js',
      output: blob,
      assets,
      useCodeCache: true,
      // NODE_OPTIONS is meant for the program under `konor run`.
      execArgvExtension: 'none',
      disableExperimentalSEAWarning: true,
    }),
  )
  run(node.program, ['--experimental-sea-config', config], work)
  copy(node.program, program)
  run(node.program, [node.postject, program, 'NODE_SEA_BLOB', blob, '--sentinel-fuse', FUSE])
  addLibraryChoice(program)
  const reported = run(program, ['--version']).trim()
  if (reported !== version)
    throw new Error(`the single-file binary reports version ${reported} instead of ${version}`)
  return { program, licenses: licenses.join(`\n${'-'.repeat(80)}\n`) }
}

/**
 * An esbuild plugin that inlines the files that the installed package loads at run time. It adds each bundled
 * package's folder to `packages`.
 */
function inlineEverything(version, packages) {
  return {
    name: 'all-inside',
    setup({ onLoad }) {
      onLoad({ filter: /\/cli\/program-version\.ts$/ }, () => ({
        contents: `export const programVersion = () => ${JSON.stringify(version)}`,
      }))
      onLoad({ filter: /\/links\/secret-stream\.ts$/ }, ({ path }) => ({
        contents: readFileSync(path, 'utf8').replace('createRequire(import.meta.url)(', 'require('),
        loader: 'ts',
      }))
      onLoad({ filter: /\/links\/swarm\/load-hyperswarm\.ts$/ }, ({ path }) => ({
        contents: readFileSync(path, 'utf8').replace(
          'createRequire(import.meta.url)',
          "() => { throw new Error('not included in the single-file binary: use the konorkestra package or container image') }",
        ),
        loader: 'ts',
      }))
      onLoad({ filter: /\/sodium-native\/binding\.js$/ }, () => ({
        contents: readFileSync('.ci/package/load-sodium.cjs', 'utf8'),
      }))
      onLoad({ filter: /\/node_modules\// }, ({ path }) => {
        packages.add(/^.*\/node_modules\/(@[^/]+\/)?[^/]+/.exec(path)[0])
      })
    },
  }
}

/** Writes the self-extracting `konor-linux-ARCH` and its licenses. */
export async function writeDownload({ out }, { program, licenses }, libraries) {
  const bytes = readFileSync(program)
  const extractions = libraries.names.map(name => {
    const library = readFileSync(join(libraries.folder, name))
    const start = bytes.indexOf(library)
    if (start < 0) throw new Error(`the single-file binary does not embed ${name} unchanged`)
    return `extract ${name} ${start + 1} ${library.length}`
  })
  const template = readFileSync('.ci/package/unpack.sh', 'utf8')
  const head = template
    .replace('@DIGEST@', createHash('sha256').update(bytes).digest('hex').slice(0, 16))
    .replace('@EXTRACT@', extractions.join(' && '))
    .replace('@FIRST_LINE@', String(template.split('\n').length))
  const packed = await promisify(gzip)(bytes)
  put(join(out, `konor-linux-${process.arch}`), Buffer.concat([Buffer.from(head), packed]), 0o755)
  put(join(out, 'konor-licenses.txt'), licenses)
}
