import { accessSync, constants, statSync } from 'node:fs'
import { resolve } from 'node:path'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { PROBE_NAME_PATTERN } from '../../../policies/kit/check-options.ts'
import type { CheckSettings } from '../../central/open-checks.ts'
import { prometheusAddressOf } from '../../checks/prometheus/prometheus.ts'
import { webAddressOf } from '../../checks/web-address.ts'
import type { Settings } from './resolve-settings.ts'

/** What `konor up` allows the checks of policies to ask. One that cannot work is an error at the start. */
export function checkSettings(settings: Settings): CheckSettings {
  const prometheus = settings.text('prometheus')
  return {
    ...(prometheus === undefined ? {} : { prometheus: prometheusAddressOf(prometheus) }),
    probes: {
      urls: byName(settings, 'check-url', 'an address such as https://HOST/health', webAddressOf),
      programs: byName(
        settings,
        'check-program',
        'the path of an executable file, without arguments',
        programAt,
      ),
    },
  }
}

/** Errors do not repeat what follows the name: it may hold a password. */
function byName<Value>(
  settings: Settings,
  setting: string,
  expected: string,
  read: (text: string) => Value | undefined,
): ReadonlyMap<string, Value> {
  const refuse = (why: string): never => {
    throw new KonorError('KONOR_CLI_USAGE', `--${setting}${why}`)
  }
  const named = new Map<string, Value>()
  for (const item of settings.list(setting)) {
    const [, name = '', text = ''] = /^([^=]*)=(.*)$/s.exec(item) ?? []
    if (!new RegExp(PROBE_NAME_PATTERN).test(name))
      refuse(`: expected a name in lower case such as smoke, then = and ${expected}`)
    if (named.has(name)) refuse(` ${name}: the name is given twice`)
    named.set(name, read(text) ?? refuse(` ${name}: expected ${expected}`))
  }
  return named
}

function programAt(text: string): string | undefined {
  const path = resolve(text)
  try {
    accessSync(path, constants.X_OK)
    return statSync(path).isFile() ? path : undefined
  } catch {
    return undefined
  }
}
