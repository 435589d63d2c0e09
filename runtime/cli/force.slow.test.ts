import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { joinNode, konorWithServer, manifests } from '../../simulations/kit/central.test.kit.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'

const SET = 'ConfigSet /shop { entries: { checkout: true, a: 1 } }'
const SELECTING = 'Group shop@/shop { sets: [/shop], policy: eventual, nodes: { role: web } }'
const WITHOUT_NODES = 'Group shop@/shop { sets: [/shop], policy: eventual }'
const namespace = (approvals: number) =>
  `Namespace /shop { approvals: ${approvals}, roles: { admin: [leads] } }`

async function startShop(t: ExecutionContext) {
  const central = await konorWithServer(t)
  const konor = (line: string, key = central.rootKey) =>
    central.konor(line.split(' '), { env: { KONOR_API_KEY: key } })
  const apply = (flags: string, ...lines: readonly string[]) => {
    writeFileSync(join(central.home, 'shop.yaml'), manifests(...lines))
    return konor(`apply -f shop.yaml ${flags}`)
  }
  t.like(await apply('--wait', namespace(0), SET, SELECTING), { code: 0 })
  const members = async (): Promise<{ processes: unknown[] }[]> =>
    (await central.root('GET', 'groups/shop/nodes')).body.items
  const startProcess = async () => {
    const { token } = (await central.root('POST', 'tokens', { labels: { role: 'web' } })).body
    return joinNode(t, central.root, 'shop', { name: 'web-1', tokens: [token] })
  }
  return { ...central, konor, apply, members, startProcess }
}

test('a selector that removes a running process needs --force, and the pipeline then passes', async t => {
  const { apply, konor, members, startProcess } = await startShop(t)
  await startProcess()
  const refused = await apply('--request', WITHOUT_NODES)
  t.is(refused.code, 4)
  t.regex(refused.err, /selector of group shop removes web-1[^]*Correct `spec.nodes`/)
  t.is((await members()).length, 1)
  t.like(await konor(/`konor (apply .*--force)`/.exec(refused.err)?.[1] ?? ''), { code: 0 })
  t.deepEqual(await members(), [])
  t.like(await apply('--request', WITHOUT_NODES), { code: 0 })
})

test('a selector may remove a node whose process has stopped', async t => {
  const { apply, members, startProcess } = await startShop(t)
  await (await startProcess()).close()
  await pollUntil('the apply passes', async () => (await apply('--wait', WITHOUT_NODES)).code === 0)
  t.deepEqual(await members(), [])
})

test('a change request stores --force, and shows it to reviewers', async t => {
  const { apply, konor, members, startProcess } = await startShop(t)
  await startProcess()
  const lead = (await konor('key create bo --team leads')).out.trim()
  const author = (await konor('key create ana --team leads')).out.trim()
  await apply('--wait', namespace(1))
  t.is((await apply('--dry-run', WITHOUT_NODES)).code, 4)
  t.is((await konor('apply -f shop.yaml --request', author)).code, 4)
  const id = (await konor('apply -f shop.yaml --request --force -o name', author)).out
    .trim()
    .replace('request/', '')
  const shown = await konor(`request show ${id}`, lead)
  t.regex(shown.out, /allows a selector to remove nodes/, shown.err)
  t.like(await konor(`request approve ${id}`, lead), { code: 0 })
  t.like(await konor(`request publish ${id} --wait`, lead), { code: 0 })
  t.deepEqual(await members(), [])
})

test('a misspelled kill switch changes nothing, and names the right command', async t => {
  const { konor, apply, control } = await startShop(t)
  const urgent = (words: string) => konor(`config set ${words} --urgent --message INC-1 --wait`)
  for (const [words, advice] of [
    ['/shpo checkout=false', /konor config set \/shop KEY=VALUE --urgent/],
    ['/billing checkout=false', /none uses \/billing/],
    ['/shop chekout=false', /konor config set \/shop checkout=VALUE --urgent/],
    ['/shop CHECKOUT=false --dry-run', /did you mean checkout/],
    ['/shop chekout=false --break-glass', /did you mean checkout/],
  ] as const) {
    const { code, err } = await urgent(words)
    t.is(code, 4, words)
    t.regex(err, advice)
  }
  t.is((await apply('--urgent --message INC-1', SET.replace('a: 1', 'a: 1, chekout: false'))).code, 4)
  t.regex((await konor('config rm /shop chekout --urgent --message INC-1')).err, /config rm \/shop checkout/)
  t.is((await control.path('/shop')).version, 1)
  for (const words of [
    '/shop b=2',
    '/shop maintenance=true',
    '/shop checkout2=false --force',
    '/shop checkout3=false --force --break-glass',
    '/billing checkout=false --force',
  ])
    t.like(await urgent(words), { code: 0 }, words)
})

test('a kill switch that a later layer hides in every group names that layer', async t => {
  const { konor, apply } = await startShop(t)
  const layers = [
    'ConfigSet /shop/prod { entries: { checkout: true } }',
    SELECTING.replace('[/shop]', '[/shop, /shop/prod]'),
  ]
  await apply('--wait', ...layers)
  const urgent = (words: string) => konor(`config set ${words} --urgent --message INC-1 --wait`)
  const { code, err } = await urgent('/shop checkout=false')
  t.is(code, 4)
  t.regex(err, /konor config set \/shop\/prod checkout=VALUE/)
  for (const path of ['/shop/prod', '/shop']) t.like(await urgent(`${path} checkout=false`), { code: 0 })
})
