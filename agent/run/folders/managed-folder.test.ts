import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import type { FormerKey } from '../../../runtime/network/links/former-keys.ts'
import { temporaryStateHome } from '../../../simulations/kit/state-home.test.kit.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { FolderStore } from './folder-store.ts'
import { ManagedFolder } from './managed-folder.ts'

process.env['XDG_STATE_HOME'] = temporaryStateHome()

/** Revision 1 replaces a public file, and revision 2 removes it. */
async function afterRemoval(t: ExecutionContext) {
  const root = fs.mkdtempSync(join(tmpdir(), 'konor-folder-'))
  t.teardown(() => fs.rmSync(root, { recursive: true }))
  const path = join(root, 'site')
  fs.writeFileSync(path, 'packaged')
  fs.chmodSync(path, 0o644)
  const folder = new ManagedFolder({ group: 'g', prefix: 'p', path: root }, () => {})
  const add = (revision: number, isSecret = false): Promise<boolean> =>
    folder.write({ revision, files: [{ path, text: 'x', member: { folder: root, name: 'site', isSecret } }] })
  const drop = (revision: number, why: Partial<FormerKey> = {}): Promise<boolean> =>
    folder.write({
      revision,
      files: [],
      formerKeys: async () => [{ key: 'p/site', wasSealed: false, revision, ...why }],
    })
  await add(1)
  await drop(2)
  return { path, add, drop }
}

test('a removed file that returns with a secret is private', async t => {
  const { path, add } = await afterRemoval(t)
  await add(3, true)
  t.is(fs.statSync(path).mode & 0o777, 0o600)
})

test('an undo restores no original whose removal central has forgotten', async t => {
  const { path, add, drop } = await afterRemoval(t)
  await add(200)
  await drop(201, { undoneTo: 199 })
  t.false(fs.existsSync(path))
})

/** A folder that starts with the file `available/a`. An entry whose text starts with `secret` is sealed. */
function managing(t: ExecutionContext) {
  const root = tempDir(t)
  const spec = { group: 'g', prefix: 'p', path: root }
  const state = dirname(new FolderStore(spec).originals)
  const at = (name: string): string => join(root, name)
  for (const name of ['available', 'enabled']) fs.mkdirSync(at(name))
  fs.writeFileSync(at('available/a'), 'one')
  const warnings: string[] = []
  let [revision, restore] = [0, (): Promise<void> => Promise.resolve()]
  const write = (texts: Readonly<Record<string, string>>): Promise<boolean> => {
    const files = Object.entries(texts).map(([name, text]) => ({
      path: at(name),
      text,
      member: { folder: root, name, isSecret: text.startsWith('secret') },
    }))
    const folder = new ManagedFolder(spec, warning => warnings.push(warning))
    return folder.write({ revision: ++revision, files }, one => (restore = one))
  }
  /** Returns a link as `>TARGET`. */
  const read = (path: string): string =>
    fs.lstatSync(path).isFile() ? fs.readFileSync(path, 'utf8') : `>${fs.readlinkSync(path)}`
  const copies = (): string[] => warnings.flatMap(warning => /^saved .* as (.*)/.exec(warning)?.[1] ?? [])
  /** Removes the fields that version 0.6.0 did not write. */
  const downgrade = (): void => {
    const path = join(state, 'index.json')
    const index = JSON.parse(fs.readFileSync(path, 'utf8'), (key, value: unknown) =>
      ['hash', 'link'].includes(key) ? undefined : value,
    ) as unknown
    fs.writeFileSync(path, JSON.stringify(index))
  }
  const saved = (): string[] => copies().map(read)
  return {
    at,
    state,
    write,
    restore: () => restore(),
    show: (name: string) => read(at(name)),
    copies,
    saved,
    downgrade,
  }
}

const pair = (target: string, link = target) => ({ 'available/a': target, 'enabled/a': link })

test('a link to an equal entry stays, and returns after a difference or a removal', async t => {
  const { at, write, show, saved } = managing(t)
  await write(pair('one'))
  fs.rmSync(at('enabled/a'))
  fs.symlinkSync('../available/a', at('enabled/a'))
  t.false(await write(pair('one')))
  t.true(await write(pair('two')))
  t.deepEqual(['available/a', 'enabled/a'].map(show), ['two', '>../available/a'])
  for (const other of [pair('two', 'own'), { 'enabled/a': 'own' }]) {
    await write(other)
    t.is(show('enabled/a'), 'own')
    await write(pair('two'))
    t.is(show('enabled/a'), '>../available/a')
  }
  await write({ 'available/a': 'two' })
  t.deepEqual(fs.readdirSync(at('enabled')), [])
  await write(pair('two'))
  t.is(show('enabled/a'), '>../available/a')
  t.deepEqual(saved(), [])
})

