import test from 'ava'
import { ENVIRONMENTS, GROUPS, MINUTE, Pipeline } from '../../core/leader/pipeline.test.kit.ts'
import { jobTimeoutHelp } from './timeout-help.ts'

for (const isRejected of [false, true])
  test(`hints begin with ${isRejected ? 'the undo after a rejection' : 'the retry after a timeout'}`, async t => {
    const pipeline = await Pipeline.start(t)
    await pipeline.core.apply(ENVIRONMENTS.replace('/prod], policy: eventual', '/prod], policy: strong'))
    await pipeline.accept(...GROUPS)
    const job = await pipeline.soaking()
    await pipeline.wait(30.5 * MINUTE)
    if (isRejected) await pipeline.reject('prod')
    await pipeline.wait(20 * MINUTE)
    const firstCommand = (text = '') => /konor \w+ \w+ \w+/.exec(text)?.[0]
    const { message } = await t.throwsAsync(pipeline.set('/base', { color: 'blue' }))
    t.is(firstCommand(message), isRejected ? `konor job undo ${job}` : 'konor rollout retry prod')
    t.is(
      firstCommand(jobTimeoutHelp(pipeline.view(job))),
      isRejected ? undefined : 'konor rollout retry prod',
    )
  })
