import test from 'ava'
import { parseMailSettings } from './adapters/mail.ts'
import { parseReceivers } from './receivers.ts'

const parse = (text: string) => parseReceivers(text, 'r.yaml', () => '')
const mail = (more: string) => `m: { type: mail, from: a@x.invalid, to: b@x.invalid, ${more} }`

test('an invalid receivers file is rejected with its cause, without quoting any value', t => {
  for (const [text, cause] of [
    ['', /is empty/],
    ['---\n# SECRET\n', /is empty/],
    ['https://chat.invalid/SECRET', /expected a map of names/],
    ['SECRET: { type: slack }', /receiver 1: expected a name/],
    ['a: { type: SECRET }', /a: type: expected one of slack/],
    ['a: { type: slack, url: http://SECRET.invalid/SECRET }', /a: url: expected https/],
    ['a: { type: slack, SECRET }', /The fields of type slack are/],
    ['a: { type: slack, url: "SECRET }', /line 1 is not valid YAML/],
    ['a: { type: slack, url: *SECRET }', /must be quoted/],
    ['a: { type: slack, url: !SECRET }', /not valid YAML/],
    ['a: { type: pagerduty, routingKey: SECRET }', /32-character/],
    [mail('server: SECRET'), /HOST:PORT/],
    [mail('server: "x.invalid:25", password: SECRET'), /user is missing/],
    [mail('server: "x.invalid:25", tls: none, user: u, password: SECRET'), /password unencrypted/],
    ['m: { type: mail, server: "x.invalid:25", from: a@x.invalid, to: "b@x.invalid\\nBcc: SECRET" }', /to: /],
  ] as const)
    t.notRegex(t.throws(() => parse(text), { code: 'KONOR_CLI_USAGE', message: cause }).message, /secret/i)
})

test('an empty map configures no receivers', t => {
  t.deepEqual(parse('{}'), [])
})

test('mail uses TLS by default', t => {
  const settingsOf = (values: object) =>
    parseMailSettings({
      values: { from: 'a@x.invalid', to: 'b@x.invalid', ...values },
      refuse: why => t.fail(why),
      readFile: () => '',
    })
  t.like(settingsOf({ server: 'x.invalid:587' }), { tls: 'starttls' })
  t.like(settingsOf({ server: 'x.invalid:465' }), { tls: 'tls' })
})

test('a value that looks like a number stays a string', t => {
  t.notThrows(() => parse(mail('server: "x.invalid:587", user: u, password: 007')))
  t.notThrows(() => parse(`a: { type: pagerduty, routingKey: ${'7'.padStart(32, '0')} }`))
})

test('a receiver may use http for a Kubernetes Service, and for no public name', t => {
  const at = (host: string) => () => parse(`chat: { type: slack, url: 'http://${host}:8080/hook' }`)
  for (const host of ['relay.ops.svc', 'relay.ops.svc.cluster.local', 'relay-0.relay.ops.svc'])
    t.notThrows(at(host))
  for (const host of ['relay.ops', 'relay.ops.svc.example', 'relay.ops.mysvc'])
    t.throws(at(host), { message: /SERVICE\.NAMESPACE\.svc/ })
})
