import { readFile } from 'node:fs/promises'

/** Linux counts processor time in hundredths of a second. */
const TICK_MS = 10

/** Resident memory of another process, in bytes; undefined where there is no /proc. */
export async function residentBytes(pid: number): Promise<number | undefined> {
  const kilobytes = /^VmRSS:\s+(\d+) kB$/m.exec(await procFile(pid, 'status'))?.[1]
  return kilobytes === undefined ? undefined : Number(kilobytes) * 1_024
}

/** Processor time that these processes have used so far, in all their threads; NaN where /proc lacks one. */
export async function processorMs(...pids: readonly number[]): Promise<number> {
  let ticks = 0
  for (const pid of pids) {
    // Behind the name of the program, which may hold anything: fields 14 and 15 of proc(5).
    const fields = (await procFile(pid, 'stat')).split(') ').at(-1)?.split(' ') ?? []
    ticks += Number(fields[11]) + Number(fields[12])
  }
  return ticks * TICK_MS
}

function procFile(pid: number, name: string): Promise<string> {
  return readFile(`/proc/${pid}/${name}`, 'utf8').catch(() => '')
}
