import { basename } from 'node:path'
import type { Workplace } from '../engine.ts'

/**
 * The order as extra variables, in YAML. Extra variables win over all others, so the form's fields stand below one
 * name: a field `ansible_host` steers no connection. Every text is `!unsafe`, which Ansible never takes for a template.
 */
export function plainVariables({ path, values }: Pick<Workplace, 'path' | 'values'>): string {
  const variables = { konor_path: path, konor_name: basename(path), konor_with: values }
  return Object.entries(variables)
    .map(([name, value]) => `${name}: ${plain(value)}\n`)
    .join('')
}

function plain(value: unknown): string {
  if (typeof value === 'string') return `!unsafe "${value.replaceAll(/[^ !#-[\]-~]/gu, escaped)}"`
  if (Array.isArray(value)) return `[${value.map(plain).join(', ')}]`
  if (typeof value === 'object' && value !== null) {
    const fields = Object.entries(value).map(([name, inner]) => `? ${plain(name)} : ${plain(inner)}`)
    return `{${fields.join(', ')}}`
  }
  // YAML 1.1 would read 1e-7 as text.
  return typeof value === 'number' && !Number.isSafeInteger(value)
    ? `!!float ${value}`
    : JSON.stringify(value)
}

function escaped(character: string): string {
  return `\\U${(character.codePointAt(0) ?? 0).toString(16).padStart(8, '0')}`
}
