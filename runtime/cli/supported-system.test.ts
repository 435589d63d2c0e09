import test from 'ava'
import { Command } from 'commander'
import { reportError } from './run-program.ts'
import { requirePlatform } from './supported-system.ts'

test('on Windows, only a command that needs Unix points to WSL', t => {
  const konor = new Command('konor')
  for (const command of [
    konor.command('dev'),
    konor.command('agent').command('install'),
    new Command('konta'),
  ]) {
    t.regex(
      reportError(
        t.throws(() => requirePlatform(command, 'win32')),
        false,
      ).text,
      /WSL/,
    )
    t.notThrows(() => requirePlatform(command, 'darwin'))
  }
  for (const command of [konor.command('login'), konor.command('rule').command('run')])
    t.notThrows(() => requirePlatform(command, 'win32'))
})

test('a native module that does not fit the system is not reported as a bug', t => {
  const message = "/lib64/libc.so.6: version `GLIBC_2.33' not found (required by sodium-native.node)"
  const report = (code: string): string =>
    reportError(new Error('Cannot load addon', { cause: Object.assign(new Error(message), { code }) }), false)
      .text
  t.regex(report('ERR_DLOPEN_FAILED'), /SYSTEM_UNSUPPORTED.*glibc is too old/)
  t.regex(report('ADDON_NOT_FOUND'), /SYSTEM_UNSUPPORTED.*no binary for this system/)
  t.regex(report('EIO'), /KONOR_CLI_INTERNAL/)
})
