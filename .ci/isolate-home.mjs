// Gives a process of the quick tier an empty home, and removes the user's variables, such as proxies and credentials.
// The other tiers need the user's caches and proxies to build Go and Java programs.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'

/** `isolate-settings.mjs` selects among the variables of Git and of this product. */
const KEPT = /^(CI|LD_LIBRARY_PATH|NODE_ENV|NODE_V8_COVERAGE|PATH|TMPDIR|USER|(GIT|KONOR)_\w+)$/

for (const name of Object.keys(process.env)) if (!KEPT.test(name)) delete process.env[name]

const home = mkdtempSync(join(tmpdir(), 'konor-home-'))
process.once('exit', () => rmSync(home, { recursive: true, force: true }))
Object.assign(process.env, {
  HOME: home,
  // A version manager's `node` command may need the real home.
  PATH: [dirname(process.execPath), process.env.PATH].join(delimiter),
  DOCKER_HOST: `unix://${join(home, 'no-docker.sock')}`,
})
