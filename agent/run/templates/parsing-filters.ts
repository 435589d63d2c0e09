import { isUtf8 } from 'node:buffer'
import { TemplateValueError } from './quoting-filters.ts'
import { isExact } from './value-types.ts'

/** These filters read a value from text. Each one fails instead of returning a damaged value. */
export const PARSING_FILTERS = {
  parse_boolean(text: string): boolean {
    if (/^(?:true|yes|on|1)$/i.test(text.trim())) return true
    if (/^(?:false|no|off|0)$/i.test(text.trim())) return false
    throw new TemplateValueError('the filter parse_boolean needs true, false, yes, no, on, off, 1 or 0')
  },

  parse_json(text: string): unknown {
    try {
      return JSON.parse(text, (_, value: unknown) => {
        if (typeof value !== 'number' || isExact(value)) return value
        throw new TemplateValueError('the filter parse_json cannot keep the digits of a number above 2^53')
      })
    } catch (thrown) {
      // The parser's own message quotes the text.
      throw thrown instanceof TemplateValueError
        ? thrown
        : new TemplateValueError('the filter parse_json needs valid JSON')
    }
  },

  base64_decode(text: string): string {
    const digits = text.replaceAll(/\s/g, '').replace(/==?$/, '')
    if (digits.length % 4 === 1 || /[^A-Za-z0-9+/]/.test(digits))
      throw new TemplateValueError('the filter base64_decode needs valid base64')
    const bytes = Buffer.from(digits, 'base64')
    if (isUtf8(bytes)) return bytes.toString()
    throw new TemplateValueError(
      'the filter base64_decode got bytes that are not UTF-8 text. Write a binary file with --file base64:KEY=PATH',
    )
  },
} as const
