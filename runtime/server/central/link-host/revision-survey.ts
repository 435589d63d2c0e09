import type { Generation } from '../../../../actors/domain/revision.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { BlobFetcher } from '../../../network/links/blob-transfer.ts'
import { encodeCentralMessage } from '../../../network/links/link-codec.ts'
import type { Link } from '../../../network/links/link.ts'
import { LINK_GROUPS_MAX } from '../../../../actors/domain/message-bounds.ts'
import type { AgentHello, AgentMessage, GroupRun } from '../../../network/links/protocol.ts'

/** The revisions that a node runs, with access to their bundles. */
export interface SurveyResult {
  readonly runs: readonly GroupRun[]
  /** Downloads a bundle and verifies its digest. Throws `KONOR_LINK_BLOB_REFUSED` if the node does not have it. */
  fetch(generation: Generation): Promise<Uint8Array>
}

/**
 * Runs after the agent reports its revisions. Resolves to the groups that the agent retains although central lacks
 * them.
 */
export type AfterSurvey = (surveyed: SurveyResult) => Promise<readonly string[]>

/** Decides whether this central may control an agent. */
export interface HistoryGuard {
  /** Set in recovery mode. Central then redeems no tokens and marks no node as failed. */
  readonly closed?: KonorError
  /** Whether this leadership started with a takeover. */
  readonly hasTakenOver?: boolean
  /**
   * Resolves to undefined if the agent is welcomed at once, and rejects with the reason if it is denied. `node` is
   * undefined for a key that this journal does not know.
   */
  admit(hello: AgentHello, node: string | undefined): Promise<AfterSurvey | undefined>
}

/** Queries an agent's revisions between its `hello` and the response. All waits end when the link closes. */
export class RevisionSurvey {
  readonly #link: Link
  readonly #fetcher = new BlobFetcher()
  readonly #runs: GroupRun[] = []
  #answered: () => void = () => {}

  constructor(link: Link) {
    this.#link = link
    this.#fetcher.linkUp(link)
  }

  async ask(): Promise<SurveyResult> {
    const answer = new Promise<void>(resolve => (this.#answered = resolve))
    this.#link.send(encodeCentralMessage({ t: 'survey' }))
    await this.#whileLinked(answer)
    return {
      runs: [...this.#runs],
      fetch: ({ digest, sizeBytes }) => this.#whileLinked(this.#fetcher.fetch(digest, sizeBytes)),
    }
  }

  /** Returns false if the message is not part of a survey. */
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
