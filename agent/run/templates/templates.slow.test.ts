import { appendFileSync, existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { outcomes, type Run, SERVICE, setupRun, until } from '../command-run.test.kit.ts'
import { RESTORES_MAX } from '../drift-monitor.ts'
import { syncFiles, type SyncFilesOptions } from '../sync-files.ts'

function sync(t: ExecutionContext, run: Run, more: Partial<SyncFilesOptions>): Promise<void> {
  const stop = new AbortController()
  t.teardown(() => stop.abort())
  return syncFiles({ group: 'g', socket: run.path, files: [], signal: stop.signal, print: () => {}, ...more })
}

test('local and entry templates change as one unit, and an error names the template and line', async t => {
  const run = await setupRun(t)
  const source = join(run.folder, 'source')
  const [one, two] = [join(run.folder, 'new', 'folder', 'one'), join(run.folder, 'two')]
  const held = (): string[] => [readFileSync(one, 'utf8'), readFileSync(two, 'utf8')]
  writeFileSync(source, '\ufeff{{ group }}\r\n{{ values["db.host"] | json }}', 'utf16le')
  run.groups.activate('g', { 'db.host': 'a', 'rate-limit': 1, page: '{{ values.rate-limit }}' })
  void sync(t, run, { template: [`${source}=${one}`, `key:page=${two}`], fileMode: '0604' })
  await until(() => outcomes(run).length === 1)
  t.deepEqual(held(), ['g\n"a"', '1'])
  t.is(statSync(one).mode & 0o777, 0o604)
  run.groups.activate('g', { 'db.host': 'b', page: '\n{{ values.rate-limit }}' })
  await until(() => outcomes(run).length === 2)
  t.regex(
    outcomes(run)[1] ?? '',
    /rejected template key:page, line 2, .*undefined variable values.rate-limit/,
  )
  t.deepEqual(held(), ['g\n"a"', '1'])
  appendFileSync(source, '{% only a restart reads this')
  run.groups.activate('g', { 'db.host': 'c', page: '{{ revision }}' })
  await until(() => outcomes(run)[2] === '3 ok')
  t.deepEqual(held(), ['g\n"c"', '3'])
})

test('base64:KEY writes every byte, and rejects other text without writing', async t => {
  const run = await setupRun(t)
  const [bytes, path] = [Buffer.from(Array.from({ length: 256 }, (_, at) => at)), join(run.folder, 'bytes')]
  run.groups.activate('g', { store: bytes.toString('base64'), text: 'not base64!' })
  await t.throwsAsync(sync(t, run, { files: [`base64:text=${path}`], once: true }), {
    message: /is not base64/,
  })
  t.false(existsSync(path))
  await sync(t, run, { files: [`base64:store=${path}`], once: true })
  t.deepEqual(readFileSync(path), bytes)
})

test('the mode and owner also apply to a file whose content is already right', async t => {
  const run = await setupRun(t)
  const path = join(run.folder, 'motd')
  writeFileSync(path, 'hello', { mode: 0o644 })
  const own = statSync(path)
  const [uid, gid] = own.uid === 0 ? [1234, 4321] : [own.uid, own.gid]
  run.groups.activate('g', { motd: 'hello' })
  await sync(t, run, { files: [`motd=${path}`], fileMode: '400', fileOwner: `${uid}:${gid}`, once: true })
  t.like(statSync(path), { mode: 0o100400, uid, gid })
})

test('invalid file options are usage errors', async t => {
  const run = await setupRun(t)
  for (const [more, message] of [
    [{ fileMode: '999' }, /octal mode/],
    [{ fileOwner: 'no-such-user' }, /no user no-such-user/],
    [{ fileOwner: 'root:no-such-group' }, /no group no-such-group/],
    [{ template: ['alone'] }, /SOURCE=DEST/],
    [{ template: [`${run.folder}/missing=out`] }, /cannot read the template/],
    [{ template: ['key:a=a.json'] }, /used twice/],
  ] as const)
    await t.throwsAsync(sync(t, run, { files: ['a.json'], ...more }), { code: 'KONOR_RUN_USAGE', message })
})

test('a change that leaves the output unchanged reloads only for a variable that the command names', async t => {
  const run = await setupRun(t)
  const page = '{{ values.port }}'
  const reload = `echo "$NAMED" >> ${run.folder}/out`
  void sync(t, run, { template: [`key:page=${run.folder}/page`], reload })
  const changes = [{}, { other: 1 }, { named: 'b' }, { named: 'b', port: 2 }]
  for (const [at, change] of changes.entries()) {
    run.groups.activate('g', { page, port: 1, named: 'a', ...change })
    await until(() => outcomes(run)[at] === `${at + 1} ok`)
  }
  t.deepEqual(run.lines(), ['a', 'b', 'b'])
})

test('a command restarts for a changed variable, but not for a template edit without effect', async t => {
  const run = await setupRun(t)
  run.groups.activate('g', { page: 'a', 'rate-limit': 1 })
  const done = run.start(SERVICE, { template: [`key:page=${run.folder}/page`] })
  await until(() => outcomes(run).length === 1 && run.lines().length === 1)
  run.groups.activate('g', { page: 'a{% # note %}', 'rate-limit': 1 })
  await until(() => outcomes(run)[1] === '2 ok')
  run.groups.activate('g', { page: 'a', 'rate-limit': 2 })
  await until(() => run.lines().includes('2'))
  t.deepEqual(run.lines(), ['1', '2'])
  run.signals.emit('SIGTERM')
  await done
})

test('--on-drift restore puts a deleted file back and restarts the command', async t => {
  const run = await setupRun(t)
  const path = join(run.folder, 'page')
  run.groups.activate('g', { page: 'a', 'rate-limit': 1 })
  const done = run.start(SERVICE, { file: `page=${path}`, onDrift: 'restore' })
  await until(() => outcomes(run).length === 1 && run.lines().length === 1)
  rmSync(path)
  await until(() => run.lines().length === 2)
  t.is(readFileSync(path, 'utf8'), 'a')
  run.signals.emit('SIGTERM')
  await done
})

test('--on-drift restore pauses for a program that rewrites its file after each reload', async t => {
  const run = await setupRun(t)
  const [path, printed] = [join(run.folder, 'page'), [] as string[]]
  run.groups.activate('g', { page: 'a' })
  const reload = `echo own > ${path}; echo reloaded >> ${run.folder}/out`
  void sync(t, run, {
    files: [`page=${path}`],
    reload,
    onDrift: 'restore',
    print: line => printed.push(line),
  })
  await until(() => printed.some(line => line.startsWith('pausing --on-drift restore')))
  t.is(run.lines().length, 1 + RESTORES_MAX)
})

test('a failed reload after a restore leaves the drift, and is retried', async t => {
  const run = await setupRun(t)
  const [path, broken, printed] = [join(run.folder, 'page'), join(run.folder, 'broken'), [] as string[]]
  run.groups.activate('g', { page: 'a' })
  // It fails once after the test has created the file.
  const reload = `! rm ${broken} 2>/dev/null && echo reloaded >> ${run.folder}/out`
  void sync(t, run, {
    files: [`page=${path}`],
    reload,
    onDrift: 'restore',
    print: line => printed.push(line),
  })
  await until(() => outcomes(run).length === 1)
  writeFileSync(broken, '')
  rmSync(path)
  await until(() => printed.includes(`${path} is no longer drifted`))
  t.is(run.lines().length, 2)
})

for (const delivery of [{ onChange: 'none' }, { reload: 'true' }])
  test(`a change that no template contains is a warning with ${Object.keys(delivery)[0]}`, async t => {
    const run = await setupRun(t)
    const printed: string[] = []
    const template = [`key:page=${run.folder}/page`]
    const done = run.start(SERVICE, { ...delivery, template, print: line => printed.push(line) })
    const large = 'x'.repeat(100_000)
    const huge = { a: large, b: large, c: large, d: large, e: large, f: large }
    for (const [at, change] of [{}, { port: 2 }, { port: 2, 'rate-limit': 2 }, huge].entries()) {
      run.groups.activate('g', { page: '{{ values.port }}', port: 1, 'rate-limit': 1, ...change })
      await until(() => outcomes(run)[at] === `${at + 1} ok`)
    }
    run.signals.emit('SIGTERM')
    await done
    t.regex(printed.find(line => line.includes(' changed, ')) ?? '', /^rate-limit changed, but no --file/)
    t.regex(printed.find(line => line.includes('too large')) ?? '', /only what the templates print$/)
  })

test('a start from templates alone reports that it has no variables', async t => {
  const run = await setupRun(t)
  const [path, printed] = [join(run.folder, 'page'), [] as string[]]
  writeFileSync(path, 'a')
  await run.server.close()
  t.is(await run.start('true', { template: [`key:page=${path}`], print: line => printed.push(line) }), 0)
  t.regex(printed.join('\n'), /starting with the files from the last run, and without variables/)
})

test('an entry template loses its byte order mark and CRLF, and a value keeps its own', async t => {
  const run = await setupRun(t)
  const path = join(run.folder, 'page')
  const page = '\ufeffA={{ values.a | shell }}\r\n{{ "\\r" }}\r\nB=1\r'
  run.groups.activate('g', { page, a: 'x\r\n' })
  await sync(t, run, { template: [`key:page=${path}`], once: true })
  t.is(readFileSync(path, 'utf8'), "A='x\r\n'\n\r\nB=1")
})

test('without a command, only a reference that a template or a hook reads causes a warning', async t => {
  const run = await setupRun(t)
  const reference = { $secret: 'vault://secret/db#password' }
  for (const [page, reload, keys] of [
    ['{{ values.port }}', 'true', undefined],
    ['{{ values["db"] | json }}', 'true', 'db'],
    ['{{ values.port }}', 'true "$OTHER"', 'other'],
    ['{{ values | json }}', 'true', 'db, other'],
  ] as const) {
    const printed: string[] = []
    run.groups.activate('g', { page, port: 1, db: reference, other: reference })
    const template = [`key:page=${run.folder}/page`]
    await sync(t, run, { template, reload, once: true, print: line => printed.push(line) })
    t.is(/unresolved \$secret in (.*?):/.exec(printed.join('\n'))?.[1], keys, page)
  }
})
