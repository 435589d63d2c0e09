// A stand-in for your service. The SDK counts the requests of its HTTP server.
import { existsSync } from 'node:fs'
import { createServer } from 'node:http'
import { connect } from 'konorkestra-sdk'

const konor = await connect({ group: process.env.GROUP, process: 'shop' })

/** Simulates a query. */
const databaseWorks = values => values.database.endsWith('.internal') && values['db-password'].length > 0
/** Simulates the payment provider. To practice an outage, create the file `outage`. */
const paymentsAreUp = () => !existsSync('outage')
const paymentWorks = values => values.payments.endsWith('.internal') && paymentsAreUp()

setInterval(() => konor.reportHealth(paymentsAreUp(), 'payments are down'), 1_000)

const server = createServer((_request, response) => {
  const { values } = konor.snapshot
  if (!databaseWorks(values) || (values.checkout && !paymentWorks(values))) response.statusCode = 500
  response.end(`limit=${values.limit} checkout=${values.checkout}\n`)
})
server.listen(process.env.PORT ?? 8080, process.env.HOST ?? '127.0.0.1')

// Without this handler, each deploy would count as a crash.
const exit = () => konor.close().then(() => process.exit(0))
for (const signal of ['SIGINT', 'SIGTERM'])
  process.on(signal, () => {
    server.close(exit)
    setTimeout(exit, 5_000)
  })
