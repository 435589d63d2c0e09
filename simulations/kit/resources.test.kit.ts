import { readdirSync, readFileSync } from 'node:fs'
import { readdir, readFile } from 'node:fs/promises'

/** Linux counts CPU time in hundredths of a second. */
const TICK_MS = 10

/** Returns a process's resident memory in bytes, or undefined without `/proc`. */
export async function residentBytes(pid: number): Promise<number | undefined> {
  const kilobytes = /^VmRSS:\s+(\d+) kB$/m.exec(await procFile(pid, 'status'))?.[1]
  return kilobytes === undefined ? undefined : Number(kilobytes) * 1_024
}

/** Returns the highest resident memory of a process so far, in bytes. NaN without `/proc`. */
export async function peakResidentBytes(pid: number): Promise<number> {
  return Number(/^VmHWM:\s+(\d+) kB$/m.exec(await procFile(pid, 'status'))?.[1]) * 1_024
}

/** Returns the resident bytes that belong to no file, which other processes cannot share. NaN without `/proc`. */
export async function privateBytes(pid: number): Promise<number> {
  return Number(/^RssAnon:\s+(\d+) kB$/m.exec(await procFile(pid, 'status'))?.[1]) * 1_024
}

/** Returns how often the threads of a process have slept and woken. NaN without `/proc`. */
export async function wakeUps(pid: number): Promise<number> {
  let count = 0
  for (const thread of await readdir(`/proc/${pid}/task`).catch(() => ['missing'])) {
    const status = await procFile(pid, `task/${thread}/status`)
    count += Number(/^voluntary_ctxt_switches:\s+(\d+)$/m.exec(status)?.[1])
  }
  return count
}

/** Returns the total CPU time of these processes across all threads. NaN if one is missing from `/proc`. */
export async function processorMs(...pids: readonly number[]): Promise<number> {
  let ticks = 0
  for (const pid of pids) ticks += (await readStat(pid)).ownTicks
  return ticks * TICK_MS
}

/** Like `processorMs`, but includes all descendants of the process, whether they still run or have ended. */
export async function processTreeMs(pid: number): Promise<number> {
  const names = await readdir('/proc').catch(() => [])
  const all = await Promise.all(names.map(Number).filter(Number.isInteger).map(readStat))
  const ticksOf = (one: Stat): number =>
    all
      .filter(({ parent }) => parent === one.pid)
      .reduce((sum, child) => sum + ticksOf(child), one.ownTicks + one.endedChildrenTicks)
  const root = all.find(one => one.pid === pid)
  return root === undefined ? Number.NaN : ticksOf(root) * TICK_MS
}

/** Returns the CPU time of this process's children that have ended. NaN without `/proc`. */
export async function endedChildrenMs(): Promise<number> {
  return (await readStat(process.pid)).endedChildrenTicks * TICK_MS
}

interface Stat {
  readonly pid: number
  readonly parent: number
  readonly ownTicks: number
  readonly endedChildrenTicks: number
}

async function readStat(pid: number): Promise<Stat> {
  // Skip the program name first, because it may contain any character. Field 3 of proc(5) follows it.
  const fields = (await procFile(pid, 'stat')).split(') ').at(-1)?.split(' ') ?? []
  const field = (number: number): number => Number(fields[number - 3])
  return { pid, parent: field(4), ownTicks: field(14) + field(15), endedChildrenTicks: field(16) + field(17) }
}

/** Returns the CPU time of a process's live threads, or NaN. Unlike `processorMs`, it resolves less than a tick. */
export function threadsMs(pid: number): number {
  try {
    return readdirSync(`/proc/${pid}/task`).reduce((sum, thread) => sum + threadMs(pid, Number(thread)), 0)
  } catch {
    return Number.NaN
  }
}

/** Returns the CPU time of one thread, by default the main one. NaN without `/proc`. */
export function threadMs(pid: number, thread = pid): number {
  try {
    return Number.parseInt(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8'), 10) / 1e6
  } catch {
    return Number.NaN
  }
}

/** Returns the bytes that a process has read from sockets and files. NaN without `/proc`. */
export async function readBytes(pid: number): Promise<number> {
  return Number(/^rchar: (\d+)$/m.exec(await procFile(pid, 'io'))?.[1])
}

function procFile(pid: number, name: string): Promise<string> {
  return readFile(`/proc/${pid}/${name}`, 'utf8').catch(() => '')
}
