import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { Hooks } from './hooks.ts'
import type { FetchedRepository } from './fetch-repositories.ts'

test('a hook runs with the interpreter in its shebang, or with sh if it has none', async t => {
  const logged: string[] = []
  const hooks = new Hooks(tempDir(t), {}, line => logged.push(line))
  const scripts = {
    'pre.sh': 'echo "$KONTA_APPS by sh"\n',
    'success.sh': `#! ${process.execPath}\r\nconsole.log(process.env.KONTA_APPS, 'by node')\r\n`,
    'failure.sh': '#!/usr/bin/env -S sh -e\nfalse\necho "too far"\n',
    'post_update.sh': '#!/nowhere/bash -e\necho without bash\nfalse\necho "too far"\n',
  }
  const source = {
    async write(_tree: string, folder: string) {
      for (const [name, text] of Object.entries(scripts)) writeFileSync(join(folder, name), text)
    },
  } as unknown as FetchedRepository['source']
  const repository = { name: '', commit: 'c', source, hooks: 'tree' }
  await hooks.keep(repository)
  for (const name of ['pre', 'success', 'failure', 'post_update'] as const)
    await hooks.run(repository, { name, why: 'commit', apps: ['web'] })
  t.deepEqual(logged, [
    'pre: web by sh',
    'success: web by node',
    'the failure hook failed: no error output',
    'post_update: without bash',
    'the post_update hook failed: without bash',
  ])
})
