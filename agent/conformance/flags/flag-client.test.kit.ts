import { createInterface } from 'node:readline'
import { OpenFeature } from '@openfeature/server-sdk'
import { KonorProvider } from '../../openfeature/index.ts'
import { connect } from '../../sdk/index.ts'

// For each input line with a flag's key and targeting keys, prints a line with the variants.
const [group = '', name = ''] = process.argv.slice(2)
const konor = await connect({ group, process: name, connectTimeoutMs: 60_000 })
await OpenFeature.setProviderAndWait(new KonorProvider(konor))
const client = OpenFeature.getClient()
console.log('ready')
for await (const line of createInterface({ input: process.stdin })) {
  const [key = '', ...users] = line.split(' ')
  const results = await Promise.all(
    users.map(targetingKey => client.getBooleanDetails(key, false, { targetingKey })),
  )
  console.log(results.map(({ variant, errorCode }) => variant ?? errorCode).join(' '))
}
await konor.close()
