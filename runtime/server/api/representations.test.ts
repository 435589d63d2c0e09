import test from 'ava'
import { JSON_TYPE, negotiate, RAW_TYPE, YAML_TYPE } from './representations.ts'

const offered = [JSON_TYPE, YAML_TYPE, RAW_TYPE]

test("selects the caller's preferred type, and the first offered type on a tie", t => {
  t.is(negotiate(undefined, offered), JSON_TYPE)
  t.is(negotiate('*/*', offered), JSON_TYPE)
  t.is(negotiate('text/yaml', offered), YAML_TYPE)
  t.is(negotiate('application/json;q=0.2, text/*;q=0.9', offered), RAW_TYPE)
  t.is(negotiate('application/octet-stream', offered), RAW_TYPE)
  t.is(negotiate('application/json;q=0, */*;q=0.1', offered), YAML_TYPE)
})

test('rejects a request that accepts no offered type', t => {
  t.throws(() => negotiate('image/png', offered), { code: 'KONOR_API_NOT_ACCEPTABLE' })
  t.throws(() => negotiate('application/json;q=0', [JSON_TYPE]), { code: 'KONOR_API_NOT_ACCEPTABLE' })
})
