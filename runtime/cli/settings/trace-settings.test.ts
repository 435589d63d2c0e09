import test from 'ava'
import { traceSettings } from './trace-settings.ts'

const STANDARD = {
  OTEL_EXPORTER_OTLP_ENDPOINT: 'https://vendor.example/otlp/',
  OTEL_EXPORTER_OTLP_HEADERS: 'Authorization=Basic%20aHVudGVyMg==, x-org=7',
}
const WANTED = { ...STANDARD, OTEL_TRACES_EXPORTER: 'otlp' }

function read(variables: Readonly<Record<string, string>>, own?: string) {
  const settings = { text: (name: string) => (name === 'otlp-endpoint' ? own : undefined) }
  const resolved = traceSettings(settings, variables, { add: () => () => {} })
  return resolved && [resolved.endpoint.href, resolved.headers()]
}

test('OpenTelemetry variables apply only on request, and their headers go only to their own endpoint', t => {
  t.is(read(STANDARD), undefined)
  t.is(read({ ...WANTED, OTEL_SDK_DISABLED: 'true' }), undefined)
  t.deepEqual(read(WANTED), [
    'https://vendor.example/otlp/v1/traces',
    { authorization: 'Basic aHVudGVyMg==', 'x-org': '7' },
  ])
  t.is(read({ ...WANTED, OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: 'http://c/spans' })?.[0], 'http://c/spans')
  t.deepEqual(read(WANTED, 'http://own:4318'), ['http://own:4318/v1/traces', {}])
})

test('an invalid collector fails at startup without quoting a secret', t => {
  t.throws(() => read({ ...WANTED, OTEL_EXPORTER_OTLP_PROTOCOL: 'grpc' }), { message: /OTLP over HTTP/ })
  for (const bad of [
    () => read({ ...WANTED, OTEL_EXPORTER_OTLP_HEADERS: 'Bearer hunter2' }),
    () => read({ ...WANTED, OTEL_EXPORTER_OTLP_HEADERS: 'key=hunter2%00' }),
    () => read({}, 'ana:hunter2@collector'),
  ])
    t.notRegex(t.throws(bad, { code: 'KONOR_CLI_USAGE' }).message, /hunter2/)
})

test('a resource attribute name can be any text', t => {
  const OTEL_RESOURCE_ATTRIBUTES = 'k8s.pod.label.app.kubernetes.io/name=konor, a%3Db:c = x%2Cy=z%0A,größe=,'
  const settings = traceSettings(
    { text: () => undefined },
    { ...WANTED, OTEL_RESOURCE_ATTRIBUTES },
    { add: () => () => {} },
  )
  t.deepEqual(settings?.resource, {
    'service.name': 'konor',
    'k8s.pod.label.app.kubernetes.io/name': 'konor',
    'a=b:c': 'x,y=z\n',
    größe: '',
  })
})
