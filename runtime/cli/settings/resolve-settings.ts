import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { type Command, Option } from 'commander'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { parseDuration } from '../../../actors/domain/duration.ts'
import { readText } from '../text-file.ts'
import { flagsOf, isPath, type Setting, type SettingSection, variableOf } from './setting.ts'
import { SETTINGS } from './settings.ts'
import { repeated } from '../arguments.ts'
import { findMisleadingSpace } from '../../lib/text/no-break-spaces.ts'
import { withLineFeeds } from '../../lib/text/line-feeds.ts'

export interface SettingSources {
  /** Values passed as flags, by setting name. */
  readonly flags: Readonly<Record<string, unknown>>
  readonly environment: Readonly<Record<string, string | undefined>>
  readonly file: FileSettings
  readonly foundFile?: string | undefined
}

export type SettingOrigin = 'flag' | 'variable' | 'file' | 'fallback'

/** The validated, typed settings of one section. */
export interface Settings {
  /** The path of the configuration file, if it was only found in the working directory. */
  readonly foundFile?: string | undefined
  text(name: string): string | undefined
  list(name: string): readonly string[]
  isOn(name: string): boolean
  count(name: string): number | undefined
  durationMs(name: string): number | undefined
  /** The untyped value, for comparisons. */
  value(name: string): unknown
  /** The source of the value, or undefined if it is unset. */
  origin(name: string): SettingOrigin | undefined
}

type Value = string | number | boolean | readonly string[]

/** Resolves each setting from its highest-precedence source. Validates all settings, even unused ones. */
export function resolveSettings(section: SettingSection, sources: SettingSources): Settings {
  const found = new Map<string, { readonly value: Value; readonly origin: SettingOrigin }>()
  for (const setting of SETTINGS)
    if (setting.section === section) {
      const raw = rawSettingOf(setting, sources)
      if (raw !== undefined) {
        const value = convert(setting, raw)
        const home = sources.environment['HOME']
        found.set(setting.name, { ...raw, value: isPath(setting) ? expandHome(value, home) : value })
      }
    }
  const get = (name: string): Value | undefined => found.get(name)?.value
  return {
    foundFile: sources.foundFile,
    text: name => asType(get(name), 'string'),
    list: name => (get(name) as readonly string[] | undefined) ?? [],
    isOn: name => get(name) === true,
    count: name => asType(get(name), 'number'),
    durationMs: name => asType(get(name), 'number'),
    value: get,
    origin: name => found.get(name)?.origin,
  }
}

function expandHome(value: Value, home = ''): Value {
  const path = (text: string): string => (home === '' ? text : text.replace(/^~(?=\/|$)/, () => home))
  if (typeof value === 'string') return path(value)
  return Array.isArray(value) ? value.map(path) : value
}

function asType<Type extends string | number>(
  value: Value | undefined,
  type: 'string' | 'number',
): Type | undefined {
  return typeof value === type ? (value as Type) : undefined
}

interface RawSetting {
  readonly value: unknown
  readonly origin: SettingOrigin
}

function rawSettingOf(
  setting: Setting,
  { flags, environment, file }: SettingSources,
): RawSetting | undefined {
  const { name, fallback } = setting
  if (flags[name] !== undefined) return { value: flags[name], origin: 'flag' }
  const variable = environment[variableOf(setting)]
  if (variable !== undefined && variable !== '') return { value: variable, origin: 'variable' }
  if (setting.inFile !== false && file[name] !== undefined) return { value: file[name], origin: 'file' }
  return fallback === undefined ? undefined : { value: fallback, origin: 'fallback' }
}

function convert(setting: Setting, raw: RawSetting): Value {
  const { value } = raw
  switch (setting.type) {
    case 'text':
      return expect(setting, raw, typeof value === 'string' && value !== '' ? value : undefined, 'a string')
    case 'choice':
      return expect(
        setting,
        raw,
        setting.choices?.find(choice => choice === value),
        `one of ${setting.choices?.join(', ')}`,
      )
    case 'switch':
      return expect(setting, raw, SWITCHES.get(value), 'true or false')
    case 'count':
      return expect(setting, raw, toCount(value), 'a positive integer')
    case 'duration':
      return expect(setting, raw, toDurationMs(value), 'a duration such as 90s, 10m or 1h30m')
    case 'list':
      return expect(setting, raw, toList(raw), 'a list of strings')
  }
}

const SWITCHES: ReadonlyMap<unknown, boolean> = new Map<unknown, boolean>([
  [true, true],
  [false, false],
  ['true', true],
  ['1', true],
  ['false', false],
  ['0', false],
])

/** A bare number means seconds. */
function toDurationMs(value: unknown): number | undefined {
  const text = String(value)
  return parseDuration(/^\d+$/.test(text) ? `${text}s` : text)
}

function toCount(value: unknown): number | undefined {
  const count = Number(value)
  return Number.isSafeInteger(count) && count > 0 ? count : undefined
}

