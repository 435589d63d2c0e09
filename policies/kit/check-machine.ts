import { ROOT_TARGET } from '../../actors/domain/statechart-parts.ts'
import type { StateConfig } from '../../actors/domain/statechart.ts'
import { isDuration } from '../../actors/domain/duration.ts'
import { ACTION_DESCRIPTIONS, GUARD_DESCRIPTIONS, type Description } from '../vocabulary/descriptions.ts'
import { BAKE_TIMEOUT_PARTS, bakeRulesOf, MAX_RESTARTS_DEFAULT, MAX_RESTARTS_MAX } from './bake-options.ts'
import { type Fields, idsIn, isFields, type Path, plainMachine, writtenPath } from './plain-machine.ts'

/** A problem in a custom statechart, with its path from the root. */
export interface MachineProblem {
  readonly at: readonly (string | number)[]
  readonly message: string
  /** The name as written and the valid names, for a suggestion. */
  readonly actual?: string
  readonly known?: readonly string[]
}

/** Maximum length of a statechart as JSON, in characters. Each rollout stores its own copy. */
export const MACHINE_LENGTH_MAX = 32_768
const STATES_MAX = 200
/** Maximum nesting of `and`, `or` and `not`. */
const GUARD_DEPTH_MAX = 6

export const POLICY_EVENTS = ['FACTS', 'CHECKED', 'CALENDAR', 'PAUSE', 'RESUME', 'PROMOTE', 'ABORT'] as const
const FIELDS = ['type', 'initial', 'states', 'on', 'after', 'always', 'entry', 'exit', 'description'] as const
const TRANSITION_FIELDS = ['target', 'guard', 'actions', 'reenter', 'description'] as const

const NO_ACTORS = 'a policy cannot start actors: use the action `check`, and handle the event CHECKED'
const NO_HISTORY = 'a policy has no history states: name the target state'
const NO_CONTEXT = 'a policy has no custom context: use states to remember, and guards to count nodes'
const NO_EVENTS = 'a policy cannot send events: use `always` to continue, and `notify` to report'
/** XState features that policies do not support, each with its alternative. */
const UNSUPPORTED_FEATURES: ReadonlyMap<string, string> = new Map([
  ['field invoke', NO_ACTORS],
  ['field history', NO_HISTORY],
  ['field onDone', 'add an `always` transition to the last child state, with a target such as `#ID.STATE`'],
  ['field context', NO_CONTEXT],
  ['field cond', 'that is XState 4 syntax: use `guard`'],
  ['field internal', 'that is XState 4 syntax: omit it, or use `reenter: true` for `internal: false`'],
  ['guard stateIn', 'a guard cannot test the current state: move the transition into that state'],
  ['action assign', NO_CONTEXT],
  ...['spawnChild', 'stopChild'].map(name => [`action ${name}`, NO_ACTORS] as const),
  ...['raise', 'sendTo', 'sendParent', 'emit', 'log'].map(name => [`action ${name}`, NO_EVENTS] as const),
])

/**
 * Checks that a custom statechart is plain data and uses only known names and targets. `konor policy check` verifies
 * its behaviour.
 */
export function checkMachine(written: unknown, options: Fields): readonly MachineProblem[] {
  if (!isFields(written) || !isFields(written['states']))
    return [{ at: [], message: 'expected a machine with `initial` and `states`' }]
  const machine = plainMachine(written, options)
  if (JSON.stringify(machine).length > MACHINE_LENGTH_MAX)
    return [{ at: [], message: `expected at most ${MACHINE_LENGTH_MAX} characters of JSON` }]
  const ids = idsIn(written)
  const known = ids.map(({ id }) => id)
  const reader = new MachineReader(options, machine['states'] as Fields, known)
  reader.state(machine, [], {})
  const duplicates = ids.filter(({ id }, index) => known.indexOf(id) < index)
  return [
    ...duplicates.map(({ id, at }) => ({
      at: [...at, 'id'],
      message: `expected the id ${id.slice(1)} once`,
    })),
    ...reader.problems.map(problem => ({ ...problem, at: writtenPath(written, problem.at) })),
  ]
}

/** A parameter of an `offer` action. The schemas in `option-schemas.ts` validate its waves. */
export interface OfferParameter {
  readonly name: 'to' | 'control'
  readonly to: unknown
  readonly at: Path
}

/** Returns the parameters of every offer in a statechart that passed `checkMachine`, in written order. */
export function offersIn(written: object, options: Fields): readonly OfferParameter[] {
  const machine = plainMachine({ ...written }, options)
  const reader = new MachineReader(options, machine['states'] as Fields, [])
  reader.state(machine, [], {})
  return reader.offers.map(offer => ({ ...offer, at: writtenPath({ ...written }, offer.at) }))
}

class MachineReader {
  readonly offers: OfferParameter[] = []
  readonly problems: MachineProblem[] = []
  readonly #options: Fields
  readonly #outermost: Fields
  readonly #ids: readonly string[]
  #states = 0

