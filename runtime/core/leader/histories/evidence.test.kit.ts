// What users and processes can observe of one history. The properties read nothing else.
import type { SubmissionView } from '../../contract/views.ts'
import {
  type Group,
  type History,
  keysOf,
  type Operation,
  type User,
  type Values,
} from './draw-history.test.kit.ts'

/** One operation and its answer. `at` orders all observations of a history. */
export interface Request {
  readonly at: number
  readonly operation: Operation
  by: User
  /** The newest versions of all ConfigSets before the operation. */
  readonly declared: Values
  /** The keys that a write or revert changes. For an undo, the changes that it made to the ConfigSets. */
  changes: Values
  /** The unchanged keys of a manifest. */
  repeats: Values
  refusal?: { readonly code: string; readonly message: string }
  job?: string
  /** The job behind which the write queues, according to its warning. */
  behind?: string | undefined
  /** The job that a `skip-wait` released. */
  released?: string
  /** The job that `supersededBy` named while this one was open. */
  successor?: string
  end?: JobEnd
  /** The repository that a pipeline applied, and the result of its wait. */
  git?: Values
  pipeline?: SubmissionView & { readonly at: number }
}

export interface JobEnd {
  readonly at: number
  readonly state: string
  readonly reason: string
  readonly declared: Values
  /** The values of each node that stayed online during the job. */
  readonly running: ReadonlyMap<string, Values>
}

/** A group offers a candidate, commits it, or restores values without a candidate. A node runs or rejects values. */
export interface Delivery {
  readonly at: number
  readonly is: 'offers' | 'commits' | 'restores' | 'runs' | 'rejects'
  readonly group: Group
  readonly node?: string
  readonly job: string
  readonly values: Values
  /** The values that the group had committed, or that the node ran. */
  readonly before: Values
}

export interface FinalState {
  readonly declared: Values
  readonly nodes: readonly {
    name: string
    paths: readonly string[]
    held: readonly string[]
    values: Values
  }[]
}

export function changedKeys(before: Values, after: Values): readonly string[] {
  return Object.keys({ ...before, ...after }).filter(key => before[key] !== after[key])
}

export function pick(values: Values, keys: readonly string[]): Values {
  return Object.fromEntries(keys.map(key => [key, values[key]]))
}

export function has(values: Values, key: string, value: number | undefined): boolean {
  return key in values && values[key] === value
}

export function valuesText(values: Values, keys: readonly string[] = Object.keys(values)): string {
  return keys.map(key => `${key}=${values[key] ?? 'none'}`).join(' ')
}

export function nameOf({ operation }: Request): string {
  return 'id' in operation ? `#${operation.id}` : operation.do
}

export function endOf({ end }: Request): number {
  return end?.at ?? Infinity
}

export function isUrgent({ operation }: Request): boolean {
  return operation.do === 'write' && operation.isUrgent
}

/** Returns the group, node or path that a request names. */
export function subjectOf({ operation: one }: Request): string {
  if ('group' in one) return one.group
  if ('node' in one) return one.node
  return 'path' in one ? one.path : ''
}

const OPPOSITES = { freeze: 'thaw', pause: 'resume', offline: 'online' } as const

export class Evidence {
  readonly history: History
  readonly requests: Request[] = []
  readonly deliveries: Delivery[] = []
  /** The moments at which the clock advanced. */
  readonly steps: number[] = []
  final?: FinalState
  /** From this moment, processes accept every value. */
  healedAt = Infinity
  /** An unexpected error, which ended the history. */
  crash?: string
  #now = 0

  constructor(history: History) {
    this.history = history
  }

  tick(): number {
    return ++this.#now
  }

  accepted(...verbs: readonly Operation['do'][]): readonly Request[] {
    return this.requests.filter(one => one.refusal === undefined && verbs.includes(one.operation.do))
  }

  between(from: number, to: number, ...verbs: readonly Operation['do'][]): readonly Request[] {
    return this.accepted(...verbs).filter(({ at }) => at > from && at < to)
  }

  /** Returns the requests whose effect lasts into the period. */
  during(verb: keyof typeof OPPOSITES, from: number, to: number): readonly Request[] {
    return this.between(0, to, verb).filter(
      one => !this.between(one.at, from, OPPOSITES[verb]).some(end => subjectOf(end) === subjectOf(one)),
    )
  }

  stepsBetween(from: number, to: number): number {
    return this.steps.filter(at => at > from && at < to).length
  }

  isBad(value: number | undefined, group: Group): boolean {
    const write = this.numbered(value)?.operation
    return write?.do === 'write' && write.badIn === group.name
  }

