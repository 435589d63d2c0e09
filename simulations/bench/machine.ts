import { readFileSync } from 'node:fs'
import { cpus, loadavg, release, tmpdir, totalmem } from 'node:os'

/** The machine that the results were measured on, which is needed to interpret them. */
export interface Machine {
  readonly cpu: string
  readonly cores: number
  readonly memoryGiB: number
  readonly kernel: string
  readonly node: string
  /** Type of the file system that holds every data directory of the run. */
  readonly fileSystem: string
  /** The one-minute load average before the run. Above the core count, other processes disturbed it. */
  readonly loadBefore: number
}

export function machineLine(machine: Machine): string {
  const { cpu, cores, memoryGiB, kernel, node, fileSystem, loadBefore } = machine
  const load = `load before ${loadBefore.toFixed(1)}`
  return `${cpu}, ${cores} cores, ${memoryGiB} GiB, kernel ${kernel}, Node ${node}, ${fileSystem}, ${load}`
}

export function describeMachine(): Machine {
  const all = cpus()
  return {
    cpu: all[0]?.model.trim() ?? 'unknown',
    cores: all.length,
    memoryGiB: Math.round(totalmem() / 2 ** 30),
    kernel: release(),
    node: process.version,
    fileSystem: fileSystemOf(tmpdir()),
    loadBefore: loadavg()[0] ?? 0,
  }
}

/** Returns the type of the file system with the longest mount point that contains the directory. Linux only. */
function fileSystemOf(directory: string): string {
  try {
    const mounts = readFileSync('/proc/mounts', 'utf8')
      .split('\n')
      .map(line => line.split(' '))
      .filter(([, point = '?']) => `${directory}/`.startsWith(point.endsWith('/') ? point : `${point}/`))
    const [best] = mounts.sort((a, b) => (b[1]?.length ?? 0) - (a[1]?.length ?? 0))
    return best?.[2] ?? 'unknown'
  } catch {
    // Without /proc the results are still valid.
    return 'unknown'
  }
}
