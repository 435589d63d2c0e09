// A minimal Node server for durable writes. It appends each request body to a file and responds after the sync, using
// group commit. It prints its port.
//
//     node bare-server.js FILE
import { fdatasync, openSync, writeSync } from 'node:fs'
import { createServer, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'

const file = openSync(process.argv[2] ?? '', 'a')
const waiting: { readonly body: Buffer; readonly response: ServerResponse }[] = []
let isSyncing = false

function flush(): void {
  if (isSyncing || waiting.length === 0) return
  isSyncing = true
  const batch = waiting.splice(0)
  writeSync(file, Buffer.concat(batch.map(({ body }) => body)))
  fdatasync(file, error => {
    for (const { response } of batch) response.writeHead(error === null ? 202 : 500).end()
    isSyncing = false
    flush()
  })
}

const server = createServer((request, response) => {
  const parts: Buffer[] = []
  request.on('data', (part: Buffer) => parts.push(part))
  request.once('end', () => {
    waiting.push({ body: Buffer.concat(parts), response })
    flush()
  })
})
server.listen(0, '127.0.0.1', () => process.stdout.write(`${(server.address() as AddressInfo).port}\n`))
