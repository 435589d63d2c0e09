import test from 'ava'
import type { CliIo } from '../cli-io.ts'
import type { Client } from './client.ts'
import { followEvents } from './event-stream.ts'

test('a lost connection is told once, and so is its return', async t => {
  const notes: string[] = []
  const io = { note: (text: string) => void notes.push(text), detail() {} } as unknown as CliIo
  const stopped = new AbortController()
  const frame = (id: number): Response => new Response(`id: 1-${id}.0\nevent: x\ndata: {}\n\n`)
  const answers = [() => frame(1), () => Promise.reject(new Error('gone')), () => frame(2)]
  const client = {
    stream: async () => (answers.shift() ?? (() => Promise.reject(new Error('over'))))(),
    learnOthers: () => Promise.resolve(),
  } as unknown as Client
  let seen = 0
  for await (const _ of followEvents(client, {
    group: undefined,
    since: undefined,
    signal: stopped.signal,
    io,
  }))
    if (++seen === 2) stopped.abort()
  t.deepEqual(notes, [
    'connection lost; connecting again …',
    'connected again: what happened meanwhile follows',
  ])
})
