import { type Evidence, type ReadRecord, type Violation, asViolations } from './evidence.ts'
import { tally } from '../../runtime/lib/collections/tally.ts'

/** User commands that request no change. */
const READ_ONLY_COMMANDS: ReadonlySet<string> = new Set(['barrier'])

/**
 * Checks guarantee 11. Each user request has exactly one audit entry, under the caller's name, in the record that
 * decides it. A retry with the same idempotency key changes nothing and has no entry. No entry exists without a
 * request. A token admits no more keys than it has uses, and none after its revocation.
 */
export function auditedChanges(evidence: Evidence): Violation[] {
  return asViolations(11, [...audits(evidence), ...tokens(evidence)])
}

function audits({ records }: Evidence): string[] {
  const settled = new Set<string>()
  return records.flatMap(read => {
    const userInputs = read.inputs.filter(
      ({ by, route }) => (by.startsWith('key/') || route === 'redeem') && !READ_ONLY_COMMANDS.has(route),
    )
    const fresh = userInputs.filter(input => !settled.has(keyOf(input)))
    const audits = read.outputs.filter(({ type, data }) => type === 'audit' && data['actor'] !== 'system')
    // Central does not store rejected requests, so a retry counts as a new request.
    if (audits.some(({ data }) => data['outcome'] === 'accepted'))
      for (const input of fresh) if (keyOf(input) !== '') settled.add(keyOf(input))
    return [
      ...unauditedRequests(read, fresh, audits),
      ...unrequestedAudits(read, fresh, audits),
      ...changes(read),
    ]
  })
}

type Inputs = ReadRecord['inputs']
type Outputs = ReadRecord['outputs']

/** Checks that every request has an audit entry. A repeated redemption of a token by the same key is a retry. */
function unauditedRequests({ record }: ReadRecord, fresh: Inputs, audits: Outputs): string[] {
  const requests = tally(fresh.filter(({ route }) => route !== 'redeem').map(({ by }) => by))
  const audited = tally(audits.map(({ data }) => String(data['actor'])))
  return [...requests]
    .filter(([by, times]) => (audited.get(by) ?? 0) !== times)
    .map(
      ([by, times]) =>
        `${by} made ${times} requests in record ${record.seq}, but the audit log has ${audited.get(by) ?? 0}`,
    )
}

/** Checks that every audit entry has a request. */
function unrequestedAudits({ record }: ReadRecord, fresh: Inputs, audits: Outputs): string[] {
  const requests = new Set(fresh.map(({ by }) => by))
  return audits
    .map(({ data }) => String(data['actor']))
    .filter(actor => !requests.has(actor) && !actor.startsWith('node/'))
    .map(actor => `record ${record.seq} has an audit entry for ${actor}, who made no request`)
}

const CHANGES: ReadonlySet<string> = new Set([
  'configset.declared',
  'configset.deleted',
  'group.declared',
  'policy.declared',
  'job.accepted',
  'token.created',
  'token.revoked',
  'subscription.joined',
  'node.draining',
  'node.removed',
  'cluster.frozen',
  'cluster.thawed',
])

/** Checks that every change has an `accepted` audit entry, even when central recomputes the edit of a queued job. */
function changes({ record, outputs }: ReadRecord): string[] {
  const first = outputs.find(({ type }) => CHANGES.has(type))
  const isAccepted = outputs.some(({ type, data }) => type === 'audit' && data['outcome'] === 'accepted')
  if (first === undefined || isAccepted) return []
  return [`${first.type} in record ${record.seq} has no audit entry that accepted it`]
}

/** Returns the input's idempotency key, or an empty string if it has none. */
function keyOf({ body }: Inputs[number]): string {
  return ((body['idempotency'] ?? {}) as { readonly key?: string }).key ?? ''
}

function tokens({ records }: Evidence): string[] {
  const uses = new Map<string, number>()
  const keys = new Map<string, Set<string>>()
  return records.flatMap(({ record, inputs, outputs }) => {
    const has = (type: string, token: string): boolean =>
      outputs.some(one => one.type === type && one.data['token'] === token)
    return inputs.flatMap(({ route, body }) => {
      const [id, token, key] = [String(body['id']), String(body['token']), String(body['key'])]
      if (route === 'create-token' && has('token.created', id)) uses.set(id, Number(body['uses']))
      if (route === 'revoke-token' && has('token.revoked', id)) uses.set(id, 0)
      // If a record has several inputs, its outputs do not show which one was admitted.
      const isOnlyInput = route === 'redeem' && inputs.length === 1
      if (!isOnlyInput || !outputs.some(({ data }) => isAdmitted(data, token))) return []
      const known = (keys.get(token) ?? new Set()).add(key)
      keys.set(token, known)
      return known.size <= (uses.get(token) ?? 0)
        ? []
        : [`token ${token} admitted ${key} in record ${record.seq} after it was used up`]
    })
  })
}

function isAdmitted(data: Outputs[number]['data'], token: string): boolean {
  return (
    data['action'] === 'token.redeem' &&
    data['outcome'] === 'accepted' &&
    data['resource'] === `token/${token}`
  )
}
