// Bounds-checked decoding of message fields and of the structures nested in messages.

import { type CborValue, isCborMap } from '../../../actors/domain/canonical/cbor-value.ts'
import { type Digest, isDigest } from '../../../actors/domain/canonical/digest.ts'
import { FAULT_KINDS, OLD_FAULTS_MAX, type ProcessFault } from '../../../actors/domain/node-condition.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { isName } from '../../../actors/domain/names.ts'
import {
  AFTER_COMMIT_REVISIONS_MAX,
  type AfterCommit,
  type BakeRules,
  type Candidate,
  type InheritedCrashes,
  type DesiredState,
} from '../../../actors/domain/desired-state.ts'
import {
  type FlagBaseline,
  REQUEST_PROCESSES_MAX,
  type RequestCount,
  requestCountOf,
} from '../../../actors/domain/request-counts.ts'
import type { Generation } from '../../../actors/domain/revision.ts'
import {
  type GroupReport,
  type ProcessReport,
  type Progress,
  DRIFTED_FILES_MAX,
  DRIFTED_PATH_LENGTH_MAX,
  RESTART_KEY_LENGTH_MAX,
  RESTART_KEYS_MAX,
  BINDING_NAME_LENGTH_MAX,
  CANARY_STATES,
  LOAD_MODES,
  PROCESS_ENDS,
  REQUEST_COUNTING,
} from '../../../actors/domain/report.ts'
import type { Traffic } from '../../../actors/domain/traffic.ts'
import type { Claim, HistoryMark } from '../../../actors/domain/history.ts'
import { OUTCOME_CODES, OUTCOMES_MAX, type ProcessOutcome } from '../../../actors/domain/process-outcome.ts'
import {
  LINK_APP_SERVICES_MAX,
  LINK_APPS_MAX,
  LINK_BLOB_BYTES_MAX,
  LINK_PROGRAMS_MAX,
  LINK_PROOF_BYTES_MAX,
  LINK_REASON_LENGTH_MAX,
  LINK_RUNS_MAX,
  LINK_TEXT_LENGTH_MAX,
} from './message-bounds.ts'
import {
  type AgentHello,
  APP_ACTIONS,
  APP_STATES,
  type AppReport,
  type AppsMessage,
  type GroupRun,
  type RunsMessage,
  type AppControlResult,
  type AppControlMessage,
} from './protocol.ts'
import { FORMER_KEYS_MAX, type FormerKeysAnswer, type FormerKeysQuery } from './former-keys.ts'
import { unpackCounts } from './packed-counts.ts'

type CborMap = { readonly [key: string]: CborValue }

/** Maximum entries in a label or platform map. */
const LINK_LABELS_MAX = 64

/**
 * Reads the fields of a map from a peer, checking type and bounds. Throws `KONOR_LINK_MALFORMED` with the field's path
 * in its details. Fields that are not requested are ignored.
 */
export class MessageFields {
  readonly #map: CborMap
  readonly #path: string

  constructor(value: CborValue, path: string) {
    this.#path = path
    if (!isCborMap(value)) throw this.#wrong('', 'a map')
    this.#map = value
  }

  integer(name: string, min = 0, max = Number.MAX_SAFE_INTEGER): number {
    const value = this.#get(name)
    if (!Number.isSafeInteger(value) || (value as number) < min || (value as number) > max)
      throw this.#wrong(name, `an integer from ${min} to ${max}`)
    return value as number
  }

  /** Reads any number that canonical CBOR can represent. */
  number(name: string): number {
    const value = this.#get(name)
    if (typeof value !== 'number') throw this.#wrong(name, 'a number')
    return value
  }

  boolean(name: string): boolean {
    const value = this.#get(name)
    if (typeof value !== 'boolean') throw this.#wrong(name, 'true or false')
    return value
  }

  text(name: string, lengthMax: number): string {
    const value = this.#get(name)
    if (typeof value !== 'string' || value.length > lengthMax)
      throw this.#wrong(name, `text of at most ${lengthMax} characters`)
    return value
  }

  name(name: string): string {
    const value = this.#get(name)
    if (typeof value !== 'string' || !isName(value)) throw this.#wrong(name, 'a name')
    return value
  }

  digest(name: string): Digest {
    const value = this.#get(name)
    if (typeof value !== 'string' || !isDigest(value)) throw this.#wrong(name, 'a digest')
    return value
  }

  bytes(name: string, sizeBytesMax: number): Uint8Array {
    const value = this.#get(name)
    if (!(value instanceof Uint8Array) || value.length > sizeBytesMax)
      throw this.#wrong(name, `at most ${sizeBytesMax} bytes`)
    return value
  }

