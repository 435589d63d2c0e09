import type { ChildProgram } from '../kit/child-program.test.kit.ts'
import { spawnKonor } from '../kit/spawn-konor.test.kit.ts'
import type { TeardownContext } from '../kit/teardown-context.test.kit.ts'

const SCENARIO_TIMEOUT_MS = 3 * 60_000

/** A running `konor demo`, with the links and commands that it printed. */
export interface PlayedDemo {
  readonly program: ChildProgram
  readonly links: Readonly<Record<'group' | 'job' | 'statechart', string>>
  readonly commands: readonly string[]
}

/** Runs `konor demo` to the end of its scripted steps. */
export async function playDemo(t: TeardownContext): Promise<PlayedDemo> {
  const program = spawnKonor(t, ['demo'])
  const [closing] = await program.waitForOutput(/The demo goes on running[^]*Press Ctrl-C/, {
    timeoutMs: SCENARIO_TIMEOUT_MS,
    intervalMs: 200,
  })
  const [group = '', job = '', statechart = ''] = program.stdout.match(/http:\S+#code=\S+/g) ?? []
  const commands = closing.match(/(?<=^ +)(?:source|konor) .*/gm) ?? []
  return { program, links: { group, job, statechart }, commands }
}
