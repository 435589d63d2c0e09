import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { Hooks } from './hooks.ts'
import type { LookedRepository } from './look.ts'

test('a hook runs by the program that its first line names, and by sh where it names none', async t => {
  const said: string[] = []
  const hooks = new Hooks(tempDir(t), {}, line => said.push(line))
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
  } as unknown as LookedRepository['source']
  const repository = { name: '', commit: 'c', source, hooks: 'tree' }
  await hooks.keep(repository)
  for (const name of ['pre', 'success', 'failure', 'post_update'] as const)
    await hooks.run(repository, { name, why: 'commit', apps: ['web'] })
  t.deepEqual(said, [
    'pre: web by sh',
    'success: web by node',
    'the failure hook failed: no error output',
    'post_update: without bash',
    'the post_update hook failed: without bash',
  ])
})
