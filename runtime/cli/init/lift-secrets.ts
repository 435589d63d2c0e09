// Turns a file with secrets into a template without them.
import { TemplateValueError } from '../../../agent/run/templates/quoting-filters.ts'
import { literal, type LiteralStyle } from '../../../agent/run/templates/literal-filter.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { formatOf } from '../../../agent/run/run-command-options.ts'
import { isLikelySecret, SCAN_LENGTH_MAX } from '../../core/manifest/detect-secrets.ts'
import { readValues } from '../formats/read-values.ts'
import { COMMENT, findSettings } from './find-settings.ts'
import type { Setting } from './setting.ts'
import type { SecretTest } from './known-secrets.ts'

/** A file with more secrets is a list of credentials. */
const SECRETS_MAX = 100
const NAME_LENGTH_MAX = 100
/** The detector takes this text for a placeholder, and every format accepts it without quotes. */
const BLANK = 'xxx'
/** The value of such a line continues on the next one. */
const CONTINUED = /(?:[\\{[(|>=:]|[|>][+-]|<<[-~<]?["']?\w+["']?)\s*$|"""|'''/
/** Each line of a key or certificate looks like a secret of its own. */
const PEM_BLOCK = /-----BEGIN [A-Z ]{1,40}-----\s+[\w+/]{40}/

export interface LiftedFile {
  /** A Liquid template. */
  readonly template: string
  /** By key. Empty if the file has no secret. */
  readonly secrets: Readonly<Record<string, string>>
}

interface Span extends Setting {
  readonly style: LiteralStyle
}

/** The secrets get keys such as `KEY:db.password`. Returns undefined if a secret could remain in the template. */
export async function liftSecrets(
  path: string,
  text: string,
  key: string,
  isSecret: SecretTest,
): Promise<LiftedFile | undefined> {
  const spans = secretSpans(path, text, isSecret)
  if (spans === undefined || (await holdsSecret(path, blanked(text, spans), isSecret))) return undefined
  const secrets = new Map<string, string>()
  // A template loses its CRLF. One filter restores them all, so that each line stays readable.
  const isCrlf = text.includes('\r\n') && !/(?<!\r)\n/.test(text)
  const escape = (part: string): string => escapeLiquid(isCrlf ? part.replaceAll('\r\n', '\n') : part)
  const body = replaceSpans(text, spans, escape, ({ name, value, style }) => {
    const own = `${key}:${name.replaceAll(/[^\w.-]+/g, '_').slice(-NAME_LENGTH_MAX) || 'secret'}`
    let unique = own
    for (let count = 2; secrets.has(unique); count++) unique = `${own}-${count}`
    secrets.set(unique, value)
    return `{{ values["${unique}"] | literal: "${style}" }}`
  })
  const template = isCrlf
    ? String.raw`{% capture file %}${body}{% endcapture %}{{ file | replace: "\n", "\r\n" }}`
    : body
  return { template, secrets: Object.fromEntries(secrets) }
}

/** A secret that no style prints, or that is no setting, takes its whole line. */
function secretSpans(path: string, text: string, isSecret: SecretTest): readonly Span[] | undefined {
  if (PEM_BLOCK.test(text)) return undefined
  const found = findSettings(path, text).filter(({ name, value }) => isSecret(name, value))
  if (found.length > SECRETS_MAX * 4) return undefined
  if (found.some(({ start, end }) => text.slice(start, end).includes('\n'))) return undefined
  const spans: Span[] = []
  for (const { 0: line, index } of text.matchAll(/[^\s](?:[^\r\n]*\S)?/g)) {
    const end = index + line.length
    const inLine = found.filter(({ start }) => index <= start && start < end)
    const own = printable(text, inLine)
    const rest = blanked(text.slice(0, Math.max(end, own?.at(-1)?.end ?? 0)), own ?? [], index)
    if (own !== undefined && !isSecret('', `${rest}\n`)) spans.push(...own)
    else if (
      line.includes('PRIVATE KEY') ||
      (CONTINUED.test(line) && !COMMENT.test(line) && !/<\/|\/>/.test(line))
    )
      return undefined
    else spans.push({ name: 'line', value: line, start: index, end, styles: [], style: 'line' })
  }
  return spans.length > SECRETS_MAX ? undefined : spans
}

/** Returns the outermost settings, each with a style that reproduces it. Returns undefined if one has none. */
function printable(text: string, settings: readonly Setting[]): Span[] | undefined {
  const spans: Span[] = []
  for (const setting of settings) {
    const { value, start, end, styles } = setting
    if (start < (spans.at(-1)?.end ?? 0)) continue
    const style = styles.find(one => printed(value, one) === text.slice(start, end))
    if (style === undefined || /^(?:[{[(]|[|>][+-]?|<<.*)$/.test(value)) return undefined
    spans.push({ ...setting, style })
  }
  return spans
}

function printed(value: string, style: LiteralStyle): string | undefined {
  try {
    return literal(value, style)
  } catch (thrown) {
    if (thrown instanceof TemplateValueError) return undefined
    throw thrown
  }
}

function blanked(text: string, spans: readonly Span[], from = 0): string {
  const blank = ({ style }: Span): string =>
    style === 'line' ? '' : /double|single/.test(style) ? `"${BLANK}"` : BLANK
  return replaceSpans(text, spans, part => part, blank, from)
}

function replaceSpans(
  text: string,
  spans: readonly Span[],
  between: (part: string) => string,
  replace: (span: Span) => string,
  from = 0,
): string {
  const parts = spans.map(
    (span, at) => between(text.slice(spans[at - 1]?.end ?? from, span.start)) + replace(span),
  )
  return parts.join('') + between(text.slice(spans.at(-1)?.end ?? from))
}

/** A second opinion, from the detector and the format's own parser. Both see secrets that span several lines. */
async function holdsSecret(path: string, text: string, isSecret: SecretTest): Promise<boolean> {
  for (let at = 0; at < text.length; at += SCAN_LENGTH_MAX / 2)
    if (isSecret('', text.slice(at, at + SCAN_LENGTH_MAX))) return true
  const format = formatOf(path)
  if (format === undefined) return false
  try {
    return isLikelySecret('', await readValues(text, format, path, { asText: true }))
  } catch (thrown) {
    if (thrown instanceof KonorError) return false
    throw thrown
  }
}

/** Liquid would take `{{` and `{%` for its own. A template also loses a CR and a byte order mark. */
function escapeLiquid(text: string): string {
  return text.replaceAll(/\{[{%]|\{(?=[\r\uFEFF]|$)|[\r\uFEFF]/g, found =>
    found === '\uFEFF' ? String.raw`{{ "\uFEFF" }}` : `{{ ${JSON.stringify(found)} }}`,
  )
}
