import test from 'ava'
import { startTestApi } from '../start-test-api.test.kit.ts'

test('a single central reports that it has no successor for a handover', async t => {
  const { send } = await startTestApi(t)
  const answer = await send('POST', '/api/v1/centrals/hand-over', {})
  t.is(answer.status, 409)
  t.regex(
    await answer.text(),
    /KONOR_ENGINE_NO_SUCCESSOR.*the only central|the only central.*KONOR_ENGINE_NO_SUCCESSOR/s,
  )
})
