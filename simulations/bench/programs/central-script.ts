import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { ChildProgram } from '../../kit/child-program.test.kit.ts'
import { freePort } from '../../kit/free-port.test.kit.ts'
import { tempDir } from '../../kit/temp-dir.test.kit.ts'
import type { BenchContext } from '../bench.ts'
import { createHttpClient, type HttpClient } from './http-client.ts'

/** A script of this folder that composes a central as `konor up` does, with something to look into it. */
export async function startCentralScript(
  context: BenchContext,
  script: 'weighed-central.js' | 'timed-central.js',
): Promise<{ readonly program: ChildProgram; readonly http: HttpClient }> {
  const directory = tempDir(context)
  const address = `127.0.0.1:${await freePort()}`
  const links = `127.0.0.1:${await freePort()}`
  const file = fileURLToPath(new URL(script, import.meta.url))
  const program = new ChildProgram(context, process.execPath, [
    '--expose-gc',
    file,
    directory,
    address,
    links,
  ])
  const url = `http://${address}`
  const apiKey = await program.waitUntil('central answers', async () => {
    const health = await fetch(`${url}/health/ready`)
    return health.ok && (await readFile(join(directory, 'admin.key'), 'utf8')).trim()
  })
  const http = createHttpClient(url, apiKey, 4)
  context.teardown(() => http.close())
  return { program, http }
}

/** Sends a program of ours one word and waits for the line that answers it: `word JSON`. */
export async function saidAfter<T>(program: ChildProgram, word: string): Promise<T> {
  const prefix = `${word} `
  const before = program.stdout.length
  program.write(`${word}\n`)
  const line = await program.waitUntil(`it prints ${word}`, () => {
    const said = program.stdout.slice(before)
    const end = said.indexOf('\n')
    return said.startsWith(prefix) && end > 0 && said.slice(prefix.length, end)
  })
  return JSON.parse(line) as T
}