  /** Returns the request whose job delivers this one's values at that moment: itself, or its last successor. */
  ownerOf(request: Request, at = Infinity): Request {
    const next = request.successor === undefined ? undefined : this.requestOf(request.successor)
    return next !== undefined && next.at < at ? this.ownerOf(next, at) : request
  }

  /** Whether a job is open, and not taken over. */
  isDelivering(one: Request, at: number): boolean {
    return one.job !== undefined && one.at < at && at < endOf(one) && this.ownerOf(one, at) === one
  }

  /** Returns a group's newest revision at that moment. */
  latest(group: string, at: number): Delivery | undefined {
    return this.events('offers', 'commits', 'restores').findLast(
      one => one.group.name === group && one.at < at,
    )
  }

  /** Returns the request with this ID. A value is the ID of the write that introduced it. */
  numbered(id: number | undefined): Request | undefined {
    return this.requests.find(({ operation }) => 'id' in operation && operation.id === id)
  }

  requestOf(job: string): Request | undefined {
    return this.requests.find(one => one.job === job)
  }

  targetOf({ operation }: Request): Request | undefined {
    return 'of' in operation ? this.numbered(operation.of) : undefined
  }

  /** Returns a request and all that it took over. */
  family(request: Request | undefined): readonly Request[] {
    if (request?.job === undefined) return []
    const taken = this.requests.filter(one => one.successor === request.job && one.at < request.at)
    return [request, ...taken.flatMap(one => this.family(one))]
  }

  /** Adds the open jobs of which these replaced only some keys. An undo may remove those too, to keep them whole. */
  withReplaced(requests: readonly Request[]): readonly Request[] {
    const all = new Set(requests)
    for (const { at, changes } of all)
      for (const earlier of this.between(0, at, 'write', 'revert'))
        if (endOf(earlier) > at && Object.keys(changes).some(key => key in earlier.changes))
          for (const one of this.#companions(earlier, at)) all.add(one)
    return [...all]
  }

  /** Returns the requests that one job delivered together with this one. */
  #companions(request: Request, until: number): readonly Request[] {
    const families = this.requests.filter(({ at }) => at < until).map(one => this.family(one))
    return families.findLast(family => family.includes(request)) ?? []
  }

  events(...kinds: readonly Delivery['is'][]): readonly Delivery[] {
    return this.deliveries.filter(({ is }) => kinds.includes(is))
  }

  commits(group: string, until: number): readonly Delivery[] {
    return this.events('commits', 'restores').filter(one => one.group.name === group && one.at < until)
  }

  hadCommitted(group: string, key: string, value: number | undefined, until: number): boolean {
    return this.commits(group, until).some(({ values }) => values[key] === value)
  }

  /** Whether a group committed an urgent value while all of its nodes were offline. */
  isUntested({ at, group, writer }: Delivery & { readonly writer: Request }): boolean {
    const offline = this.during('offline', at, at).map(subjectOf)
    return isUrgent(writer) && group.nodes.every(node => offline.includes(node))
  }

  /** Lists each written value that is new to the group or node of a delivery. */
  arrivals(...kinds: readonly Delivery['is'][]) {
    return this.events(...kinds).flatMap(delivery =>
      changedKeys(delivery.before, delivery.values).flatMap(key => {
        const value = delivery.values[key]
        const writer = this.numbered(value)
        const text = `${delivery.node ?? delivery.group.name} ${delivery.is} ${key}=${value}`
        return writer === undefined ? [] : [{ ...delivery, key, value, writer, text }]
      }),
    )
  }

  /** Whether a user asked for this value in the period: in a write, a manifest, a revert or the undo of an undo. */
  isRequested(key: string, value: number | undefined, from: number, to: number): boolean {
    return this.between(from, to, 'write', 'revert', 'job undo').some(one => {
      const target = this.targetOf(one)
      if (one.operation.do !== 'job undo') return has({ ...one.repeats, ...one.changes }, key, value)
      return (
        target?.operation.do !== 'write' && (target?.declared[key] === value || has(one.changes, key, value))
      )
    })
  }

  /** Whether a `skip-wait` released a job that may deliver this key. */
  isReleased(key: string, from: number, to: number): boolean {
    return this.between(from, to, 'skip-wait')
      .flatMap(({ released = '' }) => this.family(this.requestOf(released)))
      .some(one => this.reachOf(one).includes(key))
  }

  sharesKey(one: Request, other: Request): boolean {
    return this.reachOf(one).some(key => this.reachOf(other).includes(key))
  }

  /** Returns the keys that a request may deliver. An undo may deliver any key. */
  reachOf(request: Request): readonly string[] {
    if (request.operation.do === 'write' || request.operation.do === 'revert')
      return Object.keys({ ...request.repeats, ...request.changes })
    return this.history.groups.flatMap(({ paths }) => keysOf(paths))
  }
}
