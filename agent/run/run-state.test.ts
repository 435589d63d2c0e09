import { syncBuiltinESMExports } from 'node:module'
import os from 'node:os'
import test from 'ava'
import { statePath } from './run-state.ts'

test('the error for a user without a home directory names XDG_STATE_HOME', t => {
  const [{ homedir }, { geteuid }] = [os, process]
  t.teardown(() => {
    os.homedir = homedir
    Object.assign(process, { geteuid })
    syncBuiltinESMExports()
  })
  delete process.env['XDG_STATE_HOME']
  process.geteuid = () => 54_321
  os.homedir = () => {
    throw new Error('uv_os_homedir returned ENOENT')
  }
  syncBuiltinESMExports()
  t.throws(() => statePath('folders', 'a'), { code: 'KONOR_RUN_FILE_FAILED', message: /set XDG_STATE_HOME/ })
})
