import test from 'ava'
import { startTestCentral } from '../../../../simulations/kit/central.test.kit.ts'

test('a single central reports that it has no successor for a handover', async t => {
  const { send } = await startTestCentral(t)
  const answer = await send('POST', '/api/v1/centrals/hand-over', {})
  t.is(answer.status, 409)
  t.regex(
    await answer.text(),
    /KONOR_ENGINE_NO_SUCCESSOR.*the only central|the only central.*KONOR_ENGINE_NO_SUCCESSOR/s,
  )
})
