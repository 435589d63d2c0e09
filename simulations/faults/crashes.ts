import { FAULT_POINTS, type FaultPoint } from '../../runtime/lib/ports/fault-points.ts'
import { type FaultDefinitions, seconds } from './fault-definition.ts'

const FAULT_POINTS_BY_ROLE = {
  central: FAULT_POINTS.filter(point => /^(journal|engine|central)\./.test(point)),
  agent: FAULT_POINTS.filter(point => point.startsWith('agent.')),
  process: FAULT_POINTS.filter(point => point.startsWith('process.')),
}

/** Faults that kill or suspend programs. */
export const CRASHES: FaultDefinitions<{
  crash: { readonly program: string; readonly downMs: number }
  /** Kills the program when it reaches the fault point. */
  'crash-at': { readonly program: string; readonly point: FaultPoint; readonly downMs: number }
  pause: { readonly program: string; readonly forMs: number }
}> = {
  crash: {
    draw: draw => ({ program: draw.program(), downMs: draw.exponentialMs(2_000) }),
    describe: ({ program, downMs }) => `${program} is killed and restarts after ${seconds(downMs)}`,
    inject({ cluster, recordInstant, later }, { program, downMs }) {
      const running = cluster.program(program)
      if (running === undefined) return
      recordInstant()
      running.kill('crash')
      later(downMs, () => cluster.start(program))
    },
  },
  'crash-at': {
    draw(draw) {
      const program = draw.program()
      const role = program.endsWith('/agent') ? 'agent' : program.includes('/') ? 'process' : 'central'
      return { program, point: draw.pick(FAULT_POINTS_BY_ROLE[role]), downMs: draw.exponentialMs(2_000) }
    },
    describe: ({ program, point, downMs }) =>
      `${program} is killed at ${point} and restarts after ${seconds(downMs)}`,
    inject({ cluster, recordInstant, later, armFor }, { program, point, downMs }) {
      const { world } = cluster
      const { onPoint } = world
      let isArmed = true
      world.onPoint = (running, reached) => {
        onPoint(running, reached)
        if (!isArmed || running.name !== program || reached !== point || !running.isAlive) return
        isArmed = false
        recordInstant()
        running.kill('crash')
        later(downMs, () => cluster.start(program))
      }
      armFor(Infinity, () => (isArmed = false))
    },
  },
  pause: {
    draw: draw => ({ program: draw.program(), forMs: draw.exponentialMs(8_000) }),
    describe: ({ program, forMs }) => `${program} is suspended for ${seconds(forMs)}`,
    inject({ cluster, recordLasting }, { program, forMs }) {
      const running = cluster.program(program)
      if (running === undefined) return
      recordLasting(forMs, () => running.resume())
      running.pause()
    },
  },
}
