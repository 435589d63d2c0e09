import type { AnyStatechart } from '../../../actors/vocabulary/statechart.ts'
import { customStatechartNamed } from '../../../policies/kit/policy-statechart.ts'
import type { CommandHandler } from '../kernel/input.ts'
import { Kernel, type Trail } from '../kernel/kernel.ts'
import { type StatechartRegistry, createStatechartRegistry } from '../kernel/machine.ts'
import type { Kind } from '../kinds/kind.ts'
import { CORE_KINDS } from '../kinds/kinds.ts'
import { CORE_STATECHARTS } from './statecharts.ts'
import { type Command, coreCommands } from './commands/commands.ts'
import { authorizedHandlers } from './commands/command-table.ts'
import type { ApplyHooks, CoreModule, FoldHooks } from './module.ts'

/** The kinds, statecharts, commands and hooks of the core and its modules. Hooks run in module order. */
export class Registry<Module extends CoreModule = CoreModule> {
  readonly modules: readonly Module[]
  readonly kinds: readonly Kind[]
  readonly statecharts: readonly AnyStatechart[]
  readonly foldHooks: readonly FoldHooks[]
  readonly applyHooks: readonly ApplyHooks[]
  readonly commands: ReadonlyMap<string, Command>
  /** The commands as the kernel runs them: each is authorized before it is applied. */
  readonly handlers: Readonly<Record<string, CommandHandler>>
  #machines: StatechartRegistry | undefined

  constructor(modules: readonly Module[]) {
    this.modules = modules
    this.kinds = [...CORE_KINDS, ...modules.flatMap(({ kinds }) => kinds)]
    this.statecharts = [...CORE_STATECHARTS, ...modules.flatMap(({ statecharts = [] }) => statecharts)]
    this.foldHooks = modules.flatMap(({ fold }) => fold ?? [])
    this.applyHooks = modules.flatMap(({ apply }) => apply ?? [])
    const core = coreCommands(this.foldHooks)
    const tables = [core, ...modules.map(module => module.commands?.(core.declare.apply) ?? {})]
    const commands = tables.flatMap(table => Object.entries<Command>(table))
    this.commands = new Map(commands)
    this.handlers = authorizedHandlers(this.commands, this.foldHooks)

    assertUnique(
      'command',
      commands.map(([name]) => name),
    )
    assertUnique(
      'kind',
      this.kinds.map(({ singular }) => singular),
    )
    for (const { kind, actions = [] } of this.kinds)
      for (const { command } of actions)
        if (!this.commands.has(command)) throw new TypeError(`${kind} uses the unknown command ${command}`)
  }

  /** Creates a kernel with an empty state. Machines are stateless and slow to compile, so all kernels share them. */
  createKernel(trail?: Trail): Kernel {
    this.#machines ??= createStatechartRegistry(this.statecharts, { chartNamed: customStatechartNamed })
    return new Kernel(this.#machines, this.handlers, trail)
  }
}

function assertUnique(what: string, names: readonly string[]): void {
  const repeated = names.find((name, index) => names.indexOf(name) !== index)
  if (repeated !== undefined) throw new TypeError(`the ${what} ${repeated} is registered twice`)
}
