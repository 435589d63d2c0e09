import type { SimulatedProcess } from '../../cluster/simulated-process.ts'

/** Breaks a service, whatever values it runs. `wait` resolves to whether the outage still lasts. */
type Symptom = (service: SimulatedProcess, wait: (seconds: number) => Promise<boolean>) => unknown

export const OUTAGES = {
  unhealthy: service => service.setProbe(false),
  'crashing-fast': crashEvery(5),
  'crashing-slowly': crashEvery(20),
  hung: service => service.hang(),
  stopped: service => service.stop(),
  'failing-to-start': async (service, wait) => {
    do {
      service.start()
      if (!(await wait(0.1))) return
      service.program?.kill('crash')
      await service.stop()
    } while (await wait(5))
  },
  'restarted-by-probe': async (service, wait) => {
    service.setProbe(false)
    while (await wait(40)) await service.restartAfter(2_000)
  },
} satisfies Record<string, Symptom>

export type Outage = keyof typeof OUTAGES

/** Whether a service can load new values during the outage. */
export function canLoadValues(outage: Outage | undefined): boolean {
  return outage !== 'hung' && outage !== 'stopped'
}

function crashEvery(seconds: number): Symptom {
  return async (service, wait) => {
    do service.program?.kill('crash')
    while (await wait(seconds))
  }
}
