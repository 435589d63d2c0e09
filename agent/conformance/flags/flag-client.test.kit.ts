import { createInterface } from 'node:readline'
import { type EvaluationContext, OpenFeature } from '@openfeature/server-sdk'
import { KonorProvider } from '../../openfeature/index.ts'
import { connect } from '../../sdk/index.ts'

// For each input line with a flag's key and a JSON list of contexts, prints a line with the variants.
const [group = '', name = ''] = process.argv.slice(2)
const konor = await connect({ group, process: name, connectTimeoutMs: 60_000 })
await OpenFeature.setProviderAndWait(new KonorProvider(konor))
const client = OpenFeature.getClient()
console.log('ready')
for await (const line of createInterface({ input: process.stdin })) {
  const [key = ''] = line.split(' ', 1)
  const contexts = JSON.parse(line.slice(key.length)) as EvaluationContext[]
  const results = await Promise.all(contexts.map(context => client.getBooleanDetails(key, false, context)))
  console.log(results.map(({ variant, errorCode }) => variant ?? errorCode).join(' '))
}
await konor.close()
