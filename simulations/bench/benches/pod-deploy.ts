import { PodFleet } from '../../../runtime/core/leader/scenarios/pod-fleet.test.kit.ts'
import type { Bench } from '../bench.ts'

const PODS = 2_000
const REPLACED_PODS = 200

export const podDeployBench: Bench = {
  name: 'pod-deploy',
  about: `the leader's cost to replace one of ${PODS} pods during a wave of 25 %`,
  isOnlyByName: true,
  async run(context) {
    const fleet = await PodFleet.start(PODS)
    context.teardown(() => fleet.core.stop())
    const atRest = await costPerPod(fleet)
    await fleet.startWave()
    const inWave = await costPerPod(fleet)
    if (fleet.updated !== PODS / 4) throw new Error(`the wave has ${fleet.updated} pods after the deploy`)
    const figure = (name: string, unit: 'kB' | 'ms') => ({
      name,
      unit,
      ours: { value: inWave[unit] },
      beside: { name: 'at rest', value: atRest[unit] },
    })
    return [{ ...figure('journal', 'kB'), goals: [{ of: 'ratio', atMost: 3 }] }, figure('CPU time', 'ms')]
  },
}

async function costPerPod(fleet: PodFleet): Promise<{ kB: number; ms: number }> {
  const before = process.cpuUsage()
  const { bytes } = await fleet.journaled(() => fleet.replace(REPLACED_PODS))
  const { user, system } = process.cpuUsage(before)
  return { kB: bytes / 1e3 / REPLACED_PODS, ms: (user + system) / 1e3 / REPLACED_PODS }
}
