import { Script } from 'node:vm'
import { Context, Drop, type Emitter, Liquid, type Template, type Token, toValue, Value } from 'liquidjs'
import { QUOTING_FILTERS, TemplateValueError } from './quoting-filters.ts'
import { type TemplateText, templateError } from './template-error.ts'
import { OUTPUT_BYTES_MAX, RENDER_MS_MAX, TEMPLATE_BYTES_MAX, WORK_UNITS_MAX } from './template-limits.ts'

/** These tags read files. */
const REMOVED_TAGS = ['include', 'render', 'layout', 'block']
/** The output of these filters depends on the clock, the time zone or chance. */
const REMOVED_FILTERS = /^(date|sample)/

/** A list or map item takes more memory and time than a character. */
const ITEM_UNITS = 16

// Liquid's option `lenientIf` would also hide a misspelled name in a condition. Only `default` may take a missing one.
// oxlint-disable-next-line typescript/unbound-method
const evaluate = Value.prototype.value
Value.prototype.value = function (this: Value, context: Context) {
  return evaluate.call(this, context, this.filters[0]?.name === 'default')
}

// The option `ownPropertyOnly` exempts Liquid's own objects, such as `forloop`.
// oxlint-disable-next-line typescript/unbound-method
const readProperty = Context.prototype.readProperty
Context.prototype.readProperty = function (this: Context, owner, key): unknown {
  const isInherited = owner instanceof Drop && String(toValue(key)) in Object.prototype
  return isInherited ? undefined : readProperty.call(this, owner, key)
}

/** Renders a Liquid template within the limits. Throws `KONOR_RUN_TEMPLATE_FAILED`. */
export function renderLiquid(template: TemplateText, scope: object): string {
  let current: Token | undefined
  try {
    if (Buffer.byteLength(template.text) > TEMPLATE_BYTES_MAX)
      throw new TemplateValueError(`the template is larger than ${TEMPLATE_BYTES_MAX} bytes`)
    const liquid = createLiquid(token => (current = token))
    const render = (): unknown => liquid.parseAndRenderSync(template.text, scope)
    // Liquid checks its own time limit only between tags. This one also interrupts the parser and a filter.
    return new Script('render()').runInNewContext({ render }, { timeout: RENDER_MS_MAX }) as string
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
  for (const name of REMOVED_TAGS) delete liquid.tags[name]
  for (const name of Object.keys(liquid.filters)) if (REMOVED_FILTERS.test(name)) delete liquid.filters[name]
  for (const [name, quote] of Object.entries(QUOTING_FILTERS))
    liquid.registerFilter(name, function (value: unknown, argument: unknown) {
      charge(this.context, value)
      return quote(toValue(value), argument)
    })
  // A list that contains itself twice doubles in size at no cost, until another filter expands it.
  for (const name of ['push', 'unshift']) {
    const add = liquid.filters[name] as (list: unknown, item: unknown) => unknown
    liquid.registerFilter(name, function (list: unknown, item: unknown) {
      charge(this.context, item)
      return add.call(this, list, item)
    })
  }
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

/** Counts the expanded size of a value against the memory limit. */
function charge(context: Context, value: unknown): void {
  context.memoryLimit.use(typeof value === 'string' ? value.length : ITEM_UNITS)
  if (typeof value === 'object' && value !== null && !(value instanceof Drop))
    for (const member of Object.values(value)) charge(context, member)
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
    const value: unknown = toValue(output) ?? ''
    if (typeof value !== 'string' && typeof value !== 'number' && typeof value !== 'boolean')
      throw new TemplateValueError(
        'cannot print a list or a map. Use a filter such as json or join, and resolve a $secret with --resolve',
      )
    const text = String(value)
    this.#sizeBytes += Buffer.byteLength(text)
    if (this.#sizeBytes > OUTPUT_BYTES_MAX)
      throw new TemplateValueError(`the output is larger than ${OUTPUT_BYTES_MAX} bytes`)
    this.#context.memoryLimit.use(text.length)
    this.buffer += text
  }
}