  packedCounts(name: string, listsMax: number, lengthMax: number): readonly (readonly number[])[] {
    const value = this.#get(name)
    const lists = value instanceof Uint8Array ? unpackCounts(value, listsMax, lengthMax) : undefined
    if (lists === undefined)
      throw this.#wrong(name, `at most ${listsMax} packed lists of ${lengthMax} counts`)
    return lists
  }

  oneOf<const T extends string>(name: string, allowed: readonly T[]): T {
    const value = this.#get(name)
    const found = allowed.find(text => text === value)
    if (found === undefined) throw this.#wrong(name, `one of ${allowed.join(', ')}`)
    return found
  }

  /** Reads a map of short texts, such as labels or platform facts. */
  texts(name: string, lengthMax: number): Record<string, string> {
    const value = this.#get(name)
    const entries = isCborMap(value) ? Object.entries(value) : undefined
    if (entries === undefined || entries.length > LINK_LABELS_MAX)
      throw this.#wrong(name, `a map of at most ${LINK_LABELS_MAX} strings`)
    for (const [key, text] of entries)
      if (key.length > lengthMax || typeof text !== 'string' || text.length > lengthMax)
        throw this.#wrong(name, `strings of at most ${lengthMax} characters`)
    return Object.fromEntries(entries) as Record<string, string>
  }

  list<T>(name: string, countMax: number, read: (item: CborValue, path: string) => T): T[] {
    const value = this.#get(name)
    if (!Array.isArray(value) || value.length > countMax)
      throw this.#wrong(name, `a list of at most ${countMax}`)
    return (value as CborValue[]).map((item, index) => read(item, `${this.#path}/${name}/${index}`))
  }

  /** Reads a list whose items are maps. */
  maps<T>(name: string, countMax: number, read: (fields: MessageFields) => T): T[] {
    return this.list(name, countMax, (item, path) => read(new MessageFields(item, path)))
  }

  /** Reads a list of strings. Errors call an item `itemName`. */
  textList(name: string, countMax: number, itemName: string, lengthMax: number): string[] {
    return this.list(name, countMax, (item, path) =>
      new MessageFields({ [itemName]: item }, path).text(itemName, lengthMax),
    )
  }

