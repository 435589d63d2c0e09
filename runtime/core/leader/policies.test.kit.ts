import { desireOf } from '../../server/central/link-host/desire-of.ts'
import type { ApplyOptions } from '../contract/writes.ts'
import { TestEngine } from './engine.test.kit.ts'

export const NODES = ['a', 'b', 'c', 'd', 'e', 'f']

/** A group of six nodes, with a policy in words of a manifest. */
export class PolicyStory {
  readonly engine: TestEngine
  readonly #policy: string

  private constructor(engine: TestEngine, policy: string) {
    this.engine = engine
    this.#policy = policy
  }

  /** Every node runs revision 1. */
  static async begin(policy: string): Promise<PolicyStory> {
    const story = new PolicyStory(await TestEngine.start(), policy)
    await story.publish('first')
    await story.engine.join('web', ...NODES)
    await story.engine.applied('web', 1, ...NODES)
    return story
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
    const job = await this.engine.apply(manifest, options)
    await this.engine.quiet()
    return job
  }

  /** The nodes that are to run the revision that is being rolled out. */
  offered(): string[] {
    const { view, position } = this.engine.leader
    return NODES.filter(node => desireOf(view, position, 'web', node).candidate?.activate === true)
  }

  /** They all apply it. */
  async passWave(revision: number): Promise<string[]> {
    const nodes = this.offered()
    await this.engine.applied('web', revision, ...nodes)
    await this.engine.quiet()
    return nodes
  }

  async wait(ms: number): Promise<void> {
    this.engine.clock.advanceBy(ms)
    await this.engine.quiet()
  }

  get committed(): number | undefined {
    return this.engine.group('web').committed?.revision
  }
}
