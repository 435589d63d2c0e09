import type { PersonContext } from '../../../../actors/person/chart.ts'
import { personAddress } from '../../../../actors/vocabulary/addresses.ts'
import { SINCE } from '../../../../actors/vocabulary/fold-version.ts'
import { type Instruction, spawn, tell } from '../../../../actors/vocabulary/instruction.ts'
import { currentRecord, recognise } from '../../governance/person.ts'
import { type ActorRecord, contextOf, isIn } from '../../kernel/actor-record.ts'
import type { Audit, Route } from '../../kernel/input.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { refuse } from './refusals.ts'

/** People who are known at once. A person who does not come back makes room, and is forgotten after a while. */
export const PEOPLE_MAX = 20_000

/** `renews`: it says what was known, and since when is what is new. */
type Met = PersonContext & { readonly renews?: boolean }

/**
 * Somebody came with a token whose signature, issuer, audience and time were looked at. An older token than the one
 * before takes back nothing: two that are good at once would give and take rights in turn.
 */
export const meetRoute: Route = (view, input, _, { foldVersion }) => {
  const { name: called, renews, ...said } = input.body as unknown as Met
  const { subject, fits, issuedAtMs } = said
  const { name, record } = recognise(view, { name: called, ...(subject === undefined ? {} : { subject }) })
  const known = record && contextOf(record)
  const hadName = known?.name ?? name
  // Of two requests that come at once, both bring the news.
  const isKnown =
    known?.fits.join('\n') === fits.join('\n') &&
    renews !== true &&
    hadName === name &&
    (subject === undefined || known.subject === subject)
  const isKeptOut = record !== undefined && isIn(record, 'locked') && hadName !== name
  if (known !== undefined && (isKnown || isKeptOut || known.issuedAtMs > issuedAtMs))
    return { reply: null, instructions: [] }
  const address = personAddress(name)
  const before = hadName === name ? {} : { before: hadName }
  const audit: Audit = { action: 'person.meet', resource: address, detail: { fits: [...fits], ...before } }
  const renamed =
    hadName === name ? [] : [tell(personAddress(hadName), { type: 'RENAMED', now: name } as const)]
  if (view.get(address) !== undefined)
    return { audit, reply: null, instructions: [...renamed, tell(address, { type: 'MET', ...said })] }
  const room = roomForOne(view, foldVersion)
  if (room === undefined) return noRoom(audit)
  return { audit, reply: null, instructions: [...room, ...renamed, spawn(address, { name, ...said })] }
}

/** Keeps somebody out, with all of their keys and browsers, also where nobody of that name has come yet. */
export const revokePersonRoute: Route = (view, input, _, { foldVersion }) => {
  const { name } = input.body as { readonly name: string }
  const record = currentRecord(view, name)
  const address = record?.address ?? personAddress(name)
  const audit: Audit = { action: 'person.revoke', resource: address, detail: {} }
  const lock = tell(address, { type: 'LOCK', by: input.by })
  if (record !== undefined) return { audit, reply: null, instructions: [lock] }
  const room = roomForOne(view, foldVersion)
  if (room === undefined) return noRoom(audit)
  const stranger = spawn(address, { name, fits: [], issuedAtMs: 0 })
  return { audit, reply: null, instructions: [...room, stranger, lock] }
}

export const allowPersonRoute: Route = (view, input) => {
  const { name } = input.body as { readonly name: string }
  const address = currentRecord(view, name)?.address ?? personAddress(name)
  const audit: Audit = { action: 'person.allow', resource: address, detail: {} }
  return { audit, instructions: [tell(address, { type: 'ALLOW', expectsReply: true })] }
}

/** What makes room for one more; undefined where all are in use. */
function roomForOne(view: StateView, foldVersion: number): readonly Instruction[] | undefined {
  if (view.count('person') - view.ended('person').length < PEOPLE_MAX) return []
  if (foldVersion < SINCE.idlePeopleMakeRoom) return undefined
  const isIdle = (one: ActorRecord<'person'>): boolean =>
    !isIn(one, 'locked') && (isIn(one, 'renamed') || contextOf(one).fits.length === 0)
  const [oldest] = view
    .list('person')
    .filter(isIdle)
    .sort((a, b) => a.changedSeq - b.changedSeq)
  return oldest && [{ do: 'stop', address: oldest.address }]
}

function noRoom(audit: Audit) {
  const message = `the limit of ${PEOPLE_MAX} users is reached: inactive users are removed after 90 days`
  return refuse('KONOR_ENGINE_QUEUE_FULL', message, { bound: 'PEOPLE_MAX', max: PEOPLE_MAX }, audit)
}
