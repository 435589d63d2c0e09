/** Determines how the text of a flag or variable is parsed. */
export type SettingType = 'text' | 'duration' | 'switch' | 'count' | 'list' | 'choice'

/**
 * The commands that use a setting: all commands, `konor up` or `konor agent`. The last two have their own section in
 * `konor.yaml`.
 */
export type SettingSection = 'client' | 'up' | 'agent'

/**
 * One setting. `name` determines its flag, its variable and its key in `konor.yaml`, and the other fields generate its
 * documentation. Precedence: flag, variable, file, `fallback`.
 */
export interface Setting {
  /** kebab-case: `--name`, `KONOR_NAME`, `name:`. */
  readonly name: string
  readonly section: SettingSection
  readonly type: SettingType
  readonly short?: string
  /** The placeholder in help. `file`, `dir` and `path` mark the value as a path. */
  readonly value?: string
  readonly choices?: readonly string[]
  readonly fallback?: string
  readonly help: string
  /** False for secrets, which must not appear in the process list. */
  readonly hasFlag?: boolean
  /** False for settings that apply to only one invocation. */
  readonly inFile?: boolean
}

/** A setting without its section. The type defaults to `text`. */
export type SettingDeclaration = Omit<Setting, 'section' | 'type'> & { readonly type?: SettingType }

/** Whether a leading `~` must be expanded. Shells expand it only on the command line, not in files. */
export function isPath({ value = '' }: Setting): boolean {
  return value === 'file' || value === 'dir' || value === 'path'
}

export function variableOf({ name }: Setting): string {
  return `KONOR_${name.toUpperCase().replaceAll('-', '_')}`
}

/** Returns a setting's flags as help shows them. */
export function flagsOf({ name, short, value, type }: Setting): string {
  const long = type === 'switch' ? `--${name}` : `--${name} <${value ?? 'value'}>`
  return short === undefined ? long : `-${short}, ${long}`
}
