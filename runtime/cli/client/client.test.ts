import test from 'ava'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { patientClient } from './client.ts'

const away = new KonorError('KONOR_CLI_UNREACHABLE', 'no central answers')

/** A central that gives these answers, the last one for ever. */
function central(...answers: readonly (string | Error)[]) {
  const notes: string[] = []
  let asked = 0
  const get = async <View>(): Promise<View> => {
    const answer = answers[Math.min(asked++, answers.length - 1)]
    if (answer instanceof Error) throw answer
    return answer as View
  }
  const client = { get, list: async () => [] }
  return {
    notes,
    patient: (timeoutMs: number) => patientClient(client, { note: text => void notes.push(text) }, timeoutMs),
  }
}

test('a central that restarts is waited for, and that is said once', async t => {
  const { notes, patient } = central('before', away, away, 'after')
  const client = patient(60_000)
  t.is(await client.get('/'), 'before')
  t.is(await client.get('/'), 'after')
  t.deepEqual(notes, ['no central answers; retrying until central responds …'])
})

test('one that never answered, one that refuses and one that stays away are errors', async t => {
  await t.throwsAsync(central(away).patient(60_000).get('/'), { is: away })
  const refusal = new KonorError('KONOR_CLI_UNEXPECTED_ANSWER', 'no JSON')
  const refusing = central('before', refusal).patient(60_000)
  await refusing.get('/')
  await t.throwsAsync(refusing.get('/'), { is: refusal })
  const gone = central('before', away).patient(0)
  await gone.get('/')
  await t.throwsAsync(gone.get('/'), { is: away })
})