  constructor(options: Fields, outermost: Fields, ids: readonly string[]) {
    this.#options = options
    this.#outermost = outermost
    this.#ids = ids
  }

  state(state: Fields, at: Path, siblings: Fields): void {
    if (state['type'] !== 'history') this.#fields(state, FIELDS, at)
    if (++this.#states === STATES_MAX + 1) this.#add(at, `expected at most ${STATES_MAX} states`)
    if (this.#states > STATES_MAX) return
    const { type, states, initial } = state
    if (type === 'history') return this.#add([...at, 'type'], NO_HISTORY)
    if (type !== undefined && type !== 'final' && type !== 'parallel')
      this.#add([...at, 'type'], 'expected `final` or `parallel`, or no type')
    const inner = isFields(states) ? states : {}
    const children = Object.keys(inner)
    if (children.length > 0 && type !== 'parallel') {
      if (typeof initial === 'string') this.#name([...at, 'initial'], 'state', initial, children)
      else this.#add(at, 'expected `initial`, the name of the first state')
    }
    this.#actions(state['entry'], [...at, 'entry'], type === 'final')
    this.#actions(state['exit'], [...at, 'exit'], false)
    const own = Object.entries(inner).map(([name, child]) => [`.${name}`, child] as const)
    const targets = Object.fromEntries([...Object.entries(siblings), ...own])
    this.#transitions(state['always'], [...at, 'always'], targets)
    this.#table(state['on'], [...at, 'on'], targets, (name, where) =>
      this.#name(where, 'event', name, POLICY_EVENTS),
    )
    this.#table(state['after'], [...at, 'after'], targets, (name, where) => this.#delay(name, where))
    for (const name of children) {
      const child = inner[name]
      // `__proto__` is special in JavaScript, so a state with that name would be lost.
      if (name === '' || name === '__proto__' || /[.#]/.test(name))
        this.#add(
          [...at, 'states', name],
          'expected a name without `.` and `#`, neither empty nor `__proto__`',
        )
      if (isFields(child)) this.state(child, [...at, 'states', name], inner)
      else this.#add([...at, 'states', name], 'expected a state: `{}` for one that does nothing')
    }
  }

  #table(table: unknown, at: Path, targets: Fields, check: (name: string, at: Path) => void): void {
    if (table === undefined) return
    if (!isFields(table)) return this.#add(at, 'expected a map')
    for (const [name, transitions] of Object.entries(table)) {
      check(name, [...at, name])
      this.#transitions(transitions, [...at, name], targets)
    }
  }

  #transitions(transitions: unknown, at: Path, targets: Fields): void {
    if (transitions === undefined) return
    if (Array.isArray(transitions)) {
      for (const [index, one] of transitions.entries()) this.#transition(one, [...at, index], targets)
    } else this.#transition(transitions, at, targets)
  }

