import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { ChildProgram } from './child-program.test.kit.ts'
import { pollUntil } from './poll-until.test.kit.ts'
import type { TeardownContext } from './teardown-context.test.kit.ts'

const SCRIPT = fileURLToPath(new URL('../../../simulations/kit/node-namespaces.sh', import.meta.url))
const NAMESPACES = ['--net', '--mount', '--uts', '--ipc', '--cgroup', '--pid']
/** A cgroup has the CPU weight of one process by default, which is too little for a cluster on a busy machine. */
const CPU_SHARES = '4096'

export const NODE_NETWORK = { address: '10.244.0.1', pods: '10.244.0.0/24', services: '10.96.0.0/24' }

/**
 * Creates the namespaces and cgroups of a node that has no route to the machine's network. Returns a command prefix
 * that runs a program on that node, in `folder`. Requires root and cgroup v1.
 */
export async function isolateNode(
  t: TeardownContext,
  folder: string,
): Promise<readonly [string, ...string[]]> {
  const cgroups = createCgroups(t, basename(folder))
  const joinCgroups = `${cgroups.map(path => `echo $$ >'${path}/cgroup.procs'`).join(' && ')} && exec "$@"`
  const inCgroups = ['-c', joinCgroups, 'sh']
  const unshare = ['unshare', ...NAMESPACES, '--fork', '--kill-child', '--mount-proc']
  const first = ['bash', SCRIPT, NODE_NETWORK.address, NODE_NETWORK.services]
  const holder = new ChildProgram(t, 'sh', [...inCgroups, ...unshare, ...first], { cwd: folder })
  await holder.waitForOutput(/^isolated$/m)
  const pid = readFileSync(`/proc/${holder.pid}/task/${holder.pid}/children`, 'utf8').trim()
  return ['sh', ...inCgroups, 'nsenter', `--target=${pid}`, ...NAMESPACES, '--wd']
}

/** The cgroups are children of this process's own, so its resource limits also apply to the node. */
function createCgroups(t: TeardownContext, name: string): readonly string[] {
  return readFileSync('/proc/self/cgroup', 'utf8')
    .trim()
    .split('\n')
    .map(line => line.split(':'))
    .map(([, controller = '', own = '']) =>
      join('/sys/fs/cgroup', controller.replace('name=', '') || 'unified', own),
    )
    .filter(parent => existsSync(parent))
    .map(parent => {
      const path = join(parent, name)
      mkdirSync(path)
      t.teardown(async () => void (await pollUntil(`${path} is removed`, () => removeCgroup(path))))
      for (const file of ['cpuset.cpus', 'cpuset.mems'].filter(one => existsSync(join(path, one))))
        writeFileSync(join(path, file), readFileSync(join(parent, file)))
      if (existsSync(join(path, 'cpu.shares'))) writeFileSync(join(path, 'cpu.shares'), CPU_SHARES)
      return path
    })
}

function removeCgroup(path: string): true {
  for (const entry of readdirSync(path, { withFileTypes: true }))
    if (entry.isDirectory()) removeCgroup(join(path, entry.name))
  rmdirSync(path)
  return true
}
