import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { manifests } from '../../simulations/kit/central.test.kit.ts'
import { startCluster } from '../../simulations/kit/cluster.test.kit.ts'
import { allBytesIn } from '../journal/all-bytes.test.kit.ts'

const SECRET = 'q8Zr2LxVb7N'

test('edits seal new secrets by default, and diffs mask plain ones in a pipe', async t => {
  const { home, up, konor } = await startCluster(t)
  const central = await up('central')
  const ok = async (line: string): Promise<string> => {
    const { code, out, err } = await konor(line.split(' '))
    t.true(code === 0 || (code === 1 && line.startsWith('diff')), `${line}: ${err}`)
    return out + err
  }
  writeFileSync(join(home, '.env'), `MAILGUN_KEY=${SECRET}\nLIMIT=1\n`)
  writeFileSync(join(home, 'copy.env'), `TARGET=app/${SECRET}@db2\n`)
  for (const line of [
    `config set /shop db-pw=${SECRET} --dry-run -o json`,
    `config set /shop db-pw=${SECRET} --wait`,
    'config import /shop .env --wait',
    `request create /shop token=${SECRET} -o json`,
    `config set /shop conn=app/${SECRET}@db --dry-run -o json`,
    `config set /shop conn=app/${SECRET}@db --wait`,
    'config import /shop copy.env --wait',
    `request create /shop replica=app/${SECRET}@db3 -o json`,
  ])
    t.false((await ok(line)).includes(SECRET), line)
  t.regex(await ok('config get /shop'), /^(?=[^]*db-pw +sealed)(?=[^]*MAILGUN_KEY +sealed)[^]*LIMIT +1/)

  await ok('config set /open db-pw=tiger --no-seal --wait')
  await ok('config set /open db-pw=lily --wait')
  writeFileSync(join(home, 'map.yaml'), 'kind: ConfigMap\nmetadata: { name: a }\ndata: { TOKEN: otter }\n')
  await ok('config import /open map.yaml --as configmap --wait')
  writeFileSync(join(home, '.env'), 'PASSWORD=crane\n')
  await ok('config import /open .env --no-seal --wait')
  t.notRegex(await ok('config get /open'), /sealed/)
  t.regex(await ok('request create /open secret=heron --no-seal -o json'), /heron/)

  writeFileSync(join(home, 'open.yaml'), manifests('ConfigSet /open { entries: { db-pw: walrus } }'))
  for (const line of ['diff -f open.yaml', 'config history /open', 'get jobs --path /open']) {
    t.notRegex(await ok(line), /lily/, line)
    t.regex(await ok(`${line} --reveal`), /lily/, line)
  }
  t.regex(await ok('diff -f open.yaml -o json'), /walrus/)
  await central.stop()
  t.false((await allBytesIn(join(home, 'central'))).includes(SECRET))
})
