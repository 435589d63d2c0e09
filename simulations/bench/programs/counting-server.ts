// A trivial HTTP server with an SDK client. It answers each message of its parent with its CPU time in microseconds.

import { createServer } from 'node:http'
import { connect } from '../../../agent/sdk/index.ts'

await connect({ group: 'g', socket: process.argv[2] ?? '' })
const server = createServer((_, response) => response.end('ok'))
server.listen(0, '127.0.0.1', () => process.send?.(server.address()))
process.on('message', () => {
  const { user, system } = process.cpuUsage()
  process.send?.(user + system)
})
process.on('disconnect', () => process.exit())