  map<T>(name: string, read: (fields: MessageFields) => T): T {
    return read(new MessageFields(this.#get(name) ?? null, `${this.#path}/${name}`))
  }

  /** Returns the result of `read`, or null if the field is null. */
  nullable<T>(name: string, read: (name: string) => T): T | null {
    return this.#get(name) === null ? null : read(name)
  }

  has(name: string): boolean {
    return this.#get(name) !== undefined
  }

  /** Returns those of the optional boolean fields that are true. */
  flags<Name extends string>(...names: readonly Name[]): { readonly [name in Name]?: true } {
    const flags: { [name in Name]?: true } = {}
    for (const name of names) if (this.has(name) && this.boolean(name)) flags[name] = true
    return flags
  }

  #get(name: string): CborValue | undefined {
    return Object.hasOwn(this.#map, name) ? this.#map[name] : undefined
  }

  #wrong(name: string, expected: string): KonorError {
    const pointer = name === '' ? this.#path : `${this.#path}/${name}`
    return new KonorError(
      'KONOR_LINK_MALFORMED',
      `the peer's message is invalid at ${pointer || '/'}: expected ${expected}`,
      {
        details: { pointer, expected },
      },
    )
  }
}

/**
 * Decodes the desired state of one group. Every field is bounds-checked, because the agent writes to disk based on it.
 */
export function decodeDesiredState(fields: MessageFields): DesiredState {
  return {
    group: fields.name('group'),
    timeline: fields.integer('timeline'),
    epoch: fields.integer('epoch'),
    committed: fields.nullable('committed', name => fields.map(name, decodeGeneration)),
    candidate: fields.nullable('candidate', name => fields.map(name, decodeCandidate)),
    ...(fields.has('applyTimeoutMs') ? { applyTimeoutMs: fields.integer('applyTimeoutMs') } : {}),
    ...(fields.has('processes')
      ? {
          processes: fields.textList('processes', LINK_PROGRAMS_MAX, 'name', LINK_TEXT_LENGTH_MAX),
        }
      : {}),
    ...(fields.has('watchRequests') ? { watchRequests: fields.boolean('watchRequests') } : {}),
    ...(fields.has('afterCommit') && { afterCommit: fields.map('afterCommit', decodeAfterCommit) }),
    ...(fields.has('immediate') && { immediate: decodeRevisions(fields, 'immediate') }),
    ...(fields.has('oldFaults') && { oldFaults: fields.maps('oldFaults', OLD_FAULTS_MAX, decodeFault) }),
    ...fields.flags('excused'),
    retry: fields.integer('retry'),
    removed: fields.boolean('removed'),
  }
}

function decodeFault(fields: MessageFields): ProcessFault {
  return { process: fields.text('process', LINK_TEXT_LENGTH_MAX), cause: fields.oneOf('cause', FAULT_KINDS) }
}

function decodeRevisions(fields: MessageFields, name: string): readonly number[] {
  return fields.list(name, AFTER_COMMIT_REVISIONS_MAX, (revision, path) =>
    new MessageFields({ revision }, path).integer('revision', 1),
  )
}

function decodeAfterCommit(fields: MessageFields): AfterCommit {
  return {
    revision: fields.integer('revision', 1),
    committedAtMs: fields.integer('committedAtMs'),
    exempt: decodeRevisions(fields, 'exempt'),
    cleared: decodeRevisions(fields, 'cleared'),
    ...(fields.has('superseded') && { superseded: decodeRevisions(fields, 'superseded') }),
    ...(fields.has('baselines') && {
      baselines: fields.maps('baselines', REQUEST_PROCESSES_MAX, decodeFlagBaseline),
    }),
    ...(fields.has('supersededBaselines') && {
      supersededBaselines: fields.maps('supersededBaselines', REQUEST_PROCESSES_MAX, decodeFlagBaseline),
    }),
    ...fields.flags('soaking', 'refusals', 'slowness'),
  }
}

function decodeFlagBaseline(fields: MessageFields): FlagBaseline {
  return {
    process: fields.text('process', LINK_TEXT_LENGTH_MAX),
    onset: fields.integer('onset', 1),
    count: fields.map('count', decodeCount),
  }
}

export function decodeCount(fields: MessageFields, totalMax = Number.MAX_SAFE_INTEGER): RequestCount {
  const total = fields.integer('total', 0, totalMax)
  const failed = fields.integer('failed', 0, total)
  return requestCountOf(
    total,
    failed,
    fields.has('refused') ? fields.integer('refused', 0, total - failed) : 0,
  )
}

function decodeGeneration(fields: MessageFields): Generation {
  return {
    revision: fields.integer('revision', 1),
    digest: fields.digest('digest'),
    sizeBytes: fields.integer('sizeBytes', 0, LINK_BLOB_BYTES_MAX),
  }
}

function decodeCandidate(fields: MessageFields): Candidate {
  return {
    ...decodeGeneration(fields),
    activate: fields.boolean('activate'),
    prepareTimeoutMs: fields.integer('prepareTimeoutMs'),
    applyTimeoutMs: fields.integer('applyTimeoutMs'),
    ...(fields.has('bake') ? { bake: fields.map('bake', decodeBakeRules) } : {}),
    ...(fields.has('leaseMs') ? { leaseMs: fields.integer('leaseMs') } : {}),
    ...fields.flags('ignoreRequests'),
    ...(fields.has('inherited') && { inherited: fields.map('inherited', decodeInheritedCrashes) }),
  }
}

function decodeInheritedCrashes(fields: MessageFields): InheritedCrashes {
  return {
    process: fields.text('process', LINK_TEXT_LENGTH_MAX),
    crashes: fields.integer('crashes'),
    ...(fields.has('said') && { said: fields.text('said', LINK_REASON_LENGTH_MAX) }),
  }
}

function decodeBakeRules(fields: MessageFields): BakeRules {
  return {
    bakeMs: fields.integer('bakeMs'),
    maxRestarts: fields.integer('maxRestarts'),
    ...(fields.has('watchRequests') && { watchRequests: fields.boolean('watchRequests') }),
  }
}

const PHASES = ['staging', 'staged', 'activated', 'applied', 'rejected'] as const
const PROGRAM_STATES = ['running', 'gone', 'refused', 'stale'] as const

/**
 * Decodes an agent's report for one group. Every field is bounds-checked, because the report is written to the
 * journal.
 */
export function decodeGroupReport(fields: MessageFields): GroupReport {
  return {
    group: fields.name('group'),
    active: fields.nullable('active', name => fields.integer(name, 1)),
    digest: fields.nullable('digest', name => fields.digest(name)),
    activation: fields.integer('activation'),
    progress: fields.nullable('progress', name => fields.map(name, decodeProgress)),
    ...(fields.has('outcomes') && { outcomes: fields.maps('outcomes', OUTCOMES_MAX, decodeOutcome).flat() }),
    fallback: fields.nullable('fallback', name => fields.map(name, decodeFallback)),
    processes: fields.integer('processes'),
    ...(fields.has('programs')
      ? {
          programs: fields.maps('programs', LINK_PROGRAMS_MAX, decodeProgram),
        }
      : {}),
    ...(fields.has('ended') && {
      ended: fields.textList('ended', LINK_PROGRAMS_MAX, 'name', LINK_TEXT_LENGTH_MAX),
    }),
    ...fields.flags('unwritable', 'ranOnce'),
  }
}

function decodeProgram(fields: MessageFields): ProcessReport {
  return {
    process: fields.text('process', LINK_TEXT_LENGTH_MAX),
    instance: fields.text('instance', LINK_TEXT_LENGTH_MAX),
    revision: fields.nullable('revision', name => fields.integer(name, 1)),
    state: fields.oneOf('state', PROGRAM_STATES),
    sinceMs: fields.integer('sinceMs'),
    ...(fields.has('said') ? { said: fields.text('said', LINK_REASON_LENGTH_MAX) } : {}),
    ...(fields.has('baking') ? { baking: fields.boolean('baking') } : {}),
    ...(fields.has('restarts') ? { restarts: fields.integer('restarts') } : {}),
    ...(fields.has('crashes') ? { crashes: fields.integer('crashes') } : {}),
    ...fields.flags(
      'unhealthy',
      'slow',
      'restartsOnChange',
      'baked',
      'young',
      'stopped',
      'unlisted',
      'looping',
      'hung',
      'countsStopped',
      'withoutRoutes',
      'withoutDurations',
      'wrapper',
      'withoutCommand',
      'lostSource',
      'unreadLines',
      'refusing',
      'idle',
      'paused',
      'stopping',
    ),
    ...(fields.has('container') && { container: fields.text('container', LINK_TEXT_LENGTH_MAX) }),
    ...(fields.has('withoutAdmission') && {
      withoutAdmission: fields.text('withoutAdmission', BINDING_NAME_LENGTH_MAX),
    }),
    ...(fields.has('loads') && { loads: fields.oneOf('loads', LOAD_MODES) }),
    ...(fields.has('traffic') && { traffic: fields.map('traffic', decodeTraffic) }),
    ...(fields.has('idleSinceMs') && { idleSinceMs: fields.integer('idleSinceMs') }),
    ...(fields.has('ends') && { ends: fields.oneOf('ends', PROCESS_ENDS) }),
    ...(fields.has('requests') && { requests: fields.oneOf('requests', REQUEST_COUNTING) }),
    ...(fields.has('canary') && { canary: fields.oneOf('canary', CANARY_STATES) }),
    ...(fields.has('failingSince') && { failingSince: fields.integer('failingSince', 1) }),
    ...(fields.has('failingAtMs') && { failingAtMs: fields.integer('failingAtMs') }),
    ...(fields.has('failingPercent') && { failingPercent: fields.integer('failingPercent', 1, 100) }),
    ...(fields.has('baseline') && { baseline: fields.map('baseline', decodeCount) }),
    ...(fields.has('exits') ? { exits: fields.integer('exits') } : {}),
    ...(fields.has('restartRequired') && {
      restartRequired: fields.textList('restartRequired', RESTART_KEYS_MAX, 'key', RESTART_KEY_LENGTH_MAX),
    }),
    ...(fields.has('drifted')
      ? { drifted: fields.textList('drifted', DRIFTED_FILES_MAX, 'path', DRIFTED_PATH_LENGTH_MAX) }
      : {}),
  }
}

function decodeTraffic(fields: MessageFields): Traffic {
  return {
    perHour: fields.integer('perHour'),
    routes: fields.integer('routes'),
    peak: fields.integer('peak'),
    peakAtMs: fields.integer('peakAtMs'),
    busiestHour: fields.integer('busiestHour'),
  }
}

function decodeProgress(fields: MessageFields): Progress {
  return {
    revision: fields.integer('revision', 1),
    phase: fields.oneOf('phase', PHASES),
    ...(fields.has('reason') ? { reason: fields.text('reason', LINK_REASON_LENGTH_MAX) } : {}),
    ...fields.flags('excused'),
    ...(fields.has('validating') && { validating: fields.boolean('validating') }),
  }
}

/** A code of a newer agent is an unknown outcome. */
function decodeOutcome(fields: MessageFields): readonly ProcessOutcome[] {
  const reported = fields.text('code', LINK_TEXT_LENGTH_MAX)
  const code = OUTCOME_CODES.find(one => one === reported)
  return code === undefined ? [] : [{ process: fields.text('process', LINK_TEXT_LENGTH_MAX), code }]
}

function decodeFallback(fields: MessageFields): NonNullable<GroupReport['fallback']> {
  return { from: fields.integer('from', 1), reason: fields.text('reason', LINK_REASON_LENGTH_MAX) }
}

/** Decodes the optional `history` field of a message from central. */
export function decodeHistory(fields: MessageFields): { readonly history?: HistoryMark } {
  return fields.has('history') ? { history: fields.map('history', decodeMark) } : {}
}

/** Decodes the fields of a `hello` that describe the centrals known to the agent. */
export function decodeHelloHistory(fields: MessageFields): Pick<AgentHello, 'history' | 'borrowed' | 'met'> {
  if (!fields.has('history')) return {}
  const history = fields.nullable('history', name => fields.map(name, decodeMark))
  const borrowed = !fields.has('borrowed')
    ? []
    : fields.maps('borrowed', LINK_RUNS_MAX, one => ({
        group: one.name('group'),
        revision: one.integer('revision', 1),
        digest: one.digest('digest'),
      }))
  const known = { history, ...(borrowed.length === 0 ? {} : { borrowed }) }
  if (!fields.has('met')) return known
  const met = fields.map('met', one => ({
    address: one.text('address', LINK_TEXT_LENGTH_MAX),
    claim: one.map('claim', decodeClaim),
    isLooking: one.boolean('isLooking'),
  }))
  return { ...known, met }
}

export function decodeClaim(fields: MessageFields): Claim {
  return { seq: fields.integer('seq'), wallMs: fields.integer('wallMs') }
}

export function decodeRuns(fields: MessageFields): RunsMessage {
  const groups = fields.maps('groups', LINK_RUNS_MAX, decodeRun)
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
    ...decodeGeneration(one),
    signature: one.bytes('signature', LINK_PROOF_BYTES_MAX),
  }))
  return { ...run, proof }
}

