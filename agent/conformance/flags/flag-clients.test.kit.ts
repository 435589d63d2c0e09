import { cpSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { build } from '../client-program.test.kit.ts'
import type { Language } from '../languages.test.kit.ts'

/**
 * Installs each provider's libraries and builds its client in the folder. A client reads lines of the form
 * `COMMAND KEY CONTEXTS`, where the contexts are a JSON list, and prints one line for each:
 *
 * - `evaluate`: the variant or the error for each context.
 * - `time`: the µs per evaluation and the share of `true`, from repeating the contexts for 40 ms of CPU time.
 * - `time-flagd`, and in Go `evaluate-flagd`: the same with flagd's library in place of the provider.
 */
export async function buildFlagClients(
  folder: string,
  adapt = (language: Language): Language => language,
): Promise<readonly Language[]> {
  const [python, java, go] = [join(folder, 'python'), join(folder, 'java'), join(folder, 'go')]
  cpSync('agent/java', java, { recursive: true, filter: path => basename(path) !== 'target' })
  const maven = ['-B', '-q', '-f', java, '-pl', 'openfeature', '-am', '-Dmdep.outputFile=target/classpath']
  const builds = {
    python: [
      'python3',
      '-m',
      'pip',
      'install',
      '--quiet',
      '--no-compile',
      '--target',
      python,
      'openfeature-flagd-core>=2,<3',
    ],
    java: [
      'env',
      'MAVEN_OPTS=-XX:TieredStopAtLevel=1',
      'mvn',
      ...maven,
      'compile',
      'dependency:build-classpath',
    ],
    // The provider's own tests use the race detector. The same flag lets both share one compilation.
    go: ['go', '-C', 'agent/go/openfeature', 'build', '-race', '-o', go, './testdata/flagclient'],
  }
  await Promise.all(
    Object.entries(builds).map(async ([name, command]) =>
      build(adapt({ name, needs: [], command: [], build: command })),
    ),
  )
  const libraries = readFileSync(join(java, 'openfeature/target/classpath'), 'utf8')
  const classpath = `${java}/core/target/classes:${java}/openfeature/target/classes:${libraries}`
  const commands = {
    node: [process.execPath, 'build/agent/conformance/flags/flag-client.test.kit.js'],
    python: [
      'env',
      `PYTHONPATH=agent/python/src:${python}`,
      'python3',
      '-B',
      '-Xutf8',
      'agent/python/flag_client.py',
    ],
    java: [
      'java',
      '-XX:TieredStopAtLevel=1',
      '-cp',
      classpath,
      'agent/java/openfeature/src/test/java/io/konorkestra/conformance/FlagClient.java',
    ],
    go: [go],
  }
  return Object.entries(commands).map(([name, command]) => adapt({ name, needs: [], command }))
}
