// Splits the text around a request into fields, so that its lines can be compared by position.

/** A longer line keeps this many fields on each side of its request. */
const FIELDS_MAX = 32
/** A quoted text, a text in brackets, a number with its unit, or a word. A quote may be unclosed. */
const FIELD =
  /"(?:[^"\\]|\\.)*"?|\[[^\]"]{0,128}\]|\d{1,20} (?:[m\xb5\u03bcun]s|bytes)\b|(?:[^\s|,;"]|(?<=:\d\d),(?=\d{3}))+/g
const WRAPPED_NUMBER = /^(?:"\d{3}"|status[=:]\d{3})$/

export function fieldsOf(text: string): readonly string[] {
  return text.match(FIELD)?.slice(0, FIELDS_MAX) ?? []
}

/** Turns `"200"` and `status=200` into `200`. */
export function valueOf(field: string): string {
  return field.length <= 10 && WRAPPED_NUMBER.test(field) ? field.replaceAll(/\D/g, '') : field
}

/** Lines of one format have the same layout, whatever their values are. */
export function layoutOf(fields: readonly string[]): string {
  let layout = ''
  for (const field of fields) layout += field[0] === '"' || field[0] === '[' ? field[0] : '.'
  return layout
}