  #transition(transition: unknown, at: Path, targets: Fields): void {
    if (typeof transition === 'string') return this.#target(transition, at, targets)
    if (!isFields(transition)) return this.#add(at, 'expected a target, or `{ target, guard, actions }`')
    this.#fields(transition, TRANSITION_FIELDS, at)
    const { target, guard, actions } = transition
    if (typeof target === 'string') this.#target(target, [...at, 'target'], targets)
    else if (target !== undefined) this.#add([...at, 'target'], 'expected the name of one state')
    if (guard !== undefined) this.#guard(guard, [...at, 'guard'], 0)
    this.#actions(actions, [...at, 'actions'], false)
  }

  /**
   * A target starts with a sibling, a child (after a dot) or the machine ID, and then names descendants. Normalization
   * has already replaced all other valid IDs.
   */
  #target(target: string, at: Path, targets: Fields): void {
    const [first = '', ...further] = target.split(/(?<!^)\./)
    if (target === ROOT_TARGET)
      return this.#add(at, 'expected a state of the machine, not the machine itself')
    if (first.startsWith('#') && first !== ROOT_TARGET) return this.#name(at, 'id', first, this.#ids)
    let known = first === ROOT_TARGET ? this.#outermost : targets
    for (const name of first === ROOT_TARGET ? further : [first, ...further]) {
      if (!Object.hasOwn(known, name)) return this.#name(at, 'state', name, Object.keys(known))
      const state = known[name]
      known = isFields(state) && isFields(state['states']) ? state['states'] : {}
    }
  }

  #guard(guard: unknown, at: Path, depth: number): void {
    const name = this.#reference(guard, at, 'guard', GUARD_DESCRIPTIONS)
    if (
      name === 'offered-baked' &&
      bakeRulesOf({ maxRestarts: MAX_RESTARTS_DEFAULT, ...this.#options }) === undefined
    )
      this.#add(
        at,
        `offered-baked needs a duration as option \`bake\`, and 0 to ${MAX_RESTARTS_MAX} as \`maxRestarts\``,
      )
    if (name !== 'and' && name !== 'or' && name !== 'not') return
    if (depth === GUARD_DEPTH_MAX)
      return this.#add(at, `expected at most ${GUARD_DEPTH_MAX} nested levels of and, or, not`)
    const field = name === 'not' ? 'guard' : 'guards'
    const given = isFields(guard) && isFields(guard['params']) ? guard['params'][field] : undefined
    const where = [...at, 'params', field]
    // `#reference` has already reported the missing parameter.
    if (given === undefined) return
    if (name === 'not') return this.#guard(given, where, depth + 1)
    if (!Array.isArray(given) || given.length === 0) return this.#add(where, 'expected a list of guards')
    for (const [index, one] of given.entries()) this.#guard(one, [...where, index], depth + 1)
  }

  #actions(actions: unknown, at: Path, isEnd: boolean): void {
    if (actions === undefined) return
    for (const [index, one] of [actions].flat().entries()) {
      const where = Array.isArray(actions) ? [...at, index] : at
      const name = this.#reference(one, where, 'action', ACTION_DESCRIPTIONS)
      // The next policy replaces this one, which must have finished by then.
      if (name === 'proceed' && !isEnd)
        this.#add(where, 'expected `proceed` in the entry of a final state only')
    }
  }

  #reference(
    ref: unknown,
    at: Path,
    what: string,
    meanings: Readonly<Record<string, Description>>,
  ): string | undefined {
    const name = isFields(ref) ? ref['type'] : ref
    if (typeof name !== 'string') {
      this.#add(at, `expected the name of a ${what}, or \`{ type, params }\``)
      return undefined
    }
    this.#name(at, what, name, Object.keys(meanings))
    const params = isFields(ref) && isFields(ref['params']) ? ref['params'] : {}
    const missing = paramsOf(name).filter(parameter => !Object.hasOwn(params, parameter))
    if (missing.length > 0) this.#add(at, `expected params of ${name}: ${missing.join(', ')}`)
    else if (name === 'offer') this.#offer(params, [...at, 'params'])
    return name
  }

  /** A typo here would offer the candidate to all nodes or to none. */
  #offer(params: Fields, at: Path): void {
    this.#fields(params, ['to', 'control'], at)
    for (const name of ['to', 'control'] as const) {
      const to = params[name]
      if (to === undefined) continue
      this.offers.push({ name, to, at: [...at, name] })
      if (!isFields(to) || !('option' in to || 'nextOf' in to)) continue
      this.#fields(to, 'option' in to ? ['option'] : ['nextOf', 'rest'], [...at, name])
      this.#name([...at, name], 'option', String(to['option'] ?? to['nextOf']), Object.keys(this.#options))
      if (typeof (to['rest'] ?? false) !== 'boolean')
        this.#add([...at, name, 'rest'], 'expected true or false')
    }
  }

  #delay(name: string, at: Path): void {
    const option = Object.hasOwn(this.#options, name) ? this.#options[name] : undefined
    const isBakeTimeout =
      name === 'bakeTimeout' && BAKE_TIMEOUT_PARTS.every(part => isDuration(String(this.#options[part])))
    if (isBakeTimeout || isDuration(name) || name === 'calendar' || isDuration(String(option))) return
    const message = `expected a duration such as 10m or 1h30m, or an option of \`with\` that holds one, found ${name}`
    this.problems.push({ at, message, actual: name, known: Object.keys(this.#options) })
  }

  #fields(fields: Fields, known: readonly string[], at: Path): void {
    for (const name of Object.keys(fields)) this.#name([...at, name], 'field', name, known)
  }

  #name(at: Path, what: string, actual: string, known: readonly string[]): void {
    if (known.includes(actual)) return
    // Stately's editor exports inline functions with this prefix.
    const why = actual.startsWith('inline:')
      ? `a policy cannot run functions: use one of ${known.join(', ')}`
      : UNSUPPORTED_FEATURES.get(`${what} ${actual.replace(/^xstate\./, '')}`)
    if (why !== undefined) return this.#add(at, `${actual} is not supported: ${why}`)
    const choice = known.length === 0 ? 'none is defined' : `expected one of ${known.join(', ')}`
    this.problems.push({ at, message: `unknown ${what} ${actual}; ${choice}`, actual, known })
  }

  #add(at: Path, message: string): void {
    this.problems.push({ at, message })
  }
}

/** Returns the required parameters of an action or guard. */
function paramsOf(name: string): readonly string[] {
  const all: Readonly<Record<string, Description>> = { ...GUARD_DESCRIPTIONS, ...ACTION_DESCRIPTIONS }
  return Object.keys((Object.hasOwn(all, name) ? all[name]?.params : undefined) ?? {})
}

/**
 * Adds default handlers that record facts in every state, unless the statechart overrides them. Authors need not
 * repeat them, and a forgotten handler cannot leave the counts stale.
 */
export function withObserving(machine: StateConfig): StateConfig {
  const observe = { actions: 'observe' } as const
  return { ...machine, on: { FACTS: observe, CHECKED: observe, CALENDAR: observe, ...machine.on } }
}
