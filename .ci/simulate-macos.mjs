// A preload for Linux, which makes this project's code take its branches for macOS: `node --import THIS_FILE`.
// It reproduces the differences below. It is no evidence about Apple's kernel, file system or programs.
import childProcess from 'node:child_process'
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { Server } from 'node:net'
import { fileURLToPath } from 'node:url'

const ROOT = fileURLToPath(new URL('..', import.meta.url))
/** `sun_path` has 104 bytes, including the final zero. */
const SOCKET_PATH_BYTES_MAX = 103
/** The length of `/var/folders/xx/…/T/`. */
const TMPDIR_BYTES = 49

function wrap(owner, name, changeArguments) {
  const original = owner[name]
  owner[name] = Object.assign(function (...args) {
    return original.apply(this, changeArguments(...args))
  }, original)
}

// Dependencies still see Linux, because they select their native modules by the platform.
Object.defineProperty(process, 'platform', {
  get: function platform() {
    const trace = {}
    Error.captureStackTrace(trace, platform)
    const [, caller = ''] = trace.stack.split('\n', 2)
    return caller.includes(ROOT) && !caller.includes('/node_modules/') ? 'darwin' : 'linux'
  },
})

// `testOnLinux` reads this.
process.env.KONOR_TEST_SIMULATES_MACOS = 'true'

// There is no /proc or /sys.
const withoutProc = (path, ...rest) => [
  typeof path === 'string' ? path.replace(/^\/(?=(proc|sys)\b)/, '/absent-') : path,
  ...rest,
]
for (const name of ['access', 'open', 'readFile', 'readdir', 'readlink', 'stat']) {
  wrap(fs.promises, name, withoutProc)
  wrap(fs, `${name}Sync`, withoutProc)
}
wrap(fs, 'existsSync', withoutProc)

// Apple's `ps` prints environments with `-E`. Linux procps spells that `e`.
wrap(childProcess, 'execFileSync', (file, ...rest) =>
  file === 'ps'
    ? [file, rest[0].map(word => (word === '-E' ? 'e' : word)), ...rest.slice(1)]
    : [file, ...rest],
)

wrap(Server.prototype, 'listen', (address, ...rest) => {
  const path = address?.path ?? address
  if (typeof path === 'string' && Buffer.byteLength(path) > SOCKET_PATH_BYTES_MAX)
    throw Object.assign(new Error(`the socket path is too long for macOS: ${path}`), { code: 'EINVAL' })
  return [address, ...rest]
})

syncBuiltinESMExports()

// The temporary folder is long, ends with a slash, and is behind a symbolic link. Child processes inherit it.
if (!process.env.TMPDIR?.startsWith('/tmp/konor-macos-')) {
  const root = fs.mkdtempSync('/tmp/konor-macos-')
  process.once('exit', () => fs.rmSync(root, { recursive: true, force: true }))
  fs.mkdirSync(`${root}/private/var`, { recursive: true })
  fs.symlinkSync('private/var', `${root}/var`)
  process.env.TMPDIR = `${`${root}/var/`.padEnd(TMPDIR_BYTES - 1, 'T')}/`
  fs.mkdirSync(process.env.TMPDIR)
}
