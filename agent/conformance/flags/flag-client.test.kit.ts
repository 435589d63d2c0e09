import { createInterface } from 'node:readline'
import { FlagdCore } from '@openfeature/flagd-core'
import { type EvaluationContext, OpenFeature, type ResolutionDetails } from '@openfeature/server-sdk'
import { KonorProvider } from '../../openfeature/index.ts'
import { connect } from '../../sdk/index.ts'

// The protocol is described in `flag-clients.test.kit.ts`.
const [group = '', name = ''] = process.argv.slice(2)
const konor = await connect({ group, process: name, connectTimeoutMs: 60_000 })
const provider = new KonorProvider(konor)
await OpenFeature.setProviderAndWait(provider)
const client = OpenFeature.getClient()
const libraries = new Map<string, FlagdCore>()

function libraryOf(key: string): FlagdCore {
  let core = libraries.get(key)
  if (core === undefined) {
    libraries.set(key, (core = new FlagdCore()))
    const { $flag } = konor.snapshot.values[key] as { $flag: unknown }
    core.setConfigurations(JSON.stringify({ flags: { [key]: $flag } }))
  }
  return core
}

async function time(
  contexts: readonly EvaluationContext[],
  resolve: (context: EvaluationContext) => Promise<ResolutionDetails<boolean>>,
): Promise<string> {
  const start = process.cpuUsage()
  let [count, matches, spentUs] = [0, 0, 0]
  while (spentUs < 40_000) {
    for (const context of contexts) if ((await resolve(context)).value) matches++
    count += contexts.length
    const { user, system } = process.cpuUsage(start)
    spentUs = user + system
  }
  return `${spentUs / count} ${matches / count}`
}

console.log('ready')
for await (const line of createInterface({ input: process.stdin })) {
  const [command = '', key = ''] = line.split(' ', 2)
  const contexts = JSON.parse(line.slice(`${command} ${key}`.length)) as EvaluationContext[]
  if (command === 'time') {
    console.log(await time(contexts, context => provider.resolveBooleanEvaluation(key, false, context)))
  } else if (command === 'time-flagd') {
    const core = libraryOf(key)
    console.log(await time(contexts, async context => core.resolveBooleanEvaluation(key, false, context)))
  } else {
    const results = await Promise.all(contexts.map(context => client.getBooleanDetails(key, false, context)))
    console.log(results.map(({ variant, errorCode }) => variant ?? errorCode).join(' '))
  }
}
await konor.close()
