// The folder `konor-lib`: the libraries that Node and the native modules need, for hosts whose own do not fit.
import { readdirSync, readFileSync, realpathSync } from 'node:fs'
import { join } from 'node:path'
import { copy, put, run } from './tools.mjs'

export const LIBRARY_FOLDER = 'konor-lib'

const LINKER = process.arch === 'x64' ? 'ld-linux-x86-64.so.2' : 'ld-linux-aarch64.so.1'
/** By Debian package. */
export const LIBRARIES = {
  libc6: [LINKER, 'libc.so.6', 'libdl.so.2', 'libm.so.6', 'libpthread.so.0'],
  'libgcc-s1': ['libgcc_s.so.1'],
  'libstdc++6': ['libstdc++.so.6'],
}

/** Copies this machine's libraries unchanged. Returns the folder, the names of its files, and the licenses. */
export function gatherLibraries({ work }) {
  const folder = join(work, LIBRARY_FOLDER)
  const system = join('/lib', run('gcc', ['-print-multiarch']).trim())
  for (const name of Object.values(LIBRARIES).flat()) copy(join(system, name), join(folder, name))
  const licenses = licensesOfLibraries()
  put(join(folder, 'LICENSES.txt'), licenses)
  return { folder, names: readdirSync(folder).toSorted(), licenses }
}

function licensesOfLibraries() {
  const system = /^PRETTY_NAME="(.*)"$/m.exec(readFileSync('/etc/os-release', 'utf8'))[1]
  const origins = Object.entries(LIBRARIES).map(([name, files]) => {
    const source = run('dpkg-query', ['--show', '--showformat=${source:Package}=${source:Version}\n', name])
    return `  apt-get source ${source.split('\n')[0]}    (${files.join(', ')})`
  })
  const notices = new Set(
    Object.keys(LIBRARIES).map(name => realpathSync(`/usr/share/doc/${name}/copyright`)),
  )
  const texts = [...notices, '/usr/share/common-licenses/LGPL-2.1', '/usr/share/common-licenses/GPL-3']
  return [
    `The folder ${LIBRARY_FOLDER} has unchanged libraries of ${system}. You may replace them with your own builds.`,
    `On that system, these commands download their source code:\n${origins.join('\n')}`,
    ...texts.map(path => readFileSync(path, 'utf8')),
  ].join('\n\n')
}
