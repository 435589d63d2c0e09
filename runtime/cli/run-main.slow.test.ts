import { execFile } from 'node:child_process'
import process from 'node:process'
import { fileURLToPath } from 'node:url'
import test from 'ava'

const MAIN = fileURLToPath(new URL('main.js', import.meta.url))

function outcomeOf(args: readonly string[]): Promise<object> {
  return new Promise(resolve => {
    execFile(process.execPath, [MAIN, ...args], { env: {} }, (error, stdout, stderr) =>
      resolve({ code: error?.code ?? 0, stdout, stderr }),
    )
  })
}

for (const [code, ...args] of [
  [0, '--help'],
  [2, '--group', 'web', '--gruop'],
  [2, '--group', 'web', '--grace', 'soon', '--', 'true'],
] as const)
  test(`konor run ${args.join(' ')} is the same in its own bundle and in the full program`, async t => {
    const own = await outcomeOf(['run', '--output', 'table', ...args])
    t.like(own, { code })
    // A flag before the command selects the full program.
    t.deepEqual(own, await outcomeOf(['--output', 'table', 'run', ...args]))
  })
