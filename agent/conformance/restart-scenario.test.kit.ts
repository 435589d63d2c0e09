import type { ExecutionContext } from 'ava'
import { GROUP } from './client-program.test.kit.ts'
import type { Language } from './languages.test.kit.ts'
import { begin, end } from './scenarios.test.kit.ts'
import { generation } from './scripted-agent.test.kit.ts'

/** The client program starts without the key `at-start`, and names it in every change that it accepts. */
export async function namesRestartKeys(t: ExecutionContext, language: Language): Promise<void> {
  const context = await begin(t, language)
  let { session } = context
  let served = generation(1, 1, {})
  let activation = 1
  const keysAfter = async (values: Record<string, string>) => {
    served = generation(++activation, activation, values)
    session.push('change', GROUP, served.state)
    return (await session.expectAck())['restartRequired']
  }
  t.is(await keysAfter({ 'at-start': 'a', 'refuse-after': 'no' }), undefined)
  t.is(await keysAfter({}), undefined, 'a rejected value was never in use')
  t.deepEqual(await keysAfter({ 'at-start': 'a' }), ['at-start'])
  t.deepEqual(await keysAfter({ 'at-start': 'a', other: 'b' }), ['at-start'])

  session.destroy()
  session = await context.agent.accept()
  session.welcome(await session.expect('hello'), { ...served.state, owesAck: true })
  t.deepEqual((await session.expectAck())['restartRequired'], ['at-start'])
  t.is(await keysAfter({ other: 'b' }), undefined, 'the key has its value in use again')
  await end(t, { ...context, session })
}
