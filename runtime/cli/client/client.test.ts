import test from 'ava'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { retryingClient } from './client.ts'

const unreachable = new KonorError('KONOR_CLI_UNREACHABLE', 'no central answers')

/** A fake central that returns these responses and then repeats the last one. */
function central(...answers: readonly (string | Error)[]) {
  const notes: string[] = []
  let calls = 0
  const get = async <View>(): Promise<View> => {
    const answer = answers[Math.min(calls++, answers.length - 1)]
    if (answer instanceof Error) throw answer
    return answer as View
  }
  const client = { get, list: async () => [] }
  return {
    notes,
    patient: (timeoutMs: number) =>
      retryingClient(client, { note: text => void notes.push(text) }, timeoutMs),
  }
}

test('waits for a restarting central and reports the outage once', async t => {
  const { notes, patient } = central('before', unreachable, unreachable, 'after')
  const client = patient(60_000)
  t.is(await client.get('/'), 'before')
  t.is(await client.get('/'), 'after')
  t.deepEqual(notes, ['no central answers; retrying until central responds …'])
})

test('fails if central never responded, rejects the request or stays unreachable', async t => {
  await t.throwsAsync(central(unreachable).patient(60_000).get('/'), { is: unreachable })
  const refusal = new KonorError('KONOR_CLI_UNEXPECTED_ANSWER', 'no JSON')
  const refusing = central('before', refusal).patient(60_000)
  await refusing.get('/')
  await t.throwsAsync(refusing.get('/'), { is: refusal })
  const gone = central('before', unreachable).patient(0)
  await gone.get('/')
  await t.throwsAsync(gone.get('/'), { is: unreachable })
})
