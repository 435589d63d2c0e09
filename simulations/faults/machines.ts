import { DISK_STEPS, type DiskStep, GOOD_DISK } from '../world/simulated-files.ts'
import { percent, type Recipes, seconds, type Injection } from './recipe.ts'

/** Power, disk and clock faults. */
export const MACHINE_FAULTS: Recipes<{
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
    draw: draw => ({ machine: draw.machine(), downMs: draw.around(draw.pick([5_000, 5_000, 20_000])) }),
    describe: ({ machine, downMs }) => `${machine} loses power for ${seconds(downMs)}`,
    inject({ cluster, lasts }, { machine, downMs }) {
      if (cluster.machines.get(machine)?.isUp !== true) return
      lasts(downMs, () => cluster.regainPower(machine))
      cluster.losePower(machine)
    },
  },
  'power-at': {
    draw: draw => ({
      machine: draw.node().name,
      step: draw.pick(DISK_STEPS),
      after: draw.integer(6),
      forMs: draw.around(4_000),
    }),
    describe: ({ machine, step, after }) =>
      `${machine} loses power during disk ${step} number ${after + 1} from now`,
    inject({ cluster, lasts }, { machine, step, after, forMs }) {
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
      lasts(forMs, () => {
        files.onStep = () => {}
        if (isLost) cluster.regainPower(machine)
      })
    },
  },
  'slow-disk': {
    draw: draw => ({ machine: draw.node().name, syncMs: draw.around(300), forMs: draw.around(8_000) }),
    describe: ({ machine, syncMs, forMs }) =>
      `disk syncs on ${machine} take ${syncMs} ms for ${seconds(forMs)}`,
    inject: (injection, { machine, syncMs, forMs }) => harmDisk(injection, machine, forMs, { syncMs }),
  },
  'failing-disk': {
    draw: draw => ({
      machine: draw.node().name,
      code: draw.pick(['ENOSPC', 'EIO']),
      forMs: draw.around(8_000),
    }),
    describe: ({ machine, code, forMs }) =>
      `the disk of ${machine} ${code === 'ENOSPC' ? 'is full' : 'cannot be read or written'} for ${seconds(forMs)}`,
    inject: (injection, { machine, code, forMs }) => harmDisk(injection, machine, forMs, { failsWith: code }),
  },
  'bit-rot': {
    draw: draw => ({ machine: draw.node().name, file: draw.pick(['generation', 'state']) }),
    describe: ({ machine, file }) =>
      `a bit flips in ${file === 'state' ? 'the agent state' : 'a stored bundle'} on ${machine}`,
    inject({ cluster, once }, { machine, file }) {
      const place = file === 'state' ? '/state.' : '/generations/'
      if (cluster.machines.get(machine)?.files.rot(path => path.includes(place)) !== undefined) once()
    },
  },
  drift: {
    draw: draw => ({ machine: draw.machine(), rate: draw.share(0.8, 1.2), forMs: draw.around(8_000) }),
    describe: ({ machine, rate, forMs }) =>
      `the clock of ${machine} runs at ${percent(rate)} speed for ${seconds(forMs)}`,
    inject({ cluster, lasts }, { machine, rate, forMs }) {
      const drifting = cluster.machines.get(machine)
      if (drifting === undefined) return
      drifting.drift(rate)
      lasts(forMs, () => drifting.drift(1))
    },
  },
  'wall-jump': {
    draw: draw => ({ machine: draw.machine(), ms: draw.integer(7_200_000) - 3_600_000 }),
    describe: ({ machine, ms }) => `the wall clock of ${machine} jumps by ${seconds(ms)}`,
    inject({ cluster, once }, { machine, ms }) {
      once()
      cluster.machines.get(machine)?.jumpWallBy(ms)
    },
  },
}

function harmDisk(
  { cluster, lasts }: Injection,
  machine: string,
  forMs: number,
  worse: Partial<typeof GOOD_DISK>,
): void {
  const conditions = cluster.machines.get(machine)?.files.conditions
  if (conditions === undefined) return
  Object.assign(conditions, worse)
  lasts(forMs, () => Object.assign(conditions, GOOD_DISK))
}
