// Other Linux systems on this machine: root folders that a command enters with chroot, and arm64 in an emulator.
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { findProgram, TOOLS } from '../kit/system-program.test.kit.ts'

export const ARM64 = {
  node: join(TOOLS, 'arm64/node'),
  libraries: '/usr/aarch64-linux-gnu/lib',
  compiler: 'aarch64-linux-gnu-gcc',
  emulator: 'qemu-aarch64',
}
const MUSL = '/lib/ld-musl-x86_64.so.1'
const BUSYBOX = '/bin/busybox'
const sysroot = (version: string) => join(TOOLS, `glibc-${version}/env/x86_64-conda-linux-gnu/sysroot`)

export const hasOtherSystems =
  process.getuid?.() === 0 &&
  [ARM64.node, ARM64.libraries, MUSL, BUSYBOX, sysroot('2.17'), sysroot('2.28')].every(existsSync) &&
  [ARM64.compiler, ARM64.emulator, 'strip'].every(name => findProgram(name) !== undefined)

const copy = (from: string, to: string) => cpSync(from, to, { recursive: true, dereference: true })

function addShell(root: string): void {
  copy(BUSYBOX, join(root, BUSYBOX))
  for (const name of ['sh', 'id', 'mkdir', 'tail', 'head', 'gzip', 'chmod', 'mv', 'rm'])
    symlinkSync('busybox', join(root, 'bin', name))
  mkdirSync(join(root, 'tmp'))
}

function addGlibc(root: string, version: string): void {
  execFileSync('cp', ['-a', `${sysroot(version)}/lib64/`, join(root, 'lib64')])
  // With libstdc++, only the version of glibc makes the system unfit.
  copy('/usr/lib/x86_64-linux-gnu/libstdc++.so.6', join(root, 'usr/lib64/libstdc++.so.6'))
  addShell(root)
}

const SYSTEMS = {
  empty: () => {},
  musl(root: string) {
    copy(MUSL, join(root, MUSL))
    mkdirSync(join(root, 'etc'))
    writeFileSync(join(root, 'etc/alpine-release'), '3.22.0\n')
    addShell(root)
  },
  'glibc 2.17': (root: string) => addGlibc(root, '2.17'),
  'glibc 2.28': (root: string) => addGlibc(root, '2.28'),
}

/**
 * Fills `root` with a system and the static program `/app/busybox`. Returns the start of a command line that runs a
 * program there, with /proc and /dev.
 */
export function createSystem(name: keyof typeof SYSTEMS, root: string): readonly [string, ...string[]] {
  for (const folder of ['proc', 'dev']) mkdirSync(join(root, folder), { recursive: true })
  copy(BUSYBOX, join(root, 'app/busybox'))
  SYSTEMS[name](root)
  const enter = 'mount -t proc proc "$0/proc" && mount --rbind /dev "$0/dev" && exec chroot "$0" "$@"'
  return ['unshare', '--mount', 'sh', '-c', enter, root]
}
