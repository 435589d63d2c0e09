// Bundles the inspector into build/inspector if any of its inputs changed.
import { createHash } from 'node:crypto'
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { brotliCompressSync, constants, gzipSync } from 'node:zlib'
import { licenseOf } from './package-licenses.mjs'

const SOURCE = 'runtime/inspector'
const TARGET = 'build/inspector'
const STAMP = join(TARGET, '.stamp')
/** Smaller files do not benefit from compression. */
const COMPRESSED_MIN_BYTES = 1_000

export async function buildInspector() {
  if (!existsSync('node_modules/esbuild')) return
  const [stamp, ...taken] = existsSync(STAMP) ? readFileSync(STAMP, 'utf8').split('\n') : []
  if (stamp === stampOf(taken)) return
  const { build } = await import('esbuild')
  rmSync(TARGET, { recursive: true, force: true })
  mkdirSync(join(TARGET, 'assets'), { recursive: true })
  const { metafile } = await build({
    entryPoints: { main: join(SOURCE, 'main.tsx') },
    outdir: join(TARGET, 'assets'),
    entryNames: '[name]-[hash]',
    chunkNames: '[name]-[hash]',
    bundle: true,
    splitting: true,
    minify: true,
    metafile: true,
    format: 'esm',
    target: 'es2023',
    jsx: 'automatic',
    jsxImportSource: 'preact',
    legalComments: 'linked',
    logLevel: 'warning',
  })
  // The statechart layout engine is by far the largest code and few pages need it, so a worker loads it on demand.
  copyFileSync('node_modules/elkjs/lib/elk-worker.min.js', join(TARGET, 'assets/elk-worker.js'))
  copyFileSync('node_modules/elkjs/LICENSE.md', join(TARGET, 'assets/elk-worker.js.LEGAL.txt'))
  const packages = Object.keys(metafile.inputs).flatMap(
    path => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path) ?? [],
  )
  writeFileSync(join(TARGET, 'assets/licenses.txt'), [...new Set(packages)].map(licenseOf).join('\n\n'))
  const made = Object.keys(metafile.outputs).map(path => path.split('/').at(-1))
  const main = extension => made.find(name => name.startsWith('main-') && name.endsWith(extension))
  const page = readFileSync(join(SOURCE, 'index.html'), 'utf8')
  // Preload the shared chunks, to save the first page a round trip.
  const shared = metafile.outputs[`${TARGET}/assets/${main('.js')}`].imports
    .filter(({ kind }) => kind === 'import-statement')
    .map(({ path }) => `  <link rel="modulepreload" href="/assets/${path.split('/').at(-1)}" />\n  `)
  const named = page
    .replace('</head>', `${shared.join('')}</head>`)
    .replace('MAIN.css', `/assets/${main('.css')}`)
    .replace('MAIN.js', `/assets/${main('.js')}`)
  writeFileSync(join(TARGET, 'index.html'), named)
  compress(join(TARGET, 'assets'))
  // The bundle also includes files from other folders.
  const inputs = Object.keys(metafile.inputs).filter(path => !path.includes('node_modules/'))
  writeFileSync(STAMP, [stampOf(inputs), ...inputs].join('\n'))
}

function compress(folder) {
  for (const name of readdirSync(folder)) {
    const bytes = readFileSync(join(folder, name))
    if (bytes.length < COMPRESSED_MIN_BYTES) continue
    writeFileSync(
      join(folder, `${name}.br`),
      brotliCompressSync(bytes, { params: { [constants.BROTLI_PARAM_QUALITY]: 9 } }),
    )
    writeFileSync(join(folder, `${name}.gz`), gzipSync(bytes, { level: 9 }))
  }
}

function stampOf(inputs) {
  const hash = createHash('sha256')
  const own = readdirSync(SOURCE, { recursive: true, withFileTypes: true })
    .filter(entry => entry.isFile())
    .map(entry => join(entry.parentPath ?? entry.path, entry.name))
  const files = new Set([...own, ...inputs, 'package-lock.json', '.ci/build-inspector.mjs'])
  for (const file of [...files].sort((a, b) => (a < b ? -1 : 1)))
    hash.update(file).update(existsSync(file) ? readFileSync(file) : '')
  return hash.digest('hex')
}
