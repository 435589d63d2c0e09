import test from 'ava'
import { governed, manifests } from '../../core/governance/central.test.kit.ts'

const CHECK = 'Check healthy { all: [{ metric: errorRate, max: 0.01 }, { url: smoke }] }'
const POLICY = 'Policy waves { uses: canary, with: { then: { uses: gradual, with: { checks: [healthy] } } } }'

test('a Check must be declared with or before the policies that use it, and deleted after them', async t => {
  const { first } = await governed(t)
  const withoutCheck = await first('POST', 'apply', manifests(POLICY))
  t.regex(withoutCheck.body.detail, /policy waves refers to Check healthy, which is not declared/)
  t.true((await first('POST', 'apply', manifests(POLICY, CHECK))).status < 300)
  t.regex((await first('DELETE', 'checks/healthy')).body.detail, /check\/healthy is used by policy\/waves/)
  await first('DELETE', 'policies/waves')
  t.true((await first('DELETE', 'checks/healthy')).status < 300)
})

test('an invalid check is rejected with a single error', async t => {
  const { first } = await governed(t)
  const errorsFor = async (check: string) => {
    const policy = manifests(`Policy waves { uses: gradual, with: { checks: [${check}] } }`)
    const { errors } = (await first('POST', 'apply', policy)).body as { errors: { message: string }[] }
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
  t.regex(await errorsFor('{ metric: latencyMs, worseThanControl: 10% }'), /^waves have no control[^|]*$/)
})
