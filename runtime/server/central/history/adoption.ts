import type { JobInput } from '../../../../actors/job/context.ts'
import { groupAddress, subscriptionAddress } from '../../../../actors/domain/addresses.ts'
import { isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { inputOf } from '../../../core/leader/input-of.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import { plainJob } from '../../../core/leader/prepare/plan/job-input.ts'
import {
  type AdoptBody,
  isFromLostHistory,
  isUnseenGeneration,
  type SignedGeneration,
} from '../../../core/leader/commands/adopt.ts'
import { isDone } from '../../../core/kernel/actor-record.ts'
import { verifyCommitted } from '../../../network/links/committed-proof.ts'
import type { GroupRun } from '../../../network/links/protocol.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import type { Random } from '../../../lib/ports/random.ts'
import type { SurveyResult } from '../link-host/revision-survey.ts'
import { newId } from '../writes/writes-context.ts'
import type { Prepared } from '../../../core/leader/preparation.ts'

const SYSTEM = {
  principal: 'system',
  scopes: ['system'],
  message: 'takeover: roll out the committed revision from the restored data',
}

/** The identity that verifies signatures from this cluster's centrals. */
export interface Signer {
  readonly clusterId: string
  readonly publicKey: Uint8Array
}

export interface AdoptionOptions extends Signer {
  readonly leader: Leader
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
}

/**
 * Returns the revision that a node reports as committed, only if a central signed it. An unverified claim from one
 * node must not reach the others.
 */
export function signedGenerationOf(
  { clusterId, publicKey }: Signer,
  { group, proof }: GroupRun,
  isVariant = false,
): SignedGeneration | undefined {
  if (proof === undefined) return undefined
  const { signature, timeline, epoch, revision, digest, sizeBytes } = proof
  const signed = { timeline, revision, digest, sizeBytes }
  return verifyCommitted(publicKey, { cluster: clusterId, group, epoch, isVariant, ...signed }, signature)
    ? signed
    : undefined
}

/** Journals what nodes run before central welcomes them, so that nothing changes on them without a rollout. */
export class Adoption {
  readonly #options: AdoptionOptions
  /** Serializes adoption per group. Later nodes then find the bundle adopted and need not send theirs. */
  readonly #queues = new Map<string, Promise<unknown>>()

  constructor(options: AdoptionOptions) {
    this.#options = options
  }

  /** Resolves to the node's groups that this journal does not know. */
  async adopt(node: string, surveyed: SurveyResult): Promise<readonly string[]> {
    const { view } = this.#options.leader
    const unknown: string[] = []
    for (const run of surveyed.runs) {
      const group = view.get(groupAddress(run.group))
      if (view.get(subscriptionAddress(run.group, node)) !== undefined)
        await this.#serialized(run.group, () => this.#adoptRun(node, run, surveyed))
      else if (group === undefined || !isDone(group)) unknown.push(run.group)
    }
    return unknown
  }

  async #serialized(group: string, work: () => Promise<void>): Promise<void> {
    const mine = (this.#queues.get(group) ?? Promise.resolve()).then(work, work)
    this.#queues.set(group, mine)
    await mine.finally(() => this.#queues.get(group) === mine && this.#queues.delete(group))
  }

  async #adoptRun(node: string, run: GroupRun, { fetch }: SurveyResult): Promise<void> {
    const { leader, clock, random, logger } = this.#options
    const { group, highest } = run
    if (run.proof === undefined || !isUnseenGeneration(leader.view, group, run.proof)) return
    const variant = signedGenerationOf(this.#options, run, true)
    const signed = variant ?? signedGenerationOf(this.#options, run)
    if (signed === undefined)
      return logger.warn({ node, group }, 'a node reported a revision without a valid signature from central')
    const record = (job?: JobInput, blobs: Prepared['blobs'] = []) => {
      const body = { group, node, signed, highest, ...(job && { job }) } satisfies AdoptBody
      return leader.submit(() => ({ input: inputOf(SYSTEM, 'adopt', body), blobs }))
    }
    if (!isFromLostHistory(leader.view, group, signed)) return void (await record())
    if (variant !== undefined) {
      // One node's variant must not become the content of the whole group.
      logger.warn(
        { group, node, revision: signed.revision },
        'nodes run a revision with overrides that the restored data lacks; unless the cluster is frozen, they get the restored content without a rollout',
      )
      return void (await record())
    }
    const bytes = await fetch(signed).catch((cause: unknown) => {
      if (!isKonorError(cause, 'KONOR_LINK_BLOB_REFUSED')) throw cause
      logger.warn(
        { node, group, revision: signed.revision },
        'a node reported a revision that it does not have',
      )
    })
    if (bytes === undefined) return
    const request = { id: newId(clock, random), caller: SYSTEM, action: 'group.adopt', options: {} }
    const job = plainJob(request, 'apply', [group], [`group/${group}`])
    const { body: isAdopted } = await record(job, [{ digest: signed.digest, bytes }])
    if (isAdopted === true)
      logger.warn(
        { group, node, revision: signed.revision, job: request.id },
        "nodes run a revision that the restored data lacks; unless the cluster is frozen, the restored content rolls out with the group's policy. To compare them, run konor diff",
      )
  }
}
