// Follows a printed fix as a user would, without knowing the finding's cause.

import type { DoctorStage } from './doctor-stage.ts'
import { GROUP, planProcess } from './setup.ts'

const FIXES_MAX = 8

/** Follows the first `fail` until none is left, and returns the fixes. Throws if a fix leaves its finding. */
export async function followFixes(stage: DoctorStage, group = GROUP): Promise<readonly string[]> {
  const fixes: string[] = []
  let [finding] = await stage.failures(group)
  while (finding !== undefined) {
    const { code, text, fix } = finding
    if (fixes.push(fix) > FIXES_MAX) throw new Error(`the fixes do not end: ${fixes.join('; ')}`)
    await follow(stage, group, fix)
    await stage.settle()
    const left = await stage.failures(group)
    if (left.some(one => one.code === code && one.text === text))
      throw new Error(`"${fix}" leaves ${code}: ${text}`)
    finding = left[0]
  }
  return fixes
}

async function follow(stage: DoctorStage, group: string, fix: string): Promise<void> {
  if (/^\w+: /.test(fix)) return stage.editSpec(group, fix)
  const { cluster } = stage
  const [, examined] = /^konor doctor (\S+)$/.exec(fix) ?? []
  if (examined !== undefined) return void (await followFixes(stage, examined))
  const [, joined] = /^konor token create (\S+) (?:--ephemeral$|#)/.exec(fix) ?? []
  // The new machine has only an agent. The doctor must then say what to start there.
  if (joined !== undefined)
    return cluster.join({ name: `${joined}-new${cluster.agents.size}`, groups: [joined], processes: [] })
  const [, served, process] = /^konor run --group (\S+) --process (\S+) -- /.exec(fix) ?? []
  if (served === undefined || process === undefined) throw new Error(`cannot follow the fix "${fix}"`)
  const plan = planProcess(served, process === 'NAME' ? 'web' : process, 'counts')
  for (const [node, { program }] of cluster.agents) {
    if (!node.startsWith(served) || program === undefined) continue
    await cluster.processes.get(`${node}/${plan.name}`)?.stop()
    cluster.addProcesses({ name: node, groups: [served], processes: [plan] }, program.machine)
  }
}
