import { Script } from 'node:vm'
import { Context, Drop, type Emitter, Liquid, type Template, type Token, toValue } from 'liquidjs'
import { LIST_FILTERS } from './list-filters.ts'
import { PARSING_FILTERS } from './parsing-filters.ts'
import { QUOTING_FILTERS, TemplateValueError } from './quoting-filters.ts'
import { makeExpressionsStrict } from './strict-expressions.ts'
import { type Filter, STRICT_FILTERS } from './strict-filters.ts'
import { makeTagsStrict } from './strict-tags.ts'
import { type TemplateText, templateError } from './template-error.ts'
import { OUTPUT_BYTES_MAX, RENDER_MS_MAX, TEMPLATE_BYTES_MAX, WORK_UNITS_MAX } from './template-limits.ts'

/** A list or map item takes more memory and time than a character. */
const ITEM_UNITS = 16

makeExpressionsStrict()

/** Renders a Liquid template within the limits. Throws `KONOR_RUN_TEMPLATE_FAILED`. */
export function renderLiquid(template: TemplateText, scope: object): string {
  return withinLimits(template, liquid => {
    const context = new Context(scope, liquid.options, { sync: true }, { liquid })
    const output: unknown = liquid.parseAndRenderSync(template.text, context)
    // Liquid would drop the rest of the template.
    if (context.breakCalled || context.continueCalled)
      throw new TemplateValueError('break and continue need a loop')
    return output
  }) as string
}

/** Throws `KONOR_RUN_TEMPLATE_FAILED` for a syntax error, or an unknown tag or filter. */
export function checkLiquid(template: TemplateText): void {
  withinLimits(template, liquid => liquid.parse(template.text))
}

function withinLimits(template: TemplateText, use: (liquid: Liquid) => unknown): unknown {
  let current: Token | undefined
  try {
    if (Buffer.byteLength(template.text) > TEMPLATE_BYTES_MAX)
      throw new TemplateValueError(`the template is larger than ${TEMPLATE_BYTES_MAX} bytes`)
    const liquid = createLiquid(token => (current = token))
    const render = (): unknown => use(liquid)
    // Liquid checks its own time limit only between tags. This one also interrupts the parser and a filter.
    return new Script('render()').runInNewContext({ render }, { timeout: RENDER_MS_MAX })
  } catch (thrown) {
    throw templateError(template, thrown, current)
  }
}

function createLiquid(onToken: (token: Token) => void): Liquid {
  const liquid = new Liquid({
    strictVariables: true,
    strictFilters: true,
    ownPropertyOnly: true,
    memoryLimit: WORK_UNITS_MAX,
    locale: 'en-US',
    templates: {},
  })
  makeTagsStrict(liquid)
  for (const name of Object.keys(liquid.filters)) delete liquid.filters[name]
  for (const [name, filter] of STRICT_FILTERS) liquid.registerFilter(name, bounded(name, filter))
  const renderTemplates = liquid.renderer.renderTemplates.bind(liquid.renderer)
  liquid.renderer.renderTemplates = (templates, context, emitter) =>
    renderTemplates(
      tracked(templates, onToken) as unknown as Template[],
      context,
      emitter ?? new BoundedOutput(context),
    )
  return liquid
}

function* tracked(templates: readonly Template[], onToken: (token: Token) => void): Generator<Template> {
  for (const template of templates) {
    onToken(template.token)
    yield template
  }
}

/**
 * A list can repeat a large value at no cost, until a filter or a comparison expands it. No filter may therefore return
 * a list that would exceed the limit, and text that a filter makes from a list counts against it.
 */
function bounded(name: string, filter: Filter): Filter {
  return function (...inputs) {
    if (Object.hasOwn(QUOTING_FILTERS, name)) this.context.memoryLimit.use(expandedSize(inputs[0]))
    const result = filter.apply(this, inputs)
    // Liquid's own filters count what they create.
    if (Object.hasOwn(PARSING_FILTERS, name)) this.context.memoryLimit.use(expandedSize(result))
    if (Object.hasOwn(LIST_FILTERS, name) && Array.isArray(result))
      this.context.memoryLimit.use(result.length)
    if (isCollection(result) && expandedSize(result) > WORK_UNITS_MAX)
      throw new TemplateValueError('rendering needs too much memory')
    if (typeof result === 'string' && inputs.some(isCollection)) this.context.memoryLimit.use(result.length)
    return result
  }
}

function isCollection(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !(value instanceof Drop)
}

/** Stops counting above the limit. */
function expandedSize(value: unknown): number {
  if (!isCollection(value)) return typeof value === 'string' ? value.length + 1 : ITEM_UNITS
  let size = ITEM_UNITS
  for (const member of Array.isArray(value) ? (value as unknown[]) : Object.entries(value).flat())
    if ((size += expandedSize(member)) > WORK_UNITS_MAX) break
  return size
}

/** Collects the output of a template or a `capture`. */
class BoundedOutput implements Emitter {
  buffer = ''
  #sizeBytes = 0
  readonly #context: Context

  constructor(context: Context) {
    this.#context = context
  }

  write(output: unknown): void {
    if (output === undefined)
      throw new TemplateValueError('the filter found no item to print. Use default if that is expected')
    const value: unknown = toValue(output) ?? ''
    if (typeof value !== 'string' && typeof value !== 'number' && typeof value !== 'boolean')
      throw new TemplateValueError(
        'cannot print a list or a map. Use a filter such as json or join, and resolve a $secret with konor run --resolve',
      )
    const text = String(value)
    if (!text.isWellFormed()) throw new TemplateValueError('cannot print text that is not valid Unicode')
    this.#sizeBytes += Buffer.byteLength(text)
    if (this.#sizeBytes > OUTPUT_BYTES_MAX)
      throw new TemplateValueError(`the output is larger than ${OUTPUT_BYTES_MAX} bytes`)
    this.#context.memoryLimit.use(text.length)
    this.buffer += text
  }
}
