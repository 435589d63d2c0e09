import test from 'ava'
import type { Entries } from './entries-as-environment.ts'
import { OutputMask } from './output-mask.ts'
import { renderLiquid } from './templates/liquid-engine.ts'

const SECRET = `Kp7$wq9Zr it's;"Harbour"`
const LOGIN = '{"password":"x\\u0079z"}'

async function reportAfter(text: string): Promise<string> {
  const mask = new OutputMask()
  mask.add([[SECRET], LOGIN, 'yes', '7254', 48151623, { 'tok-91': 'ada' }])
  const render = async (values: Entries): Promise<string> =>
    renderLiquid({ name: 't', text, isEntry: false }, { values })
  const values = {
    db: { pw: SECRET },
    mode: 'on',
    login: LOGIN,
    isOn: 'yes',
    digits: '7254',
    pin: 48151623,
    workers: 4,
    plain: { 'tok-91': 1, other: 2 },
    users: { 'tok-91': 'ada' },
  }
  const rendered = await render(values)
  await mask.inspect(rendered, values, render)
  return mask.reportable(`exited 1: ${rendered}`)
}

test('output is reported while templates only quote a secret', async t => {
  t.is(await reportAfter('{{ values.mode | upcase }} {{ values.db.pw }}'), 'exited 1: ON •••')
  t.is(await reportAfter('{{ values.db.pw | shell }} {{ values.db | json }}'), `exited 1: '•••' {"pw":"•••"}`)
  t.is(await reportAfter('{{ values.db.pw | url }} {{ values.db.pw | haproxy }}'), 'exited 1: ••• "•••"')
  t.is(await reportAfter('{{ values.pin | json }}0 {{ values.workers | times: 2 }}'), 'exited 1: •••0 8')
})

test('output is withheld after a template derives anything else from a secret', async t => {
  for (const text of [
    '{{ values.db.pw | upcase }}',
    '{{ values.db.pw | slice: 0, 2 }}',
    '{{ values.db.pw | split: "" | join: "-" }}',
    '{{ values.db | json | replace: "w", "-" }}',
    '{% if values.db.pw contains "Kp" %}yes{% endif %}',
    '{% assign login = values.login | parse_json %}{{ login.password }}',
    '{{ values.isOn | parse_boolean }}',
    '{{ values.digits | plus: 1 }}',
    '{{ values.pin | times: 2 }}',
    '{{ values.pin | plus: 1 }}',
    '{% for user in values.users %}{% if user[0] contains "tok" %}{{ user[0] | slice: 4, 2 }}{% endif %}{% endfor %}',
  ])
    t.regex(await reportAfter(text), /^exited 1 \(its output .* node's log\)$/, text)
})

test('output is withheld if a sealed value is too short to recognize', t => {
  for (const value of [true, 731, [7], { key: new Uint8Array(8) }, new Uint8Array(8)]) {
    const mask = new OutputMask()
    mask.add(value)
    t.regex(mask.reportable('exited 1: bad value 731'), /node's log\)$/)
  }
})

test('the ordinary settings of a sealed map withhold nothing, and its short numbers are masked', t => {
  const mask = new OutputMask()
  mask.add({ password: SECRET, locked: true, card: { cvc: [731] } })
  t.is(
    mask.reportable(`exited 1: port 7310 is in use, cvc=731, ${SECRET}`),
    'exited 1: port 7310 is in use, •••=•••, •••',
  )
})

test('the keys of a sealed map are masked', async t => {
  t.is(await reportAfter('tok-91 is {{ values.users["tok-91"] }}'), 'exited 1: ••• is •••')
  t.is(await reportAfter('{{ values.plain | size }}'), 'exited 1: 2')
})

test('the parts of a secret that a parser quotes are masked', t => {
  const mask = new OutputMask()
  mask.add(SECRET)
  t.is(
    mask.reportable('exited 1: bad word Kp7 near xHARBOU in line 3'),
    'exited 1: bad word ••• near x••• in line 3',
  )
})

test('a short secret inside a part of another one does not uncover that part', t => {
  const mask = new OutputMask()
  mask.add(['app:go-pass-77@tcp(db)/app', { pass: 'listpw-two' }])
  t.is(mask.reportable('exited 1: tried go-pass-77'), 'exited 1: tried •••')
})

test('a sealed file masks its values, and not the words of a message', t => {
  const mask = new OutputMask()
  mask.add(
    '# Each option in this section is checked. It was Zq81x.\n[auth]\ntype = htpasswd\nphrase = tiger lily\n' +
      '# old = walrus\nrequirepass otter\nmQx7Lp0aZr==\n',
  )
  const message = "exited 1: Invalid option 'type' in section 'auth', near requirepass"
  t.is(mask.reportable(message), message)
  t.is(mask.reportable('exited 1: lily, walrus, otter, Zq81x, x7Lp0a'), 'exited 1: •••, •••, •••, •••, •••')
})

test('every word of a sealed text without settings is masked', t => {
  const mask = new OutputMask()
  mask.add('tiger lily\nwalrus otter\nheron: crane\n')
  t.is(mask.reportable('exited 1: tiger, walrus, heron'), 'exited 1: •••, •••, •••')
})

test('output is withheld after a secret has left the mask', t => {
  const mask = new OutputMask()
  mask.add(SECRET)
  mask.add(Array.from({ length: 2_048 }, (_, at) => `host-${at}`))
  t.regex(mask.reportable(`exited 1: ${SECRET}`), /node's log\)$/)
})
