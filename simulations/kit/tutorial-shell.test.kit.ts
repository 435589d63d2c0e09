import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { findProjectRoot } from '../tidy/project-files.ts'
import { ChildProgram } from './child-program.test.kit.ts'
import { KONOR_MAIN, QUICK_START } from './spawn-konor.test.kit.ts'
import type { TeardownContext } from './teardown-context.test.kit.ts'

/** Returns a page's `sh` blocks, each with the `text` block that directly follows it. */
export function stepsOfPage(path: string): { commands: string; output: string }[] {
  const page = readFileSync(join(findProjectRoot(), path), 'utf8')
  const blocks = page.matchAll(/^```sh\n([^`]*)```\n(?:\n```text\n([^`]*)```)?/gm)
  return [...blocks].map(([, commands = '', output = '']) => ({ commands, output }))
}

/** One Bash session with `konor` on its path. It exits at the first command that fails. */
export class TutorialShell {
  readonly #bash: ChildProgram
  #steps = 0

  constructor(t: TeardownContext, cwd: string, env: Readonly<Record<string, string>>) {
    const bin = join(cwd, '.bin')
    mkdirSync(bin)
    const script = `#!/bin/sh\nexec '${process.execPath}' '${KONOR_MAIN}' "$@"\n`
    writeFileSync(join(bin, 'konor'), script, { mode: 0o755 })
    this.#bash = new ChildProgram(t, 'bash', ['-e'], {
      cwd,
      env: { ...QUICK_START, ...env, PATH: `${bin}:${process.env['PATH']}` },
    })
  }

  /** Runs the commands, and returns their standard output. */
  async run(commands: string): Promise<string> {
    const [start, end] = [`start ${++this.#steps}`, `end ${this.#steps}`]
    this.#bash.write(`echo '<${start}>'\n{\n${commands}\n} </dev/null\necho '<${end}>'\n`)
    const [, output = ''] = await this.#bash.waitForOutput(new RegExp(`<${start}>(.*)<${end}>`, 's'), {
      timeoutMs: 180_000,
    })
    return output
  }
}
