import { writeFileSync } from 'node:fs'
import { Session } from 'node:inspector/promises'
import { createInterface } from 'node:readline'

// covered process GROUP SOCKET | covered KONOR_ARGUMENTS
//
// Runs from the modules instead of the bundle, with coverage enabled. For each file name on standard input, it writes
// to that file the functions that ran since the previous line.

const BUILD = new URL('../../../', import.meta.url).href

const session = new Session()
session.connect()
await session.post('Profiler.enable')
await session.post('Profiler.startPreciseCoverage', { callCount: true })

createInterface({ input: process.stdin }).on('line', file => void writeCoverage(file))

async function writeCoverage(file: string): Promise<void> {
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
