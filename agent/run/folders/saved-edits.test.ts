import * as fs from 'node:fs'
import { basename, join } from 'node:path'
import test from 'ava'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { COPIES_BYTES_MAX, COPIES_MAX, COPIES_PER_FILE_MAX, saveEdits } from './saved-edits.ts'

async function save(folder: string, name: string, text: string): Promise<string> {
  const content = { kind: 'file', bytes: Buffer.from(text), access: { mode: 0o644 } } as const
  return (await saveEdits(folder, new Map([[name, content]]))).get(name) ?? ''
}

test('a file that is edited often keeps its newest copies, and displaces no other', async t => {
  const folder = tempDir(t)
  await save(folder, 'sites/shop', 'certbot')
  for (let at = 0; at <= COPIES_PER_FILE_MAX; at++) await save(folder, 'other/shop', `${at}`)
  await save(folder, 'other/shop', '5')
  const texts = fs.readdirSync(folder).map(name => fs.readFileSync(join(folder, name), 'utf8'))
  t.is(texts.sort().join(' '), '1 10 2 3 4 5 6 7 8 9 certbot')
})

test('the oldest copies go beyond the limit of their number or size, and so do partial ones', async t => {
  const folder = tempDir(t)
  const pathOf = (at: number): string => join(folder, `f${at}.00000000.${at}`)
  for (let at = 1; at <= COPIES_MAX; at++) fs.writeFileSync(pathOf(at), '')
  fs.writeFileSync(`${pathOf(0)}.new`, 'partial')
  await save(folder, 'a', 'x')
  t.deepEqual([fs.readdirSync(folder).length, fs.existsSync(pathOf(1))], [COPIES_MAX, false])
  fs.truncateSync(pathOf(3), COPIES_BYTES_MAX)
  const newest = basename(await save(folder, 'b', 'x'))
  t.deepEqual(
    [newest, 'f2.00000000.2', 'f3.00000000.3'].map(name => fs.existsSync(join(folder, name))),
    [true, true, false],
  )
})