test('a link stays only if it ends at the file of an entry', async t => {
  const { at, write, show } = managing(t)
  fs.writeFileSync(at('own'), 'one')
  const kept = { absolute: at('available/a'), chained: './absolute' }
  const replaced = { foreign: 'own', ping: 'pong', pong: 'ping', detour: 'missing/../available/a' }
  const links = Object.entries({ ...kept, ...replaced })
  for (const [name, target] of links) fs.symlinkSync(target, at(name))
  await write({ 'available/a': 'one', ...Object.fromEntries(links.map(([name]) => [name, 'one'])) })
  t.deepEqual(Object.keys(kept).map(show), [`>${kept.absolute}`, '>./absolute'])
  t.deepEqual(Object.keys(replaced).map(show), ['one', 'one', 'one', 'one'])
})

test('a local edit is saved privately before it is replaced, removed or reverted', async t => {
  const { at, write, restore, copies, saved } = managing(t)
  await write({ a: 'secret 1', b: '1', c: '1', d: '1' })
  await write({ a: 'secret 2', b: '2', c: '1', d: '1' })
  t.deepEqual(saved(), [])
  for (const name of ['a', 'b', 'd']) fs.appendFileSync(at(name), ' edited')
  fs.rmSync(at('c'))
  fs.symlinkSync('elsewhere', at('c'))
  await write({ a: 'secret 2', c: '1', d: '1 edited' })
  t.deepEqual(saved().sort(), ['2 edited', '>elsewhere', 'secret 2 edited'])
  const modes = copies().flatMap(path => (fs.lstatSync(path).isFile() ? [path, dirname(path)] : []))
  t.deepEqual(
    modes.map(path => fs.statSync(path).mode & 0o077),
    [0, 0, 0, 0],
  )
  fs.writeFileSync(at('a'), 'during the check')
  await restore()
  t.deepEqual(saved().slice(3), ['during the check'])
})

test('an edit that cannot be saved is not replaced', async t => {
  const { at, state, write, show } = managing(t)
  await write({ a: '1', b: '1' })
  fs.writeFileSync(at('a'), 'edited')
  fs.writeFileSync(join(state, 'edits'), '')
  await t.throwsAsync(write({ a: '1', b: '2' }), { code: 'KONOR_RUN_FILE_FAILED' })
  t.deepEqual(['a', 'b'].map(show), ['edited', '1'])
})

test('an edit between a kill and the end of the interrupted change is saved', async t => {
  const { at, state, write, saved } = managing(t)
  await write({ a: '1', b: '1' })
  const before = fs.readFileSync(join(state, 'index.json'))
  await write({ b: '2' })
  fs.renameSync(join(state, 'index.json'), join(state, 'ready.json'))
  fs.writeFileSync(join(state, 'index.json'), before)
  fs.writeFileSync(at('a'), 'edited')
  await write({ b: '2' })
  t.deepEqual([fs.existsSync(at('a')), saved()], [false, ['edited']])
})

test('the state of version 0.6.0 loses no edit, and gets its links back', async t => {
  const { at, write, show, saved, downgrade } = managing(t)
  fs.symlinkSync('../available/a', at('enabled/a'))
  await write({ ...pair('two'), b: '1' })
  fs.rmSync(at('enabled/a'))
  fs.writeFileSync(at('enabled/a'), 'two')
  fs.writeFileSync(at('b'), 'edited')
  downgrade()
  await write({ ...pair('two'), b: '1' })
  t.deepEqual([show('enabled/a'), saved()], ['>../available/a', ['edited']])
})

test('the first start after version 0.6.0 records the hashes, but does not depend on that', async t => {
  const { state, write, saved, downgrade } = managing(t)
  await write({ a: 'secret 1' })
  downgrade()
  // A folder in place of the temporary file makes the write fail, as a full disk does.
  fs.mkdirSync(join(state, 'index.json.new'))
  t.false(await write({ a: 'secret 1' }))
  fs.rmdirSync(join(state, 'index.json.new'))
  await write({ a: 'secret 1' })
  await write({ a: 'secret 2' })
  t.deepEqual(saved(), [])
})
