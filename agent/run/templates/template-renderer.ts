import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Clock } from '../../../runtime/lib/ports/clock.ts'
import { nodeClock } from '../../../runtime/lib/ports/node/node-clock.ts'
import { openAgentConnection } from '../../sdk/agent-connection.ts'
import type { Snapshot } from '../../sdk/snapshot.ts'
import { chosenSocketPath, thisSocketHost } from '../../socket/default-socket-path.ts'
import { type TemplateSource, templateText } from './template-spec.ts'

export interface TemplateRendererOptions {
  readonly group: string
  readonly socket?: string | undefined
  readonly clock?: Clock
}

interface NodeInfo {
  readonly name: unknown
  readonly labels?: unknown
}

/** Renders templates with a revision and the facts of this node. It loads Liquid at the first use. */
export class TemplateRenderer {
  readonly #options: TemplateRendererOptions
  #node: NodeInfo | undefined

  constructor(options: TemplateRendererOptions) {
    this.#options = options
  }

  /** Throws `KONOR_RUN_TEMPLATE_FAILED`. */
  async render(
    source: TemplateSource,
    { revision, values }: Pick<Snapshot, 'revision' | 'values'>,
  ): Promise<string> {
    const name = source.template
    const text = templateText(source, values)
    if (text === undefined) {
      const exists = 'key' in source && Object.hasOwn(values, source.key)
      const why = exists ? 'the entry is not a string' : 'the group has no such entry'
      throw new KonorError('KONOR_RUN_TEMPLATE_FAILED', `template ${name}: ${why}`, {
        help: 'After key:, name an entry whose value is the text of a template. `konor read GROUP` prints the entries.',
      })
    }
    const node = /\bnode\b/.test(text) ? await this.#currentNode() : undefined
    const { renderLiquid } = await import('./liquid-engine.ts')
    const scope = { values, node, group: this.#options.group, revision }
    return renderLiquid({ name, text, isEntry: 'key' in source }, scope)
  }

  /** Falls back to the last response, because a program may have to restart while the agent is down. */
  async #currentNode(): Promise<NodeInfo> {
    try {
      this.#node = await fetchNodeInfo(this.#options)
    } catch (thrown) {
      if (this.#node === undefined) throw thrown
    }
    return this.#node
  }
}

async function fetchNodeInfo({
  group,
  socket,
  clock = nodeClock,
}: TemplateRendererOptions): Promise<NodeInfo> {
  const path = socket ?? chosenSocketPath(thisSocketHost())
  const connection = await openAgentConnection({ path, clock, onEvent: () => {}, onClosed: () => {} })
  try {
    const { node, labels } = await connection.request('hello', {
      protocol: [1, 1],
      process: 'konor-render',
      instance: `${process.pid}`,
      pid: process.pid,
      labels: true,
      groups: [{ group, observe: true }],
    })
    await connection.request('bye')
    return { name: node, labels }
  } finally {
    connection.destroy()
  }
}
