import { writeFileSync } from 'node:fs'
import { Session } from 'node:inspector/promises'
import { createInterface } from 'node:readline'

// covered process GROUP SOCKET | covered ARGUMENTS OF KONOR: runs from the modules, not the bundle. A line with the
// name of a file on its standard input has it write there which functions have run since the line before.

const BUILD = new URL('../../../', import.meta.url).href

const session = new Session()
session.connect()
await session.post('Profiler.enable')
await session.post('Profiler.startPreciseCoverage', { callCount: true })

createInterface({ input: process.stdin }).on('line', file => void writeCovered(file))

async function writeCovered(file: string): Promise<void> {
  const { result } = await session.post('Profiler.takePreciseCoverage')
  const ours = result.filter(({ url }) => url.startsWith(BUILD) && url !== import.meta.url)
  const functions = ours.flatMap(({ url, functions: all }) =>
    all.flatMap(({ ranges: [whole] }) =>
      whole === undefined || whole.count === 0 ? [] : [`${url.slice(BUILD.length)} ${whole.startOffset}`],
    ),
  )
  writeFileSync(file, JSON.stringify(functions))
}

const [, , first, group = '', socket = ''] = process.argv
if (first === 'process') {
  const { connect } = await import('../../../agent/sdk/connect.ts')
  const client = await connect({ group, process: 'covered', socket })
  client.onChange(() => client.get('key', ''))
  process.stdout.write('connected\n')
} else {
  const { createKonor } = await import('../../commands/konor.ts')
  const { runProgram } = await import('../../../runtime/cli/run-program.ts')
  await runProgram(createKonor())
}
