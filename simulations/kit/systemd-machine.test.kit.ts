// A Debian machine with systemd as PID 1. It runs under systemd-nspawn in the namespaces of `isolateNode`, so it has
// no route to the host's network.
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ChildProgram } from './child-program.test.kit.ts'
import { isolateNode } from './node-namespaces.test.kit.ts'
import { pollUntil } from './poll-until.test.kit.ts'
import { findProgram } from './system-program.test.kit.ts'
import type { TeardownContext } from './teardown-context.test.kit.ts'
import { tempDir } from './temp-dir.test.kit.ts'

const DEBIAN_RELEASE = 'bookworm'
const BOOT_TIMEOUT_MS = 180_000
const PATH = '/usr/local/bin:/usr/sbin:/usr/bin'
/** Required host programs and their Debian packages. */
const PROGRAMS: Readonly<Record<string, string>> = {
  debootstrap: 'debootstrap',
  'systemd-nspawn': 'systemd-container',
  ip: 'iproute2',
  nsenter: 'util-linux',
}

export interface SystemdMachine {
  /** Runs an `sh` command as root on the machine. Returns standard output, and throws on a nonzero exit code. */
  readonly shell: (line: string) => Promise<string>
}

/** Why this host cannot boot a machine; undefined if it can. */
export function missingForSystemdMachine(): string | undefined {
  if (process.platform !== 'linux' || process.getuid?.() !== 0)
    return 'The tests with systemd need root on Linux.'
  if (!existsSync('/sys/fs/cgroup/systemd')) return 'The tests with systemd need cgroup v1.'
  const missing = Object.entries(PROGRAMS).flatMap(([name, source]) => (findProgram(name) ? [] : [source]))
  return missing.length > 0
    ? `The tests with systemd need the Debian packages ${missing.join(', ')}.`
    : undefined
}

/** Installs Debian with debootstrap and boots it. The machine sees `sharedFolder` read-only as `/mnt`. */
export async function bootSystemdMachine(
  t: TeardownContext,
  sharedFolder: string,
  packages: readonly string[] = [],
): Promise<SystemdMachine> {
  const folder = tempDir(t)
  const root = join(folder, 'debian')
  // Private namespaces keep debootstrap's mounts and processes off the host, even if the test is killed.
  const unshare = ['--mount', '--pid', '--fork', '--kill-child', '--mount-proc']
  const debootstrap = [
    'debootstrap',
    '--variant=minbase',
    `--include=${['systemd-sysv', 'dbus', 'procps', ...packages].join(',')}`,
    DEBIAN_RELEASE,
    root,
  ]
  await outputOf(t, 'unshare', [...unshare, ...debootstrap])
  writeFileSync(join(root, 'etc/hosts'), '127.0.0.1 localhost\n')

  const [enter, ...prefix] = await isolateNode(t, folder)
  const nspawn = [
    'systemd-nspawn',
    `--directory=${root}`,
    `--bind-ro=${sharedFolder}:/mnt`,
    // The host may have no systemd to register the machine with.
    '--register=no',
    '--keep-unit',
    '--console=pipe',
    '--boot',
  ]
  const container = new ChildProgram(t, enter, [...prefix, ...nspawn])
  const shell: SystemdMachine['shell'] = line => {
    // nsenter forks systemd-nspawn, whose child is the machine's PID 1.
    const init = childOf(childOf(container.pid))
    const enterMachine = [`--target=${init}`, '--all', '--root', '--wd']
    return outputOf(t, 'nsenter', [...enterMachine, 'env', '-i', `PATH=${PATH}`, 'sh', '-ec', line])
  }
  // While systemd-nspawn sets up, its child is a helper that still sees the host's files.
  const isBooted = async (): Promise<boolean> =>
    readFileSync(`/proc/${childOf(childOf(container.pid))}/comm`, 'utf8') === 'systemd\n' &&
    /running|degraded/.test(await shell('systemctl is-system-running --wait || sleep 1'))
  await pollUntil('the machine has booted', isBooted, {
    timeoutMs: BOOT_TIMEOUT_MS,
    onTimeout: () => container.describe(),
  })
  return { shell }
}

function childOf(pid: number): number {
  return Number.parseInt(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8'), 10)
}

async function outputOf(t: TeardownContext, file: string, args: readonly string[]): Promise<string> {
  const child = new ChildProgram(t, file, args, { env: { PATH: `${process.env['PATH']}:${PATH}` } })
  child.endInput()
  if ((await child.exited).code !== 0) throw new Error(child.describe())
  return child.stdout
}
