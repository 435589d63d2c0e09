// The harmful controls in which nodes or their services vanish, whatever the change was.

import { afflict, type Symptom } from '../../company/symptoms.ts'
import type { Control } from './controls.ts'
import type { Phase, Scene } from './scene.ts'

/** These begin with no change in progress. */
const AT_REST: readonly Phase[] = ['rest']

/** By scene, the function that ends its outage. */
const cures = new WeakMap<Scene, () => unknown>()

function lose(count: number): Control['play'] {
  return scene => {
    const lost = scene.nodes.slice(0, count)
    for (const node of lost) scene.fleet.terminate(node)
    cures.set(scene, async () => {
      for (const like of lost) await scene.fleet.add({ like })
    })
  }
}

/** Every run of the service ends soon after its start, and its supervisor starts it again. */
function endRuns(symptom: Symptom): Control['play'] {
  return scene => {
    const { fleet, stage, orchestrator } = scene
    orchestrator.restartsAlways = true
    const afterS = Math.round(scene.draw([3, 45]))
    const end = afflict(stage.cluster, { hung: new WeakSet() }, { symptom, groups: [fleet.group], afterS })
    let isOver = false
    const supervise = async (): Promise<void> => {
      await scene.waitSeconds([5, 5])
      for (const service of stage.services) service.start()
      if (!isOver) void supervise()
    }
    if (!fleet.initial.some(one => one.isContainer)) void supervise()
    cures.set(scene, async () => {
      isOver = true
      end()
      await stage.wait(600, () => orchestrator.waiting === 0)
    })
  }
}

const repair = async (scene: Scene): Promise<unknown> => cures.get(scene)?.()

export const OUTAGE_CONTROLS: readonly Control[] = [
  { name: 'all-nodes-lost', nodes: [1, 5], play: lose(Infinity), repair },
  { name: 'most-nodes-lost', nodes: [4, 5], play: lose(3), hasSurvivors: true },
  { name: 'half-of-the-hosts-lost', platform: 'hosts', nodes: [4, 4], play: lose(2), hasSurvivors: true },
  { name: 'crash-loop-at-rest', phases: AT_REST, play: endRuns('crashing'), repair },
  { name: 'exit-loop-at-rest', phases: AT_REST, play: endRuns('stopped'), repair },
  {
    name: 'loss-before-a-failover',
    phases: AT_REST,
    async play(scene) {
      const { cluster } = scene.stage
      lose(Infinity)(scene)
      await scene.waitSeconds([0, 50])
      cluster.program('central')?.kill('crash')
      await scene.waitSeconds([5, 30])
      cluster.start('central')
    },
    repair,
  },
  {
    name: 'deploy-that-stops-first-and-crashes',
    platform: 'containers',
    phases: AT_REST,
    async play(scene) {
      const { fleet, nodes } = scene
      await Promise.all(nodes.map(node => fleet.evict(node)))
      endRuns('crashing')(scene)
      for (const like of nodes) await fleet.add({ like })
    },
    repair,
  },
]
