import { customStatechartNamed } from '../../../policies/kit/policy-statechart.ts'
import { Kernel, type StateHistory } from '../kernel/kernel.ts'
import { type StatechartRegistry, createStatechartRegistry } from '../kernel/machine.ts'
import { CORE_KINDS } from '../kinds/kinds.ts'
import { CORE_STATECHARTS } from './statecharts.ts'
import { coreCommands } from './commands/commands.ts'
import { authorizedHandlers } from './commands/authorized-handlers.ts'
import type { CoreModule, Registry } from './module.ts'
import type { Command } from './commands/command.ts'

/** Combines the core with modules. Throws if they contradict each other. */
export function createRegistry<Module extends CoreModule>(modules: readonly Module[]): Registry<Module> {
  const kinds = [...CORE_KINDS, ...modules.flatMap(module => module.kinds)]
  const statecharts = [...CORE_STATECHARTS, ...modules.flatMap(module => module.statecharts ?? [])]
  const foldHooks = modules.flatMap(({ fold }) => fold ?? [])
  const applyHooks = modules.flatMap(({ apply }) => apply ?? [])
  const core = coreCommands(foldHooks)
  const tables = [core, ...modules.map(module => module.commands?.(core.declare.apply) ?? {})]
  const entries = tables.flatMap(table => Object.entries<Command>(table))
  const commands = new Map(entries)
  const handlers = authorizedHandlers(commands, foldHooks)

  assertUnique([...entries.map(([name]) => `command ${name}`), ...kinds.map(one => `kind ${one.singular}`)])
  for (const { kind, actions = [] } of kinds)
    for (const { command } of actions)
      if (!commands.has(command)) throw new TypeError(`${kind} uses the unknown command ${command}`)

  // Machines are stateless and slow to compile, so all kernels share them.
  let machines: StatechartRegistry | undefined
  const createKernel = (trail?: StateHistory): Kernel => {
    machines ??= createStatechartRegistry(statecharts, { statechartNamed: customStatechartNamed })
    return new Kernel(machines, handlers, trail)
  }
  return { modules, kinds, statecharts, foldHooks, applyHooks, commands, handlers, createKernel }
}

function assertUnique(names: readonly string[]): void {
  const repeated = names.find((name, index) => names.indexOf(name) !== index)
  if (repeated !== undefined) throw new TypeError(`the ${repeated} is registered twice`)
}
