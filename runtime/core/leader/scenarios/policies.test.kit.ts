import { desiredStateOf } from '../../../server/central/link-host/desired-state.ts'
import type { ApplyOptions } from '../../contract/writes.ts'
import { TestCore } from '../core.test.kit.ts'

export const NODES = ['a', 'b', 'c', 'd', 'e', 'f']

/** A group of six nodes, with a policy given as a manifest spec. */
export class PolicyScenario {
  readonly core: TestCore
  readonly #policy: string

  private constructor(core: TestCore, policy: string) {
    this.core = core
    this.#policy = policy
  }

  /** Starts with every node on revision 1. */
  static async start(policy: string): Promise<PolicyScenario> {
    const scenario = new PolicyScenario(await TestCore.start(), policy)
    await scenario.publish('first')
    await scenario.core.join('web', ...NODES)
    await scenario.core.applied('web', 1, ...NODES)
    return scenario
  }

  async publish(value: string, options: ApplyOptions = {}): Promise<string> {
    const manifest = `
apiVersion: konorkestra/v1
kind: ConfigSet
metadata: { path: /web }
spec: { entries: { value: ${value} } }
---
apiVersion: konorkestra/v1
kind: Policy
metadata: { name: mine }
spec: ${this.#policy}
---
apiVersion: konorkestra/v1
kind: Group
metadata: { name: web }
spec: { sets: [/web], policy: mine }
`
    const job = await this.core.apply(manifest, options)
    await this.core.quiet()
    return job
  }

  /** Returns the nodes that should activate the candidate. */
  offered(): string[] {
    const { view, position } = this.core.leader
    return NODES.filter(node => desiredStateOf(view, position, 'web', node).candidate?.activate === true)
  }

  /** Reports that all offered nodes have applied the revision. */
  async passWave(revision: number): Promise<string[]> {
    const nodes = this.offered()
    await this.core.applied('web', revision, ...nodes)
    await this.core.quiet()
    return nodes
  }

  async wait(ms: number): Promise<void> {
    this.core.clock.advanceBy(ms)
    await this.core.quiet()
  }

  get committed(): number | undefined {
    return this.core.group('web').committed?.revision
  }
}
