// Bundles `konor` and `konta` into build/bundle, because loading a thousand small modules dominates startup CPU time.
// Each bundle is a script instead of a module, because every Node version can cache a script's compiled code
// (runtime/cli/run-bundle.ts). The unbundled modules remain for tests, workers and the SDK.
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'

const TARGET = 'build/bundle'
const STAMP = join(TARGET, '.stamp')
const SOURCES = ['actors', 'agent', 'policies', 'runtime', 'simulations']

/**
 * Packages that most starts need, and all ESM-only packages, which Node before 22.12 cannot `require`. The others load
 * from node_modules.
 */
const BUNDLED = [
  '@fastify/swagger',
  'ajv',
  'ajv-formats',
  'commander',
  'fastify',
  'jose',
  'openid-client',
  'pino',
  'prom-client',
  'smol-toml',
  'sqlite3',
  'temporal-polyfill',
  'xstate',
  'yaml',
]

/**
 * Every start reads its whole bundle, so `agent`, `run` and `join` have only the packages that they always need. `run`
 * also omits the import that loads an agent.
 */
const BUNDLES = {
  konor: { main: 'runtime/cli/main.ts', packages: BUNDLED },
  agent: { main: 'runtime/cli/agent-main.ts', packages: ['commander', 'pino'] },
  run: { main: 'runtime/cli/run-main.ts', packages: ['commander'], omitted: ['*/run-joined.ts'] },
  join: { main: 'runtime/cli/run-main.ts', packages: ['commander', 'pino'] },
  client: { main: 'runtime/cli/client-main.ts', packages: BUNDLED },
  konta: { main: 'runtime/cli/konta/main.ts', packages: BUNDLED },
}

/** The entry points. They replace the compiler's output at these paths. */
const programsFor = clientVerbs => ({
  'build/runtime/cli/main.js': `#!/usr/bin/env node
import { runBundle } from './run-bundle.js'

const verb = process.argv[2]
const isClient = ${JSON.stringify(clientVerbs)}.includes(verb)
const isJoin = verb === 'run' && process.argv.includes('--join')
const name = isClient ? 'client' : isJoin ? 'join' : verb === 'agent' || verb === 'run' ? verb : 'konor'
const bundle = new URL('../../bundle/' + name + '.js', import.meta.url)
await runBundle(bundle, isClient ? verb : verb === 'up' ? 'central' : 'main')
`,
  'build/runtime/cli/konta/main.js': `#!/usr/bin/env node
import { runBundle } from '../run-bundle.js'

await runBundle(new URL('../../../bundle/konta.js', import.meta.url), 'main')
`,
})

export async function bundlePrograms() {
  if (!existsSync('node_modules/esbuild')) return
  const stamp = stampOf()
  if (!existsSync(STAMP) || readFileSync(STAMP, 'utf8') !== stamp) {
    rmSync(TARGET, { recursive: true, force: true })
    await Promise.all(Object.entries(BUNDLES).map(([name, parts]) => bundle(name, parts)))
    writeFileSync(STAMP, stamp)
  }
  const { CLIENT_COMMANDS } = await import('../build/runtime/cli/client-commands.js')
  // The compiler overwrites these files when their source changes.
  for (const [file, text] of Object.entries(programsFor(Object.keys(CLIENT_COMMANDS))))
    if (readFileSync(file, 'utf8') !== text) writeFileSync(file, text)
}

async function bundle(name, { main, packages, omitted = [] }) {
  const { dependencies, peerDependencies } = JSON.parse(readFileSync('package.json', 'utf8'))
  const all = Object.keys({ ...dependencies, ...peerDependencies })
  const external = [...all.filter(one => !packages.includes(one)), ...omitted]
  await bundleScript(main, join(TARGET, `${name}.js`), {
    external,
    plugins: [moduleLocations],
    // V8 keeps the source in memory, and many copies of these run at once. Stack traces keep their function names.
    ...(['agent', 'run', 'join', 'client'].includes(name) && { minifyWhitespace: true, lineLimit: 200 }),
  })
}

/** Writes a script that evaluates to a function of `require` and the script's URL, which runs the program. */
export async function bundleScript(main, outfile, options) {
  const { build } = await import('esbuild')
  await build({
    // A script has no top-level await, so export the awaited promise instead.
    stdin: {
      contents: readFileSync(main, 'utf8')
        .replace(/^#!.*/, '')
        .replace(/^await /m, 'export const ended = '),
      loader: 'ts',
      resolveDir: resolve(main, '..'),
    },
    outfile,
    bundle: true,
    format: 'cjs',
    platform: 'node',
    // The single executable embeds this version.
    target: 'node24',
    // A script has no `import()`. Dynamically imported modules are still initialized lazily.
    supported: { 'dynamic-import': false },
    // Do not set `keepNames`. It names every closure at each creation, which costs 5% of a write's time.
    legalComments: 'linked',
    banner: { js: "(function (require, bundleUrl) { 'use strict'; const module = {};" },
    footer: { js: 'return module.exports.ended })' },
    logLevel: 'warning',
    ...options,
  })
  writeFileSync(outfile, asAscii(readFileSync(outfile, 'utf8')))
}

/**
 * Escapes non-ASCII characters, because even one doubles V8's memory for the source. esbuild escapes them in strings,
 * but not in comments, regular expressions or raw templates. An escape changes the meaning only in raw templates.
 */
function asAscii(text) {
  const [raw] = /String\.raw`[^`]*[\u0080-\uffff]/.exec(text) ?? []
  if (raw !== undefined) throw new Error(`a raw template in a bundle must be ASCII: ${raw}`)
  return text.replaceAll(/[\u0080-\uffff]/g, one => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`)
}

/** Resolves `import.meta.url` to the module's compiled location, so that it finds adjacent files such as workers. */
const moduleLocations = {
  name: 'places-of-modules',
  setup({ onLoad }) {
    onLoad({ filter: /\.ts$/ }, ({ path }) => {
      const text = readFileSync(path, 'utf8')
      if (!text.includes('import.meta.url')) return undefined
      const compiled = resolve('build', relative(resolve('.'), path)).replace(/\.ts$/, '.js')
      const place = JSON.stringify(relative(resolve(TARGET), compiled).replaceAll('\\', '/'))
      const contents = text.replaceAll('import.meta.url', `new URL(${place}, bundleUrl).href`)
      return { contents, loader: 'ts' }
    })
    // The SQLite client locates its binary relative to the installed package.
    onLoad({ filter: /[\\/]sqlite3[\\/]lib[\\/][\w-]+\.js$/ }, ({ path }) => {
      const main = "require('node:module').createRequire(bundleUrl).resolve('sqlite3')"
      const place = `require('node:url').pathToFileURL(${main}).href`
      return { contents: readFileSync(path, 'utf8').replaceAll('import.meta.url', place) }
    })
  },
}

function stampOf() {
  const hash = createHash('sha256')
  const files = SOURCES.flatMap(folder => readdirSync(folder, { recursive: true, withFileTypes: true }))
    .filter(entry => entry.isFile() && entry.name.endsWith('.ts') && !entry.name.includes('.test.'))
    .map(entry => join(entry.parentPath ?? entry.path, entry.name))
  for (const file of [
    ...files.sort((a, b) => (a < b ? -1 : 1)),
    'package-lock.json',
    '.ci/bundle-programs.mjs',
  ])
    hash.update(file).update(readFileSync(file))
  return hash.digest('hex')
}
