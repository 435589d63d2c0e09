import { DISK_STEPS, type DiskStep, HEALTHY_DISK } from '../world/simulated-files.ts'
import { percent, type FaultDefinitions, seconds, type Injection } from './fault-definition.ts'

/** Power, disk and clock faults. */
export const MACHINE_FAULTS: FaultDefinitions<{
  power: { readonly machine: string; readonly downMs: number }
  /** Cuts the power during a disk step of this kind, after `after` such steps succeed. */
  'power-at': {
    readonly machine: string
    readonly step: DiskStep
    readonly after: number
    readonly forMs: number
  }
  'slow-disk': { readonly machine: string; readonly syncMs: number; readonly forMs: number }
  'failing-disk': { readonly machine: string; readonly code: 'ENOSPC' | 'EIO'; readonly forMs: number }
  'bit-rot': { readonly machine: string; readonly file: 'generation' | 'state' }
  drift: { readonly machine: string; readonly rate: number; readonly forMs: number }
  'wall-jump': { readonly machine: string; readonly ms: number }
}> = {
  power: {
    draw: draw => ({
      machine: draw.machine(),
      downMs: draw.exponentialMs(draw.pick([5_000, 5_000, 20_000])),
    }),
    describe: ({ machine, downMs }) => `${machine} loses power for ${seconds(downMs)}`,
    inject({ cluster, recordLasting }, { machine, downMs }) {
      if (cluster.machines.get(machine)?.isUp !== true) return
      recordLasting(downMs, () => cluster.regainPower(machine))
      cluster.losePower(machine)
    },
  },
  'power-at': {
    draw: draw => ({
      machine: draw.node().name,
      step: draw.pick(DISK_STEPS),
      after: draw.integer(6),
      forMs: draw.exponentialMs(4_000),
    }),
    describe: ({ machine, step, after }) =>
      `${machine} loses power during disk ${step} number ${after + 1} from now`,
    inject({ cluster, recordLasting }, { machine, step, after, forMs }) {
      const files = cluster.machines.get(machine)?.files
      if (files === undefined) return
      let left = after
      let isLost = false
      files.onStep = done => {
        if (done !== step || left-- > 0) return
        files.onStep = () => {}
        isLost = true
        cluster.losePower(machine)
      }
      recordLasting(forMs, () => {
        files.onStep = () => {}
        if (isLost) cluster.regainPower(machine)
      })
    },
  },
  'slow-disk': {
    draw: draw => ({
      machine: draw.node().name,
      syncMs: draw.exponentialMs(300),
      forMs: draw.exponentialMs(8_000),
    }),
    describe: ({ machine, syncMs, forMs }) =>
      `disk syncs on ${machine} take ${syncMs} ms for ${seconds(forMs)}`,
    inject: (injection, { machine, syncMs, forMs }) => degradeDisk(injection, machine, forMs, { syncMs }),
  },
  'failing-disk': {
    draw: draw => ({
      machine: draw.node().name,
      code: draw.pick(['ENOSPC', 'EIO']),
      forMs: draw.exponentialMs(8_000),
    }),
    describe: ({ machine, code, forMs }) =>
      `the disk of ${machine} ${code === 'ENOSPC' ? 'is full' : 'cannot be read or written'} for ${seconds(forMs)}`,
    inject: (injection, { machine, code, forMs }) =>
      degradeDisk(injection, machine, forMs, { failsWith: code }),
  },
  'bit-rot': {
    draw: draw => ({ machine: draw.node().name, file: draw.pick(['generation', 'state']) }),
    describe: ({ machine, file }) =>
      `a bit flips in ${file === 'state' ? 'the agent state' : 'a stored bundle'} on ${machine}`,
    inject({ cluster, recordInstant }, { machine, file }) {
      const place = file === 'state' ? '/state.' : '/generations/'
      if (cluster.machines.get(machine)?.files.flipRandomBit(path => path.includes(place)) !== undefined)
        recordInstant()
    },
  },
  drift: {
    draw: draw => ({ machine: draw.machine(), rate: draw.share(0.8, 1.2), forMs: draw.exponentialMs(8_000) }),
    describe: ({ machine, rate, forMs }) =>
      `the clock of ${machine} runs at ${percent(rate)} speed for ${seconds(forMs)}`,
    inject({ cluster, recordLasting }, { machine, rate, forMs }) {
      const drifting = cluster.machines.get(machine)
      if (drifting === undefined) return
      drifting.drift(rate)
      recordLasting(forMs, () => drifting.drift(1))
    },
  },
  'wall-jump': {
    draw: draw => ({ machine: draw.machine(), ms: draw.integer(7_200_000) - 3_600_000 }),
    describe: ({ machine, ms }) => `the wall clock of ${machine} jumps by ${seconds(ms)}`,
    inject({ cluster, recordInstant }, { machine, ms }) {
      recordInstant()
      cluster.machines.get(machine)?.jumpWallBy(ms)
    },
  },
}

function degradeDisk(
  { cluster, recordLasting }: Injection,
  machine: string,
  forMs: number,
  degraded: Partial<typeof HEALTHY_DISK>,
): void {
  const conditions = cluster.machines.get(machine)?.files.conditions
  if (conditions === undefined) return
  Object.assign(conditions, degraded)
  recordLasting(forMs, () => Object.assign(conditions, HEALTHY_DISK))
}
