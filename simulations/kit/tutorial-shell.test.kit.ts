import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse } from 'yaml'
import { findProjectRoot } from '../tidy/project-files.ts'
import { ChildProgram } from './child-program.test.kit.ts'
import { KONOR_MAIN, QUICK_START } from './spawn-konor.test.kit.ts'
import type { TeardownContext } from './teardown-context.test.kit.ts'

/**
 * Returns a page's `sh` blocks, each with the `text` block that directly follows it. A command that ends with
 * `|| echo "exit $?, expected N"` succeeds only with that code.
 */
export function stepsOfPage(path: string): { commands: string; output: string }[] {
  const blocks = readPage(path).matchAll(/^```sh\n(.*?)^```\n(?:\n```text\n(.*?)^```)?/gms)
  return [...blocks].map(([, commands = '', output = '']) => ({
    commands: commands.replaceAll(
      /^(.*)\|\| echo "exit \$\?, expected (\d+)"$/gm,
      'code=0; $1|| code=$?; test $code -eq $2',
    ),
    output,
  }))
}

/** Returns the first code block of a page that contains the text. */
export function blockOfPage(path: string, text: string): string {
  const blocks = [...readPage(path).matchAll(/^```\w+\n(.*?)^```/gms)].map(([, block = '']) => block)
  const found = blocks.find(block => block.includes(text))
  if (found === undefined) throw new Error(`${path} has no block with ${text}`)
  return found
}

type Job = { readonly steps?: readonly { readonly run?: string }[]; readonly script?: readonly string[] }

/** Returns the scripts of a GitHub or GitLab pipeline. `apply` appends `job=job/ID` to the file `job.env`. */
export function scriptsOfPipeline(yaml: string): Readonly<Record<'diff' | 'apply' | 'wait', string>> {
  const pipeline = parse(yaml)
  const { diff, apply, wait }: Record<'diff' | 'apply' | 'wait', Job> = pipeline.jobs ?? pipeline
  const textOf = ({ steps = [], script = steps.flatMap(({ run }) => run ?? []) }: Job) => script.join('\n')
  return {
    diff: textOf(diff),
    apply: textOf(apply).trim().replace('"$GITHUB_OUTPUT"', 'job.env'),
    wait: textOf(wait),
  }
}

export const PRODUCTION_EXAMPLE = 'docs/examples/production'

export function readExample(file: string): string {
  return readPage(`${PRODUCTION_EXAMPLE}/${file}`)
}

/** Returns the scripts of the production example's workflow. */
export function exampleWorkflow(): ReturnType<typeof scriptsOfPipeline> {
  return scriptsOfPipeline(readExample('.github/workflows/config.yaml'))
}

function readPage(path: string): string {
  return readFileSync(join(findProjectRoot(), path), 'utf8')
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

  /** The standard error of all commands so far. */
  get stderr(): string {
    return this.#bash.stderr
  }

  /** Runs the commands, and returns their standard output. */
  async run(commands: string): Promise<string> {
    const [start, end] = [`start ${++this.#steps}`, `end ${this.#steps}`]
    this.#bash.write(`echo '<${start}>'\n{\n${commands}\n} </dev/null\necho '<${end}>'\n`)
    const [, output = ''] = await this.#bash.waitForOutput(new RegExp(`<${start}>(.*)<${end}>`, 's'), {
      timeoutMs: 300_000,
    })
    return output
  }
}
