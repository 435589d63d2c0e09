import test from 'ava'
import { manifests, startTestCentral } from '../../../simulations/kit/central.test.kit.ts'

const CHECK = 'Check healthy { all: [{ metric: errorRate, max: 0.01 }, { url: smoke }] }'
const POLICY = 'Policy waves { uses: canary, with: { then: { uses: gradual, with: { checks: [healthy] } } } }'

test('a Check must be declared with or before the policies that use it, and deleted after them', async t => {
  const { root } = await startTestCentral(t)
  const withoutCheck = await root('POST', 'apply', manifests(POLICY))
  t.regex(withoutCheck.body.detail, /policy waves refers to Check healthy, which is not declared/)
  t.true((await root('POST', 'apply', manifests(POLICY, CHECK))).status < 300)
  t.regex((await root('DELETE', 'checks/healthy')).body.detail, /check\/healthy is used by policy\/waves/)
  await root('DELETE', 'policies/waves')
  t.true((await root('DELETE', 'checks/healthy')).status < 300)
})

test('an invalid check is rejected with a single error', async t => {
  const { root } = await startTestCentral(t)
  const errorsFor = async (check: string) => {
    const policy = manifests(`Policy waves { uses: gradual, with: { checks: [${check}] } }`)
    const { errors } = (await root('POST', 'apply', policy)).body as { errors: { message: string }[] }
    return errors.map(({ message }) => message).join('|')
  }
  t.regex(
    await errorsFor('{ program: /bin/true }'),
    /^expected a name defined by `konor up --check-program[^|]*$/,
  )
  t.regex(
    await errorsFor('{ url: "http://localhost/health" }'),
    /^expected a name defined by `konor up --check-url[^|]*$/,
  )
  t.regex(await errorsFor('{ prometheus: up, worseThanControl: 10% }'), /^a Prometheus query has no[^|]*$/)
})
