import { basename } from 'node:path'
import type { Workplace } from '../engine.ts'

/**
 * Since ansible-core 2.19, `!unsafe "007"` is a number and `!unsafe "no"` is false. This pattern matches every string
 * that YAML could read as another type. Such a string cannot contain template delimiters, so it needs no tag.
 */
const INERT = /^[\w\s.:+~<=!&*-]*$/

/**
 * Encodes a deployment's inputs as YAML extra variables. Extra variables override all others, so form fields are
 * nested under one name, and a field `ansible_host` cannot redirect a connection. Strings are tagged `!unsafe`, so
 * Ansible never evaluates them as templates.
 */
export function plainVariables({ path, values }: Pick<Workplace, 'path' | 'values'>): string {
  const variables = { konor_path: path, konor_name: basename(path), konor_with: values }
  return Object.entries(variables)
    .map(([name, value]) => `${name}: ${plain(value)}\n`)
    .join('')
}

function plain(value: unknown): string {
  if (typeof value === 'string')
    return `${INERT.test(value) ? '' : '!unsafe '}"${value.replaceAll(/[^ !#-[\]-~]/gu, escaped)}"`
  if (Array.isArray(value)) return `[${value.map(plain).join(', ')}]`
  if (typeof value === 'object' && value !== null) {
    const fields = Object.entries(value).map(([name, inner]) => `? ${plain(name)} : ${plain(inner)}`)
    return `{${fields.join(', ')}}`
  }
  // YAML 1.1 would read 1e-7 as a string.
  return typeof value === 'number' && !Number.isSafeInteger(value)
    ? `!!float ${value}`
    : JSON.stringify(value)
}

function escaped(character: string): string {
  return `\\U${(character.codePointAt(0) ?? 0).toString(16).padStart(8, '0')}`
}