/** Lists are comma-separated in a variable, repeated as flags, and a sequence in a file. */
function toList({ value, origin }: RawSetting): readonly string[] | undefined {
  if (origin === 'variable' && typeof value === 'string') return value.split(',').map(item => item.trim())
  if (!Array.isArray(value)) return undefined
  return value.every(item => typeof item === 'string') ? value : undefined
}

function expect(
  setting: Setting,
  { value, origin }: RawSetting,
  converted: Value | undefined,
  expected: string,
): Value {
  if (converted !== undefined) return converted
  const places = {
    flag: `--${setting.name}`,
    variable: variableOf(setting),
    file: setting.name,
    fallback: '',
  }
  const message = `${places[origin]}: expected ${expected}, got ${JSON.stringify(value)}`
  throw new KonorError(origin === 'flag' ? 'KONOR_CLI_USAGE' : 'KONOR_CLI_CONFIG_INVALID', message)
}

/** Declares a section's flags on a command. Their values are validated later, together with the other sources. */
export function declareSettings(command: Command, section: SettingSection): void {
  for (const setting of SETTINGS) {
    if (setting.section !== section || setting.hasFlag === false) continue
    command.addOption(optionOf(setting))
  }
}

export function optionOf(setting: Setting): Option {
  const choices = setting.choices === undefined ? '' : ` (${setting.choices.join(', ')})`
  const fallback = setting.fallback === undefined ? '' : ` (default: ${setting.fallback})`
  const option = new Option(flagsOf(setting), `${setting.help}${choices}${fallback}`)
  return setting.type === 'list' ? option.argParser(repeated) : option
}

/** Returns the values passed as flags, by setting name. */
export function givenFlags(command: Command, section: SettingSection): Record<string, unknown> {
  const flags: Record<string, unknown> = {}
  for (const setting of SETTINGS) {
    if (setting.section !== section) continue
    // Commander reads `--no-color` as the negation of a switch `color`.
    const negated = setting.name.startsWith('no-')
    const key = camelCase(negated ? setting.name.slice(3) : setting.name)
    const source = command.getOptionValueSourceWithGlobals(key)
    if (source === 'cli') flags[setting.name] = negated ? true : command.optsWithGlobals()[key]
  }
  return flags
}

/** Returns Commander's name for a flag's value. */
export function camelCase(name: string): string {
  return name.replace(/-([a-z])/g, (_, letter: string) => letter.toUpperCase())
}

export type FileSettings = Readonly<Record<string, unknown>>

export const DEFAULT_FILE = 'konor.yaml'
const SECTIONS: readonly string[] = ['up', 'agent']

/**
 * Reads one section of the configuration file, by default `konor.yaml` in the working directory. A missing default
 * file counts as empty, but a named file must exist. An unknown key in any section is an error that lists the valid
 * keys.
 */
export async function readConfigFile(
  named: string | undefined,
  section: SettingSection,
): Promise<FileSettings> {
  const file = resolve(named ?? DEFAULT_FILE)
  if (named === undefined && !existsSync(file)) return {}
  const root = await parseFile(file)
  assertKnown(root, 'client', file, '')
  for (const name of SECTIONS)
    if (root[name] !== undefined) assertKnown(asMap(root[name], file, `/${name}`), name, file, `/${name}`)
  return section === 'client' ? root : asMap(root[section] ?? {}, file, `/${section}`)
}

async function parseFile(file: string): Promise<FileSettings> {
  const text = withLineFeeds(readText(file, 'the configuration'))
  const { Lexer, parse } = await import('yaml')
  const space = findMisleadingSpace(text, Lexer)
  if (space !== undefined)
    throw new KonorError('KONOR_CLI_CONFIG_INVALID', `${file}:${space.line}: ${space.message}`)
  try {
    return asMap(parse(text, { logLevel: 'error' }) ?? {}, file, '')
  } catch (cause) {
    if (cause instanceof KonorError) throw cause
    // The parser quotes the file after the first line, and the file may contain a password.
    const why = (cause instanceof Error ? cause.message : String(cause)).replace(/:?\n.*/s, '')
    throw new KonorError('KONOR_CLI_CONFIG_INVALID', `${file} is not valid YAML: ${why}`)
  }
}

function asMap(value: unknown, file: string, pointer: string): FileSettings {
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value as FileSettings
  throw invalid(file, pointer, 'expected a map of settings')
}

function assertKnown(map: FileSettings, section: string, file: string, pointer: string): void {
  const own = SETTINGS.filter(setting => setting.section === section && setting.inFile !== false)
  const known = own.map(({ name }) => name)
  const allowed = section === 'client' ? [...known, ...SECTIONS] : known
  for (const key of Object.keys(map))
    if (!allowed.includes(key))
      throw invalid(file, `${pointer}/${key}`, `unknown setting; expected ${allowed.sort().join(', ')}`)
}

function invalid(file: string, pointer: string, message: string): KonorError {
  return new KonorError('KONOR_CLI_CONFIG_INVALID', `${file} ${pointer}: ${message}`, {
    errors: [{ file, pointer, message }],
  })
}
