// applying-process GROUP SOCKET
//
// A process on the Node.js SDK that validates and applies every change. Prints `up` when it is connected.
import process from 'node:process'
import { connect } from '../../../agent/sdk/index.ts'

const [, , group = '', socket = ''] = process.argv
const konor = await connect({ group, process: 'bench', socket })
konor.onPrepare(() => undefined)
konor.onChange(() => undefined)
process.stdout.write('up\n')
process.stdin.resume()
