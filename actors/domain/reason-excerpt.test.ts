import test from 'ava'
import { reasonExcerpt } from './reason-excerpt.ts'

test('a shortened reason keeps its start and the line with the error', t => {
  const notices = '[NOTICE] (1) : path to executable is /usr/sbin/haproxy, error log is off\n'.repeat(6)
  const error = '[ALERT] (1) : parsing [haproxy.cfg:1] : maxconn needs an integer'
  for (const output of [
    `${notices}${error}`,
    `${error}\n${notices}`,
    `${notices}${error}\n${notices}[ALERT] (1) : Fatal errors found`,
    `${notices}maxconn needs an integer`,
    `error in ${'/folder'.repeat(100)}: maxconn needs an integer`,
  ]) {
    const excerpt = reasonExcerpt(`files: the check exited 1: ${output}`, 400)
    t.regex(excerpt, /^files: the check exited 1: .*maxconn needs an integer/s)
    t.true(excerpt.length <= 400 && excerpt.includes('…'))
  }
  t.is(reasonExcerpt(error, 400), error)
})
