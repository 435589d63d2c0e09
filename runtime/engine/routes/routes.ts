import { type Address, configSetAddress, kindOf, restOf } from '../../../actors/vocabulary/address.ts'
import { CLUSTER, groupAddress } from '../../../actors/vocabulary/addresses.ts'
import { SINCE } from '../../../actors/vocabulary/fold-version.ts'
import type { InputRefusal, Stamp } from '../../../actors/vocabulary/instruction.ts'
import { isLockedOut, personOf } from '../../governance/person.ts'
import { contextOf, isDone } from '../../kernel/actor-record.ts'
import type { Input, Route } from '../../kernel/input.ts'
import type { Position, StateView } from '../../kernel/kernel-state.ts'
import { type Command, COMMANDS } from './commands.ts'
import { gate } from './gate.ts'
import { checkSources } from './sources.ts'

/** The commands as the kernel runs them: each one is authorized before it is applied. */
export const routes: Readonly<Record<string, Route>> = Object.fromEntries(
  Object.entries(COMMANDS).map(([name, command]) => [name, authorized(command)]),
)

function authorized(command: Command): Route {
  return (view, input, at, position) => {
    const denied = authorize(command, view, input, at, position)
    if (denied === undefined) return command.apply(view, input, at, position)
    const resource = position.foldVersion < SINCE.auditNamesRefused ? CLUSTER : subjectOf(input)
    return { refuse: denied, audit: { action: input.route, resource, detail: { denied: true } } }
  }
}

/** What a refused input wanted to change, as far as it says. */
function subjectOf({ body }: Input): string {
  const { sets, group } = (body ?? {}) as {
    readonly sets?: readonly { readonly path: string }[]
    readonly group?: string
  }
  const [set] = sets ?? []
  if (set !== undefined) return configSetAddress(set.path)
  return typeof group === 'string' ? groupAddress(group) : CLUSTER
}

/** Runs inside the fold, so no other write can come between the check and the change. Undefined means allowed. */
function authorize(
  { scope: needed }: Command,
  view: StateView,
  input: Input,
  at: Stamp,
  { foldVersion }: Pick<Position, 'foldVersion'>,
): InputRefusal | undefined {
  const why = whyNotKey(view, input.by, at) ?? whyNotPerson(view, input.by)
  if (why !== undefined) {
    const message = `${input.by} ${why}: nothing was changed`
    return { code: 'KONOR_ENGINE_DENIED', message, details: { needed, route: input.route } }
  }
  if (input.scopes.includes(needed)) return gate(view, input, foldVersion) ?? checkSources(view, input)
  return {
    code: 'KONOR_ENGINE_DENIED',
    message: `${input.by} lacks the scope ${needed} that ${input.route} needs`,
    details: { needed, route: input.route },
  }
}

/** Why a person who signed in may change nothing: the team that took them in may have changed since. */
function whyNotPerson(view: StateView, by: string): string | undefined {
  if (kindOf(by as Address) !== 'person' || personOf(view, by).teams.size > 0) return undefined
  return isLockedOut(view, restOf(by as Address)) ? 'was locked out' : 'is in no team'
}

/**
 * Why an API key may change nothing, whatever its request claims: it may have been revoked while that was on its way.
 * Undefined for the first key, which is the cluster's own, and for callers that are no keys.
 */
function whyNotKey(view: StateView, by: string, at: Stamp): string | undefined {
  const record = kindOf(by as Address) === 'key' ? view.get(by as Address<'key'>) : undefined
  if (record === undefined) return undefined
  if (isDone(record)) return 'was revoked'
  const { name, person = name, readOnly, expiresAtMs } = contextOf(record)
  if (isLockedOut(view, person)) return `belongs to ${person}, who was locked out`
  if (expiresAtMs !== null && at.wallMs >= expiresAtMs) return 'has expired'
  return readOnly ? 'may only read' : undefined
}
