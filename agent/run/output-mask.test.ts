import test from 'ava'
import type { Entries } from './entries-as-environment.ts'
import { OutputMask } from './output-mask.ts'
import { renderLiquid } from './templates/liquid-engine.ts'

const SECRET = `Kp7$wq9Zr it's;"Harbour"`

async function reportAfter(text: string): Promise<string> {
  const mask = new OutputMask()
  mask.add({ nested: [SECRET] })
  const render = async (values: Entries): Promise<string> =>
    renderLiquid({ name: 't', text, isEntry: false }, { values })
  const values = { db: { pw: SECRET }, mode: 'on' }
  const rendered = await render(values)
  await mask.inspect(rendered, values, render)
  return mask.reportable(`exited 1: ${rendered}`)
}

test('output is reported while templates only quote a secret', async t => {
  t.is(await reportAfter('{{ values.mode | upcase }} {{ values.db.pw }}'), 'exited 1: ON •••')
  t.is(await reportAfter('{{ values.db.pw | shell }} {{ values.db | json }}'), `exited 1: '•••' {"pw":"•••"}`)
})

test('output is withheld after a template derives anything else from a secret', async t => {
  for (const text of [
    '{{ values.db.pw | upcase }}',
    '{{ values.db.pw | slice: 0, 2 }}',
    '{{ values.db.pw | split: "" | join: "-" }}',
    '{{ values.db | json | replace: "w", "-" }}',
    '{% if values.db.pw contains "Kp" %}yes{% endif %}',
  ])
    t.regex(await reportAfter(text), /^exited 1 \(its output .* node's log\)$/, text)
})

test('the parts of a secret that a parser quotes are masked', t => {
  const mask = new OutputMask()
  mask.add(SECRET)
  t.is(
    mask.reportable('exited 1: bad word Kp7 near xHARBOU in line 3'),
    'exited 1: bad word ••• near x••• in line 3',
  )
})
