import type { Generation } from '../../../../actors/vocabulary/revision.ts'
import { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import { createBlobFetcher } from '../../../network/links/blob-transfer.ts'
import { encodeCentralMessage } from '../../../network/links/link-codec.ts'
import type { Link } from '../../../network/links/link.ts'
import { LINK_GROUPS_MAX } from '../../../network/links/message-bounds.ts'
import type { AgentHello, AgentMessage, GroupRun } from '../../../network/links/protocol.ts'

/** What a node runs, and a way to its bundles. */
export interface Surveyed {
  readonly runs: readonly GroupRun[]
  /** The bytes, their digest verified. `KONOR_LINK_BLOB_REFUSED` when the node does not have them. */
  fetch(generation: Generation): Promise<Uint8Array>
}

/** Runs once the agent has told what it runs. Resolves to the groups that it keeps though central lacks them. */
export type AfterSurvey = (surveyed: Surveyed) => Promise<readonly string[]>

/** Decides of each agent whether this central may command it. */
export interface HistoryGate {
  /** Set on a central that only looks: no token is redeemed, and nobody is accused of being away. */
  readonly closed?: KonorError
  /** This leadership began with a take-over. */
  readonly hasTakenOver?: boolean
  /**
   * Resolves to nothing where the agent is welcomed at once, and rejects with why it is turned away. `node` is
   * undefined for a key that this journal does not know.
   */
  admit(hello: AgentHello, node: string | undefined): Promise<AfterSurvey | undefined>
}

/** Asks an agent what it runs, between its `hello` and the answer to that. All that waits ends with the link. */
export class Survey {
  readonly #link: Link
  readonly #fetcher = createBlobFetcher()
  readonly #runs: GroupRun[] = []
  #answered: () => void = () => {}

  constructor(link: Link) {
    this.#link = link
    this.#fetcher.linkUp(link)
  }

  async ask(): Promise<Surveyed> {
    const answer = new Promise<void>(resolve => (this.#answered = resolve))
    this.#link.send(encodeCentralMessage({ t: 'survey' }))
    await this.#whileLinked(answer)
    return {
      runs: [...this.#runs],
      fetch: ({ digest, sizeBytes }) => this.#whileLinked(this.#fetcher.fetch(digest, sizeBytes)),
    }
  }

  /** False for a message that is no part of a survey. */
  take(message: AgentMessage): boolean {
    if (message.t === 'chunk') this.#fetcher.onChunk(message)
    else if (message.t === 'refused') this.#fetcher.onRefused(message)
    else if (message.t !== 'runs') return false
    else if (this.#runs.push(...message.groups) > LINK_GROUPS_MAX)
      throw new KonorError('KONOR_LINK_MALFORMED', `a node may serve at most ${LINK_GROUPS_MAX} groups`)
    else if (message.isLast) this.#answered()
    return true
  }

  #whileLinked<T>(work: Promise<T>): Promise<T> {
    const ended = this.#link.closed.then(() => {
      throw new KonorError('KONOR_LINK_UNREACHABLE', 'the link closed before the node reported its revisions')
    })
    return Promise.race([work, ended])
  }
}
