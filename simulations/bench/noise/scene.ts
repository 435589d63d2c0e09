import type { SeededRandom } from '../../../runtime/lib/ports/seeded-random.ts'
import type { SimulatedProcess } from '../../cluster/simulated-process.ts'
import type { LoadEffect } from '../../cluster/varied-traffic.ts'
import type { Fleet } from '../../drills/fleet.ts'
import type { IncidentStage } from '../../drills/incidents/incident-stage.ts'
import { type Platform, SERVICE } from '../../drills/platforms.ts'
import { affectLoad, between, type Range } from '../../drills/traffic-events.ts'
import { Orchestrator } from './orchestrator.ts'

export const PHASES = ['rest', 'bake', 'commit'] as const
/** When an event begins: long after the change, in one of its bakes, or soon after its commit. */
export type Phase = (typeof PHASES)[number]

/** The one change of each run. */
export const CHANGE = { release: 'new' } as const

/** One ordinary event or harmful control. */
export interface Script {
  readonly name: string
  /** Defaults to `hosts`. */
  readonly platform?: Platform
  /** The smallest and the largest fleet. */
  readonly nodes?: Range
  /** Defaults to all. */
  readonly phases?: readonly Phase[]
  /** In a bake, it begins with the write, or in the first wave. Defaults to any wave. */
  readonly begins?: 'write' | 'first-wave'
  /** Sets up what is usual for this service, before the baseline. */
  readonly prepare?: (scene: Scene) => unknown
  readonly play: (scene: Scene) => unknown
}

/** Returns the script for each of these platforms. One that names its platform keeps it. */
export function onPlatforms<One extends Script>(platforms: readonly Platform[], script: One): readonly One[] {
  if (script.platform !== undefined) return [script]
  return platforms.map(platform => ({
    ...script,
    platform,
    name: platform === platforms[0] ? script.name : `${script.name}-on-${platform}`,
  }))
}

/** What a script can do. Every range is drawn from the run's seed. */
export class Scene {
  readonly stage: IncidentStage
  readonly fleet: Fleet
  readonly random: SeededRandom
  readonly phase: Phase
  readonly orchestrator: Orchestrator

  constructor(stage: IncidentStage, phase: Phase) {
    this.stage = stage
    this.fleet = stage.fleet
    this.random = stage.cluster.world.random('script')
    this.phase = phase
    this.orchestrator = new Orchestrator(stage.fleet)
  }

  get nodes(): readonly string[] {
    return [...this.fleet.members]
  }

  /** The services that run the change. */
  get updated(): readonly SimulatedProcess[] {
    return this.stage.services.filter(
      ({ options, snapshot }) => options.name === SERVICE && snapshot?.values['release'] === CHANGE.release,
    )
  }

  draw(range: Range): number {
    return between(this.random, range)
  }

  waitSeconds(range: Range): Promise<void> {
    return this.stage.cluster.admin.wait(1_000 * this.draw(range))
  }

  waitMinutes([from, to]: Range): Promise<void> {
    return this.waitSeconds([60 * from, 60 * to])
  }

  async affectFor(minutes: Range, effect: LoadEffect): Promise<void> {
    const end = affectLoad(this.fleet, effect)
    await this.waitMinutes(minutes)
    end()
  }

  /** From now on, the effect applies wherever a process runs the change. */
  affectUpdated(effect: LoadEffect): void {
    affectLoad(this.fleet, (load, target) =>
      target.snapshot.values['release'] === CHANGE.release ? effect(load, target) : undefined,
    )
  }

  /** Stops the services of these nodes cleanly, and starts them again. */
  async restart(nodes: readonly string[], downSeconds: Range): Promise<void> {
    const services = nodes.flatMap(node => this.fleet.servicesOn(node))
    await Promise.all(services.map(service => service.stop()))
    await this.waitSeconds(downSeconds)
    for (const service of services) service.start()
  }

  /** Acts on one node at a time, as a rolling deploy does. */
  async inTurn(act: (node: string) => Promise<unknown>): Promise<void> {
    for (const node of this.nodes) {
      await act(node)
      await this.waitSeconds([10, 30])
    }
  }

  /** Adds a pod whose agent runs, but whose service has not started. Returns its name. */
  async addStartingPod(like: string): Promise<string> {
    const pod = await this.fleet.add({ like })
    await Promise.all(this.fleet.servicesOn(pod).map(service => service.stop()))
    return pod
  }
}
