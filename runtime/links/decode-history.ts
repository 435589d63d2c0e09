import type { Claim, HistoryMark } from '../../actors/vocabulary/history.ts'
import {
  LINK_BLOB_BYTES_MAX,
  LINK_PROOF_BYTES_MAX,
  LINK_RUNS_MAX,
  LINK_TEXT_LENGTH_MAX,
} from './message-bounds.ts'
import { MessageFields } from './message-fields.ts'
import type { AgentHello, GroupRun, RunsMessage } from './protocol.ts'

/** The field `history` of a message of central, where it has one. */
export function decodeHistory(fields: MessageFields): { readonly history?: HistoryMark } {
  return fields.has('history') ? { history: fields.map('history', decodeMark) } : {}
}

/** What a `hello` says of the centrals that the agent knows. */
export function decodeFollowed(fields: MessageFields): Pick<AgentHello, 'history' | 'borrowed' | 'met'> {
  if (!fields.has('history')) return {}
  const history = fields.nullable('history', name => fields.map(name, decodeMark))
  const borrowed = !fields.has('borrowed')
    ? []
    : fields.list('borrowed', LINK_RUNS_MAX, (item, path) => {
        const one = new MessageFields(item, path)
        return {
          group: one.name('group'),
          revision: one.integer('revision', 1),
          digest: one.digest('digest'),
        }
      })
  const heard = { history, ...(borrowed.length === 0 ? {} : { borrowed }) }
  if (!fields.has('met')) return heard
  const met = fields.map('met', one => ({
    address: one.text('address', LINK_TEXT_LENGTH_MAX),
    claim: one.map('claim', decodeClaim),
    isLooking: one.boolean('isLooking'),
  }))
  return { ...heard, met }
}

export function decodeClaim(fields: MessageFields): Claim {
  return { seq: fields.integer('seq'), wallMs: fields.integer('wallMs') }
}

export function decodeRuns(fields: MessageFields): RunsMessage {
  const groups = fields.list('groups', LINK_RUNS_MAX, (item, path) =>
    decodeRun(new MessageFields(item, path)),
  )
  return { t: 'runs', groups, isLast: fields.boolean('isLast') }
}

function decodeMark(fields: MessageFields): HistoryMark {
  return {
    timeline: fields.integer('timeline'),
    claim: fields.map('claim', decodeClaim),
    seq: fields.integer('seq'),
  }
}

function decodeRun(fields: MessageFields): GroupRun {
  const run = {
    group: fields.name('group'),
    active: fields.nullable('active', name => fields.digest(name)),
    highest: fields.integer('highest'),
  }
  if (!fields.has('proof')) return run
  const proof = fields.map('proof', one => ({
    timeline: one.integer('timeline'),
    epoch: one.integer('epoch'),
    revision: one.integer('revision', 1),
    digest: one.digest('digest'),
    sizeBytes: one.integer('sizeBytes', 0, LINK_BLOB_BYTES_MAX),
    signature: one.bytes('signature', LINK_PROOF_BYTES_MAX),
  }))
  return { ...run, proof }
}
