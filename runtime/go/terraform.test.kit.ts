import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ExecutionContext } from 'ava'
import { connect } from '../../agent/sdk/index.ts'
import { startPlatform } from '../../simulations/end-to-end/platform.test.kit.ts'
import { ChildProgram } from '../../simulations/kit/child-program.test.kit.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { testNeeding } from '../../simulations/kit/go-tool.test.kit.ts'
import { buildProgram, variablesFor } from './go.test.kit.ts'

export const withTerraform = testNeeding('go', 'terraform')

const SOURCE = 'terraform.local/konorkestra/konorkestra'
const REQUIRED = `terraform {\n  required_providers {\n    konorkestra = { source = "${SOURCE}" }\n  }\n}\n`

type Variables = Readonly<Record<string, string>>

interface Instance {
  readonly status?: 'tainted'
  readonly attributes: Readonly<Record<string, unknown>>
}

interface State {
  readonly resources: readonly { readonly type: string; readonly instances: readonly Instance[] }[]
}

/**
 * Starts a real central with the `postgres` offer and a runner, and configures `terraform` with a fresh build of the
 * provider.
 */
export async function startTerraform(t: ExecutionContext) {
  const built = await buildProgram(t, 'terraform-provider')
  const platform = await startPlatform(t, 'script')
  await platform.runner('r1', 'runners')
  const { home } = platform
  platform.write('terraformrc', `provider_installation {\n  dev_overrides { "${SOURCE}" = "${built}" }\n}\n`)
  const env = {
    TF_CLI_CONFIG_FILE: join(home, 'terraformrc'),
    TF_CLI_ARGS: '-no-color',
    TF_INPUT: '0',
    CHECKPOINT_DISABLE: '1',
    ...variablesFor(platform),
  }
  /** Connects a process that rejects a `limit` below 1 and the host of a large database. */
  const program = async (group: string) => {
    await platform.agent('n1', await platform.tokenOf(group))
    const konor = await connect({
      group,
      process: 'web',
      socket: join(home, 'n1.sock'),
      connectTimeoutMs: 60_000,
    })
    t.teardown(() => konor.close())
    await pollUntil('the process has its values', () => Object.keys(konor.snapshot.values).length > 0)
    konor.onChange(({ next }) => {
      if (Number(next.values['limit']) < 1) throw new Error('the limit is too small')
      if (next.values['host'] === 'large.db.example') throw new Error('that host is not known here')
    })
    return konor
  }
  return { ...platform, program, folder: (name: string) => folderOf(t, join(home, name), env) }
}

/** One Terraform working directory with its state. */
function folderOf(t: ExecutionContext, cwd: string, env: Variables) {
  mkdirSync(cwd)
  writeFileSync(join(cwd, 'required.tf'), REQUIRED)
  const start = (args: string, more: Variables = {}) =>
    new ChildProgram(t, 'terraform', args.split(' '), { cwd, env: { ...env, ...more } })
  /** Throws unless Terraform exits with `code`. Returns its output with line wrapping removed. */
  const ended = async (program: ChildProgram, code: number): Promise<string> => {
    const exit = await program.exited
    const output = `${program.stdout}${program.stderr}`
    if (exit.code !== code) throw new Error(`terraform ended with ${exit.code}, not ${code}:\n${output}`)
    return output.replaceAll(/\s+/g, ' ')
  }
  const run = (args: string, code = 0, more?: Variables) => ended(start(args, more), code)
  const read = (name: string): string => readFileSync(join(cwd, name), 'utf8')
  return {
    start,
    ended,
    run,
    read,
    write: (text: string, name = 'main.tf'): void => writeFileSync(join(cwd, name), text),
    apply: (code = 0, more?: Variables) => run('apply -auto-approve', code, more),
    /** Returns the plan. Throws if it has no changes. */
    changes: () => run('plan -detailed-exitcode', 2),
    isAtRest: async (): Promise<void> => void t.regex(await run('plan -detailed-exitcode'), /No changes/),
    stateOf: (kind: string): Instance | undefined =>
      (JSON.parse(read('terraform.tfstate')) as State).resources.find(
        ({ type }) => type === `konorkestra_${kind}`,
      )?.instances[0],
  }
}
