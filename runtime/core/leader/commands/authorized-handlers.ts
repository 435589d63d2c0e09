import { configSetAddress } from '../../../../actors/domain/address.ts'
import { CLUSTER, groupAddress } from '../../../../actors/domain/addresses.ts'
import { SINCE } from '../../../../actors/domain/fold-version.ts'
import type { InputRefusal, Stamp } from '../../../../actors/domain/instruction.ts'
import { findMap } from '../../../lib/collections/find-map.ts'
import type { Input, CommandHandler } from '../../kernel/input.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { whyCallerInvalid } from './caller-status.ts'
import { authorizeCommand } from './authorize.ts'
import type { Command, FoldHooks } from './command.ts'

type Commands = ReadonlyMap<string, Command>

/** Wraps each command so that it is authorized before it is applied. */
export function authorizedHandlers(
  commands: Commands,
  hooks: readonly FoldHooks[],
): Record<string, CommandHandler<never>> {
  return Object.fromEntries(
    [...commands].map(([name, command]) => [name, authorized(command, commands, hooks)]),
  )
}

function authorized(
  command: Command,
  commands: Commands,
  hooks: readonly FoldHooks[],
): CommandHandler<never> {
  return (view, input, at, position) => {
    const denied =
      checkCaller(command, view, input, at) ??
      authorizeCommand({ view, registry: { commands } }, input, position.foldVersion) ??
      findMap(hooks, hook => hook.authorize?.(view, input))
    if (denied === undefined) return command.apply(view, input, at, position)
    const resource = position.foldVersion < SINCE.auditNamesRefused ? CLUSTER : subjectOf(input)
    return { refuse: denied, audit: { action: input.route, resource, detail: { denied: true } } }
  }
}

/** Returns the resource that a denied input targeted, if its body names one. */
function subjectOf({ body }: Input): string {
  const { sets, group } = (body ?? {}) as {
    readonly sets?: readonly { readonly path: string }[]
    readonly group?: string
  }
  const [set] = sets ?? []
  if (set !== undefined) return configSetAddress(set.path)
  return typeof group === 'string' ? groupAddress(group) : CLUSTER
}

/**
 * Runs inside the fold, so no other write can come between the check and the change (no TOCTOU). Returns undefined if
 * allowed.
 */
function checkCaller(
  { scope: needed }: Command,
  view: StateView,
  input: Input,
  at: Stamp,
): InputRefusal | undefined {
  const why = whyCallerInvalid(view, input.by, at.wallMs)
  if (why !== undefined) {
    const message = `${input.by} ${why}: nothing was changed`
    return { code: 'KONOR_ENGINE_DENIED', message, details: { needed, route: input.route } }
  }
  if (input.scopes.includes(needed)) return undefined
  return {
    code: 'KONOR_ENGINE_DENIED',
    message: `${input.by} lacks the scope ${needed} that ${input.route} needs`,
    details: { needed, route: input.route },
  }
}