export function decodeApps(fields: MessageFields): AppsMessage {
  return { t: 'apps', apps: fields.maps('apps', LINK_APPS_MAX, decodeApp) }
}

function decodeApp(fields: MessageFields): AppReport {
  const commit = (name: string): string => fields.text(name, LINK_TEXT_LENGTH_MAX)
  return {
    name: commit('name'),
    state: fields.oneOf('state', APP_STATES),
    wanted: fields.nullable('wanted', commit),
    applied: fields.nullable('applied', commit),
    reason: commit('reason'),
    services: fields.maps('services', LINK_APP_SERVICES_MAX, one => ({
      name: one.text('name', LINK_TEXT_LENGTH_MAX),
      health: one.text('health', LINK_TEXT_LENGTH_MAX),
    })),
  }
}

export function decodeAppControl(fields: MessageFields): AppControlMessage {
  return {
    t: 'steer',
    n: fields.integer('n'),
    app: fields.text('app', LINK_TEXT_LENGTH_MAX),
    action: fields.oneOf('action', APP_ACTIONS),
    ...(fields.has('to') ? { to: fields.text('to', LINK_TEXT_LENGTH_MAX) } : {}),
    ...(fields.has('request') ? { request: fields.text('request', LINK_TEXT_LENGTH_MAX) } : {}),
  }
}

export function decodeAppControlResult(fields: MessageFields): AppControlResult {
  return {
    t: 'steered',
    n: fields.integer('n'),
    ...(fields.has('code') ? { code: fields.text('code', LINK_TEXT_LENGTH_MAX) } : {}),
    ...(fields.has('message') ? { message: fields.text('message', LINK_REASON_LENGTH_MAX) } : {}),
  }
}

export function decodeFormerKeysQuery(fields: MessageFields): FormerKeysQuery {
  return { t: 'ask-former-keys', group: fields.name('group'), revision: fields.integer('revision') }
}

export function decodeFormerKeysAnswer(fields: MessageFields): FormerKeysAnswer {
  const keys = fields.maps('keys', FORMER_KEYS_MAX, one => ({
    key: one.text('key', LINK_TEXT_LENGTH_MAX),
    wasSealed: one.boolean('wasSealed'),
    revision: one.integer('revision'),
    ...(one.has('undoneTo') && { undoneTo: one.integer('undoneTo') }),
    ...(one.has('removedIn') && { removedIn: one.integer('removedIn') }),
  }))
  return { ...decodeFormerKeysQuery(fields), t: 'former-keys', keys }
}
