import { request } from 'node:http'
import { sleep } from '../sleep.ts'

const REQUEST_EVERY_MS = 50

/** Sends a sample process one request after another, for as long as it runs. */
export async function sendTraffic(port: number, isRunning: () => boolean): Promise<void> {
  while (isRunning()) {
    await new Promise(resolve => {
      request({ host: '127.0.0.1', port, method: 'POST', path: '/pay' }, response => response.resume())
        .on('error', resolve)
        .on('close', resolve)
        .end()
    })
    await sleep(REQUEST_EVERY_MS)
  }
}
