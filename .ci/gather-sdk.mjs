// Copies the SDK's modules from build/ into agent/sdk/dist. `npm pack ./agent/sdk` then creates a package that needs
// no dependencies, server or compiler.
import { spawnSync } from 'node:child_process'
import { copyFileSync, existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

process.chdir(fileURLToPath(new URL('..', import.meta.url)))
const entries = ['agent/sdk/index.js', 'agent/openfeature/index.js']
const target = 'agent/sdk/dist'
if (!entries.every(entry => existsSync(join('build', entry)))) {
  const { status } = spawnSync(process.execPath, ['.ci/build.mjs'], { stdio: ['ignore', 2, 2] })
  if (status !== 0) process.exit(status ?? 1)
}

const typesOf = file => file.replace(/\.js$/, '.d.ts')
const found = new Set(entries.flatMap(entry => [entry, typesOf(entry)]))
// Iterating a Set also visits entries added during the loop.
for (const file of found) {
  const text = readFileSync(join('build', file), 'utf8')
  for (const [, path] of text.matchAll(/(?:from|import)\s*\(?["'](\.[^"']+)["']/g)) {
    const module = join(dirname(file), path.replace(/\.ts$/, '.js'))
    // A declaration file needs only declarations. Code needs both.
    if (file.endsWith('.js')) found.add(module)
    found.add(typesOf(module))
  }
}

rmSync(target, { recursive: true, force: true })
for (const file of found) {
  mkdirSync(dirname(join(target, file)), { recursive: true })
  copyFileSync(join('build', file), join(target, file))
}
